"""Implements the commands `disable`, `enable`, `password`, `reset-password` and `recreate`.

An admin or a help desk uses these commands to act on an account at once, without waiting for a
GitOps sync. The commands change nothing in lldap themselves. They read or patch the account's
LldapUser and wait for the operator, so the caller needs no credentials for lldap. The exception is
a `disable` that creates a new LldapUser, because it has to read lldap to build that object.

A *lock-out* replaces an account's password and email address, and removes its groups. A *first
password* is a password that the operator sets once, and that the person is meant to replace.

For example, `disable bob --output people/` finds the LldapUser with the username bob, asks for
confirmation, and sets spec.disabled. It also writes `disabled: true` into bob's manifest in
`people/`, so that the files agree with the cluster. It then polls the LldapUser until the status
shows that the operator has locked the account out.

Read `users.py` first, which finds, patches and polls LldapUsers for all five commands. `files.py`
edits the manifests, and `accounts.py` adds details from lldap if the caller can read it.
"""
