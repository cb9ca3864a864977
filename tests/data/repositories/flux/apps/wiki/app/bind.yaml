apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
metadata:
  name: wiki
  namespace: team-a
spec:
  username: wiki
  email: wiki@example.org
  passwordSecretRef: {name: wiki-ldap}
