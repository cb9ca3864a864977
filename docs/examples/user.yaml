# An account in lldap.
#
#   kubectl apply -f user.yaml
#   kubectl wait --for=condition=Ready lldapuser/alice
#
# The operator makes her first password, if generated passwords are switched on
# (docs/run/settings.md). To read it:
#
#   kubectl lldap password alice
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
metadata:
  name: alice
  namespace: default
spec:
  username: alice # how she logs in; cannot be changed later
  email: alice@example.org # no other account may have it
  displayName: Alice Example
  firstName: Alice
  lastName: Example
  # Her names are only first values, and her own edits stay. Manage, the default, undoes them.
  profilePolicy: InitialOnly
  # Custom attributes. Each needs an LldapAttributeSchema (attribute-schema.yaml).
  attributes:
    - name: cost-center
      value: ["4711"]
  # Her groups, by their names in lldap (group.yaml). Each becomes an LldapMembership.
  groups: [family]
  # GenerateOnce: the operator writes a first password into the Secret, and alice changes it herself.
  # The other policies are InitialOnly, Manage, Generate and Ignore: see docs/guides/passwords.md.
  passwordPolicy: GenerateOnce
  passwordSecretRef:
    name: alice-password
    key: password
  # When this object is deleted, the account is deleted too (Delete) or stays (Retain). Without this
  # line it is deleted only if the operator created it.
  deletionPolicy: Delete
