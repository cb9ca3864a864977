# Every LldapUser in the namespace `people` becomes a member of the group `everybody`, whose
# LldapGroup is in that namespace too. When the user is deleted, so is the membership.
apiVersion: policies.kyverno.io/v1
kind: GeneratingPolicy
metadata:
  name: lldap-default-group
spec:
  evaluation:
    generateExisting:
      enabled: true
    synchronize:
      enabled: true
  # A plain update would take the operator's finalizer off the membership.
  useServerSideApply: true
  matchConstraints:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: people
    resourceRules:
      - apiGroups: [lldap-operator.lukidoescode.com]
        apiVersions: [v1alpha1]
        # With CREATE alone, Kyverno deletes the membership at the next update of the user.
        operations: [CREATE, UPDATE]
        resources: [lldapusers]
  matchConditions:
    - name: is-not-being-deleted
      expression: "!has(object.metadata.deletionTimestamp)"
  variables:
    - name: memberships
      expression: >-
        [{
          "apiVersion": dyn("lldap-operator.lukidoescode.com/v1alpha1"),
          "kind": dyn("LldapMembership"),
          "metadata": dyn({
            "name": dyn(object.metadata.name + "--everybody"),
            "namespace": dyn(object.metadata.namespace)
          }),
          "spec": dyn({
            "userName": dyn(object.spec.username),
            "groupName": dyn("everybody")
          })
        }]
  generate:
    - expression: generator.Apply(object.metadata.namespace, variables.memberships)
---
# The rights that Kyverno needs for it.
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
