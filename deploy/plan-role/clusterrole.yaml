# What `lldap-operator plan` reads. Bind it with a ClusterRoleBinding. It does not allow reading
# Secrets, so plan reports changes of passwords as unknown.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: lldap-operator-plan
rules:
  - apiGroups: [lldap-operator.lukidoescode.com]
    resources: [lldapusers, lldapgroups, lldapmemberships, lldapattributeschemas]
    verbs: [list]
  # The uid of kube-system identifies the cluster that owns an account in lldap. `plan` also asks
  # whether the manifests' namespaces exist.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
