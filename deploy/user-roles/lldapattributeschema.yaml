# A custom attribute applies to all of lldap, so bind this role only to people whom you trust with
# the whole directory.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: lldap-operator-lldapattributeschema-editor
rules:
  - apiGroups: [lldap-operator.lukidoescode.com]
    resources: [lldapattributeschemas]
    verbs: [create, delete, deletecollection, get, list, patch, update, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: lldap-operator-lldapattributeschema-viewer
  labels:
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [lldap-operator.lukidoescode.com]
    resources: [lldapattributeschemas]
    verbs: [get, list, watch]
