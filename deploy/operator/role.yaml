apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: lldap-operator
  namespace: lldap-operator
rules:
  # Leader election uses the Lease lldap-operator-INSTANCE. RBAC cannot limit `create` to a name.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [lldap-operator-default]
    verbs: [get, update]
  # The operator creates the LldapGroups for lldap's built-in groups in this namespace.
  - apiGroups: [lldap-operator.lukidoescode.com]
    resources: [lldapgroups]
    verbs: [create]
  # Before a deletion in lldap, the operator checks that its own namespace is not being deleted. In
  # a Role, this rule covers only the Role's namespace.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  # `doctor` and `plan` in the operator's Pod report a forgotten restart and a stuck rollout. The
  # operator itself does not need these three rules.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [lldap-operator-config, lldap-operator-settings]
    verbs: [get]
