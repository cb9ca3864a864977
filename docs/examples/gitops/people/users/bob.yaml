apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
metadata:
  name: bob
  namespace: people
spec:
  username: bob
  email: bob@example.org
  displayName: Bob Example
  groups: [developers]
  deletionPolicy: Delete
  profilePolicy: InitialOnly
  passwordPolicy: GenerateOnce
  passwordSecretRef:
    name: bob-first-password # the operator creates this Secret
