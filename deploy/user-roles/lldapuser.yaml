apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: lldap-operator-lldapuser-editor
  # "false" keeps this role out of edit and admin. A missing label would not, because an apply keeps
  # a label that another field manager has set to "true".
  labels:
    rbac.authorization.k8s.io/aggregate-to-admin: "false"
    rbac.authorization.k8s.io/aggregate-to-edit: "false"
rules:
  - apiGroups: [lldap-operator.lukidoescode.com]
    resources: [lldapusers]
    verbs: [create, delete, deletecollection, get, list, patch, update, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: lldap-operator-lldapuser-viewer
  labels:
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [lldap-operator.lukidoescode.com]
    resources: [lldapusers]
    verbs: [get, list, watch]
