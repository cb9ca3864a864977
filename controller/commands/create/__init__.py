"""The command `create`, which generates the manifest of a new user, group or application.

The manifest has the policies that the guides recommend. An application is an LldapUser with a
generated password, which a program uses to bind to lldap.

For `create user alice --email alice@example.org --output accounts`, manifests.py builds the
LldapUser from the flags, and live.py reads the cluster and lldap. command.py refuses to continue if
the name or address is taken, and otherwise writes the file. Read command.py first.
"""
