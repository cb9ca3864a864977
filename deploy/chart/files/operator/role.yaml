apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: lldap-operator
  namespace: lldap-operator
rules:
  # Leader election. A create cannot be limited to a name. The name is lldap-operator-INSTANCE.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [lldap-operator-default]
    verbs: [get, update]
  # The objects of lldap's built-in groups live here.
  - apiGroups: [lldap-operator.lukidoescode.com]
    resources: [lldapgroups]
    verbs: [create]
  # Read before each deletion in lldap. In a Role this means its own namespace, whatever its name.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
