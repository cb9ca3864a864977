# The operator reads its CRDs and its namespace before it deletes anything in lldap. If one of them
# is being deleted, it assumes an uninstall and deletes nothing. It reads kube-system because that
# namespace's uid is the default cluster id.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: lldap-operator-reads
rules:
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames:
      - lldapusers.lldap-operator.lukidoescode.com
      - lldapgroups.lldap-operator.lukidoescode.com
      - lldapmemberships.lldap-operator.lukidoescode.com
      - lldapattributeschemas.lldap-operator.lukidoescode.com
    verbs: [get]
  - apiGroups: [""]
    resources: [namespaces]
    # If the operator's namespace has another name, role.yaml allows reading it.
    resourceNames: [kube-system, lldap-operator]
    verbs: [get]
  # `doctor` checks the admission policies when it runs in the operator's Pod.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingadmissionpolicies, validatingadmissionpolicybindings]
    resourceNames:
      - lldap-operator-built-in
      - lldap-operator-group-members
      - lldap-operator-instance-label
      - lldap-operator-status
      - lldap-operator-user-groups
      - lldap-operator-secret-writes
    verbs: [get]
  # `operate` allows no request. The policies that limit writes of Secrets recognise an operator by
  # it. It is granted here because this role stays bound cluster-wide in every installation.
  - apiGroups: [lldap-operator.lukidoescode.com]
    resources: [lldapusers]
    verbs: [operate]
  # `doctor` reports these RoleBindings if they remain in a namespace that is no longer watched.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    resourceNames: [lldap-operator-watches, lldap-operator-generated-passwords]
    verbs: [list]
