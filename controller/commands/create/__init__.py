"""The command `create`, which generates the manifest of a new user, group or application.

The manifest has the policies that the guides recommend. An application is an LldapUser with a
generated password, which a program uses to bind to lldap.

For `create user alice --email alice@example.org --output accounts`, manifests.py builds the
LldapUser from the flags, and target.py reads the folder, the cluster and lldap. If taken.py finds
the name or address there, the command refuses to continue. Otherwise it writes the file, with
the values of `--attribute` (attributes.py), and groups.py checks the user's groups. application.py
says what an application would still lack. With `--from-csv`, rows.py makes the same checks for
every row before any file is written.

A person is *declared* if the folder or the cluster has an LldapUser with the row's username
(declared.py). changes.py compares such a row with the LldapUser. With `--update`, update.py then
edits the person's file, after the admin has confirmed the changes that risks.py names. Without that
flag, the differences are only named in a note. missing.py handles the people who have no row.

Read command.py first.
"""
