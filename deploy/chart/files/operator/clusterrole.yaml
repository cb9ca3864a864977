# What the operator does in a namespace that it watches: bound for all of them here, one by one
# in ../operator-namespaced.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: lldap-operator
rules:
  - apiGroups: [lldap-operator.lukidoescode.com]
    resources: [lldapusers, lldapgroups, lldapmemberships, lldapattributeschemas]
    # patch: our finalizer. operate: by this verb the admission policies know an operator.
    verbs: [get, list, watch, patch, operate]
  # The memberships of a user's spec.groups.
  - apiGroups: [lldap-operator.lukidoescode.com]
    resources: [lldapmemberships]
    verbs: [create, delete]
  - apiGroups: [lldap-operator.lukidoescode.com]
    resources:
      - lldapusers/status
      - lldapgroups/status
      - lldapmemberships/status
      - lldapattributeschemas/status
    verbs: [patch]
  # Passwords. List and watch are of metadata only, but RBAC cannot tell.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, watch]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
