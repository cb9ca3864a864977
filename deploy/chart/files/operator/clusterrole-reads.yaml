# Looked at before each deletion in lldap: while one of these goes, nothing is deleted there. The
# uid of kube-system is the name of the cluster in the marks on accounts.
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
    resourceNames: [kube-system, lldap-operator] # role.yaml covers a namespace of another name
    verbs: [get]
  # For `doctor` in the Pod.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingadmissionpolicies, validatingadmissionpolicybindings]
    resourceNames:
      - lldap-operator-built-in
      - lldap-operator-group-members
      - lldap-operator-instance-label
      - lldap-operator-status
      - lldap-operator-user-groups
    verbs: [get]
