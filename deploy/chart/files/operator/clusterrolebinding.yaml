apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: lldap-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: lldap-operator
subjects:
  - kind: ServiceAccount
    name: lldap-operator
    namespace: lldap-operator
