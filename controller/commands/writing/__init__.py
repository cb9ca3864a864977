"""Builds manifests, and writes them into a folder that people also edit by hand.

Commands such as `adopt`, `export`, `import-bootstrap` and `create` write into this output folder,
which is usually part of a Git repository. People rename its files, add comments and replace private
values with Flux variables such as `${EMAIL}`. Running a command again must not undo that work, or
declare an account twice.

A `Content` holds the accounts, groups and attributes that were read from lldap, or from the folder
of JSON files for lldap's bootstrap.sh (the bootstrap folder). An existing manifest is an object
that the output folder already has. A live object is an object in the cluster.

For example, alice changes her last name in lldap, and an admin runs `export --output accounts`
again. existing.py indexes the files in `accounts` by their names in lldap. manifests.py builds a
new LldapUser for alice from the `Content`. merging.py copies the new last name into her existing
manifest, and editing.py replaces only that value in the text of the file. output.py saves the file,
and leftovers.py prints the steps that remain to be done by hand.

Read `Folder.write` in output.py first.
"""
