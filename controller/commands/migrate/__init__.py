"""Implements `adopt`, `export` and `import-bootstrap`, which create manifests from existing data.

An lldap server often has accounts and groups before the operator is installed. `adopt` and `export`
read them from lldap. `import-bootstrap` reads the JSON files of lldap's bootstrap.sh script
instead. All three commands use the `writing` package to produce the manifests.

- An *entry* is an account or a group in lldap.
- An *invitation* is a value of an entry's owner attribute (`kubernetes-owner`) that allows one
  named object to adopt the entry.
- A value is *left out* if it cannot be carried over into a manifest. The command reports the value,
  continues with the rest, and exits with code 1.

For example, `import-bootstrap` finds the user zoe in `user-configs/zoe.json`. `bootstrapfolder.py`
reads the file, and `jsontext.py` parses it despite a trailing comma. `bootstrap.py` converts the
JSON object to an lldap `User`, and leaves out `avatar_url` because the image would have to be
downloaded. The command then prints an LldapUser for zoe.

Start with `run_migration` in `commands.py`.
"""
