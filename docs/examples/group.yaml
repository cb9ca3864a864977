# Three groups in lldap. Users name their groups (user.yaml), or LldapMembership objects add them
# (membership.yaml).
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
