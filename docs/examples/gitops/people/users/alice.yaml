apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
metadata:
  name: alice
  namespace: people
spec:
  username: alice
  email: alice@example.org
  displayName: Alice Example
  groups: [developers]
  deletionPolicy: Delete
  profilePolicy: InitialOnly
  passwordPolicy: GenerateOnce
  passwordSecretRef:
    name: alice-first-password # the operator creates this Secret
