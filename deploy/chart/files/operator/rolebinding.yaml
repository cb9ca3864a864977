apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: lldap-operator
  namespace: lldap-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: lldap-operator
subjects:
  - kind: ServiceAccount
    name: lldap-operator
    namespace: lldap-operator
