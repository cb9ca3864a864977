# Three groups in lldap. This file needs no other. Run this in the checkout:
#
#   kubectl apply --server-side -f docs/examples/group.yaml
#   kubectl -n default wait --for=condition=Ready lldapgroup/developers lldapgroup/media
#
# A user joins a group through an LldapMembership (membership.yaml), or by listing the group in
# spec.groups (first-password.yaml).
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapGroup
metadata:
  name: developers
  namespace: default
spec:
  # The name in lldap. If you change it, the group is renamed and keeps its members.
  displayName: developers
  # Remove members that no object declares. Without this line, members added in lldap stay.
  exactMembers: true
  # Delete or Retain, as for a user (user.yaml).
  deletionPolicy: Delete
---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapGroup
metadata:
  name: family
  namespace: default
spec:
  displayName: family
---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapGroup
metadata:
  name: media
  namespace: default
spec:
  displayName: media
  # The members of these groups are members of this one too.
  includeGroups: [family]
