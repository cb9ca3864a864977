"""The `access` command, which lists who is in which lldap group, why, and until when.

lldap stores only that an account is a member of a group. The cause may be spec.groups of an
LldapUser, an LldapMembership, includeGroups of an LldapGroup, or a change in lldap's web UI. To
find the cause, the command runs the operator's own membership logic (`controller.access`) on data
that it reads once. It changes nothing.

For example, for `kubectl lldap access --user alice`:

1. `snapshot.py` reads the Kubernetes objects and all of lldap.
2. `report.py` builds a `Row` for each of alice's groups, with a reason such as
   "spec.groups of people/alice".
3. `formats.py` formats the rows as a table, as JSON or as CSV.

With `--undeclared`, the command instead lists the accounts and groups that no object in this
cluster manages. Read `command.py` first, which runs these steps.
"""
