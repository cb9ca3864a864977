apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
metadata:
  name: alice
  namespace: team-a
spec:
  username: alice
  email: alice@${DOMAIN}
  passwordPolicy: Ignore
  groups: [family]
