apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
metadata:
  name: bob
spec:
  username: bob
  passwordPolicy: Ignore
  groups: [media]
