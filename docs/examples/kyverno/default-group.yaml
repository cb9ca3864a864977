# Every LldapUser in the namespace `people` becomes a member of the group `everybody`, whose
# LldapGroup is in that namespace too. Kyverno 1.17 and 1.18 refuse this file, because they lack the
# field useServerSideApply.
#
# - The membership has an owner reference to the user, so Kubernetes deletes it with the user. A
#   deleted user therefore leaves `everybody` at once, also during the deletion delay, and also if
#   the account stays in lldap because of `deletionPolicy: Retain`.
# - A user that is created while Kyverno is down joins only at Kyverno's next background scan, within
#   an hour.
# - With several lldaps, give the membership the instance label of its user.
apiVersion: policies.kyverno.io/v1
kind: GeneratingPolicy
metadata:
  name: lldap-default-group
spec:
  evaluation:
    generateExisting:
      enabled: true
    # Do not switch this on. Kyverno would then empty the group for a few seconds at each hourly
    # scan, and for good when you delete the policy.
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
