# Gives an operator from install.yaml its permissions in the namespace that you pass with -n. See
# also some-namespaces.yaml. Before you delete these objects, see docs/run/uninstall.md.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: lldap-operator-watches
  labels:
    app.kubernetes.io/part-of: lldap-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: lldap-operator
subjects:
  - kind: ServiceAccount
    name: lldap-operator
    namespace: lldap-operator
---
# This binding grants nothing until generated-passwords.yaml creates the ClusterRole.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: lldap-operator-generated-passwords
  labels:
    app.kubernetes.io/part-of: lldap-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: lldap-operator-generated-passwords
subjects:
  - kind: ServiceAccount
    name: lldap-operator
    namespace: lldap-operator
