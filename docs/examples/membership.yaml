# Adds a user to two groups. Needs user.yaml and group.yaml. Run this in the checkout:
#
#   kubectl apply --server-side -f docs/examples/user.yaml -f docs/examples/group.yaml
#   kubectl apply --server-side -f docs/examples/membership.yaml
#   kubectl -n default wait --for=condition=Ready lldapmembership/alice-developers
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapMembership
metadata:
  name: alice-developers
  namespace: default
spec:
  # The spec.username of an LldapUser and the spec.displayName of an LldapGroup, both in this
  # namespace. The membership waits until both exist.
  userName: alice
  groupName: developers
  # When this object is deleted, alice leaves the group (Delete, the default) or stays (Retain).
  deletionPolicy: Delete
---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapMembership
metadata:
  name: alice-family
  namespace: default
spec:
  userName: alice
  groupName: family
