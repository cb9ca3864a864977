"""The reconcilers, which compare objects with lldap and change lldap to match them.

Each kind has a package: `user`, `group`, `membership` and `attributeschema`. The `wiring.py` of
that package builds its reconciler. The other packages hold shared code:

- `entry` creates, adopts, updates and deletes *entries*, which are accounts and groups in lldap.
- `login` sets passwords, and locks disabled accounts out.
- `recyclebin` keeps the entries of deleted objects for a while, so that they can be restored.
- `unapplied` adds to the status of an unready object which changes have not reached lldap.
- `sharedclaims.py` lets an apply remove a list entry that was also set with `kubectl edit`.
- `common` has the locks, the access to lldap and the deletion steps that all kinds use.

For example, a person changes `spec.email` of the LldapUser alice. `Reconcilers.choose` selects the
handler for users, and the harness calls its `converge` method. The user reconciler compares the
spec with the *mirror* (the in-memory copy of lldap), and finds a different address. It takes the
account's lock, updates the account in lldap, and reads the account back to verify the result.

Read `assembly.py` first, and then `attributeschema/reconciler.py`, which is the simplest
reconciler.
"""
