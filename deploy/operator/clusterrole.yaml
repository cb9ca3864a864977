# The operator's permissions in the namespaces that it watches. This folder binds the role
# cluster-wide, and ../operator-namespaced binds it in single namespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: lldap-operator
rules:
  - apiGroups: [lldap-operator.lukidoescode.com]
    resources: [lldapusers, lldapgroups, lldapmemberships, lldapattributeschemas]
    # `patch` is for the finalizer and managedFields. The admission policies recognise an operator
    # by `operate`.
    verbs: [get, list, watch, patch, operate]
  # The operator generates an LldapMembership for each name in an LldapUser's spec.groups.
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
  # The operator reads passwords from Secrets. It lists and watches only their metadata, but RBAC
  # has no separate permission for that.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, watch]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
