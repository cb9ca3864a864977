apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
metadata:
  name: alice
spec:
  username: alice
  email: alice@example.org
  passwordPolicy: Ignore
  groups: [family]
