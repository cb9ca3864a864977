- id: lldap-operator-validate
  name: lldap-operator validate
  description: Find mistakes in the manifests of lldap users, groups, memberships and attributes.
  language: python
  entry: lldap-operator validate
  args: [.]
  # Objects refer to each other, so all files are checked, also when a commit only deletes one.
  pass_filenames: false
  always_run: true
