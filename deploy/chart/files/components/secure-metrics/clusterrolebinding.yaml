apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: lldap-operator-metrics-auth
  labels:
    app.kubernetes.io/part-of: lldap-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: lldap-operator-metrics-auth
subjects:
  - kind: ServiceAccount
    name: lldap-operator
    namespace: lldap-operator
