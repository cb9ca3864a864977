# An account in lldap, and the Secret with its password. This file needs no other.
# Replace the password, because the account can really log in. Then run this in the checkout:
#
#   kubectl apply --server-side -f docs/examples/user.yaml
#   kubectl -n default wait --for=condition=Ready lldapuser/alice
apiVersion: v1
kind: Secret
metadata:
  name: alice-password
  namespace: default
stringData:
  password: replace-this-password
---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
metadata:
  name: alice
  namespace: default
spec:
  username: alice # the login name, which cannot be changed later
  email: alice@example.org # no other account may have this address
  displayName: Alice Example
  firstName: Alice
  lastName: Example
  # With Manage, the operator keeps the password in lldap equal to the one in the Secret. With
  # InitialOnly, it sets the password once, and alice may then change it in lldap's web UI.
  # docs/guides/passwords.md describes the other policies.
  passwordPolicy: Manage
  passwordSecretRef:
    name: alice-password
    key: password
  # When this object is deleted, the account is deleted too (Delete) or stays (Retain). Without this
  # line, the account is deleted only if the operator created it.
  deletionPolicy: Delete
  # first-password.yaml shows the fields groups, attributes and profilePolicy.
