# Every LldapUser in the namespace `people` becomes a member of the group `everybody`, whose
# LldapGroup is in that namespace too. Needs Kyverno 1.19.
apiVersion: policies.kyverno.io/v1
kind: GeneratingPolicy
metadata:
  name: lldap-default-group
spec:
  evaluation:
    generateExisting:
      enabled: true
    # With synchronize, Kyverno deletes and recreates the memberships at every background scan,
    # which empties the group. The owner reference below deletes a membership with its user.
    synchronize:
      enabled: false
  # Without server-side apply, Kyverno would remove the operator's finalizer from the membership.
  useServerSideApply: true
  matchConstraints:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: people
    resourceRules:
      - apiGroups: [lldap-operator.lukidoescode.com]
        apiVersions: [v1alpha1]
        operations: [CREATE, UPDATE]
        resources: [lldapusers]
  matchConditions:
    - name: is-not-being-deleted
      expression: "!has(object.metadata.deletionTimestamp)"
  variables:
    # The uid is in the name, because the membership of a deleted user may still be there when the
    # user is created again.
    - name: memberships
      expression: >-
        [{
          "apiVersion": dyn("lldap-operator.lukidoescode.com/v1alpha1"),
          "kind": dyn("LldapMembership"),
          "metadata": dyn({
            "name": dyn(object.metadata.name + "--everybody-" + object.metadata.uid),
            "namespace": dyn(object.metadata.namespace),
            "ownerReferences": dyn([{
              "apiVersion": dyn(object.apiVersion),
              "kind": dyn(object.kind),
              "name": dyn(object.metadata.name),
              "uid": dyn(object.metadata.uid)
            }])
          }),
          "spec": dyn({
            "userName": dyn(object.spec.username),
            "groupName": dyn("everybody")
          })
        }]
  generate:
    - expression: generator.Apply(object.metadata.namespace, variables.memberships)
---
# The permissions that Kyverno needs for this policy.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kyverno-lldap-memberships
  labels:
    rbac.kyverno.io/aggregate-to-admission-controller: "true"
    rbac.kyverno.io/aggregate-to-background-controller: "true"
rules:
  - apiGroups: [lldap-operator.lukidoescode.com]
    resources: [lldapmemberships, lldapusers]
    verbs: [get, list, watch]
  - apiGroups: [lldap-operator.lukidoescode.com]
    resources: [lldapmemberships]
    verbs: [create, update, patch, delete]
