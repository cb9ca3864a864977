apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
metadata:
  name: bob
  namespace: team-a
spec:
  username: bob
  email: bob@${DOMAIN}
  passwordPolicy: Ignore
  groups: [media]
