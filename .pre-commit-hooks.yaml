- id: lldap-operator-validate
  name: lldap-operator validate
  description: Find mistakes in the manifests of lldap users, groups, memberships and attributes.
  language: python
  entry: lldap-operator validate
  args: [.]
  # Check all files on every commit. Objects refer to each other, so even a commit that only deletes
  # a file can break another.
  pass_filenames: false
  always_run: true
