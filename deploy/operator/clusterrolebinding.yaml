apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: lldap-operator
  labels:
    # After ../some-namespaces.yaml, an upgrade skips this binding with a selector for this label.
    lldap-operator.lukidoescode.com/all-namespaces: "true"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: lldap-operator
subjects:
  - kind: ServiceAccount
    name: lldap-operator
    namespace: lldap-operator
