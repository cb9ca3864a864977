"""Reconciles LldapGroup objects.

An LldapGroup declares a group's name and attributes, but does not list its members. Three fields
still affect the members: allowedNamespaces says which other namespaces may add members,
includeGroups adds the members of other groups, and exactMembers removes *undeclared* members, which
no object asks for.

lldap has three *built-in* groups, such as lldap_admin. The operator creates an LldapGroup for each
of them (a *virtual group* in the code) to manage their members. `builtin.py` handles these.

For example, an admin applies the LldapGroup staff with `includeGroups: [developers]` and
`exactMembers: true`. `reconciler.py` creates or adopts the group in lldap, and `access.py` adds the
members of developers. If bob is then added to staff in lldap's web UI, `exactmembers.py` finds him,
the status announces his removal, and he is removed a minute later. When the object is deleted,
`deletion.py` finishes pending removals before the group is retained, recycled or deleted.

Read `reconciler.py` first.
"""
