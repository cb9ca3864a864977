"""Turns changes in Kubernetes and in lldap into keys in work queues, and runs the workers.

A change rarely concerns only one object. A new LldapGroup, for example, unblocks the
LldapMemberships that name it. This package finds the affected objects, and orders the work so that
a lock-out or a person's edit does not wait behind a resync.

A *key* is the `namespace/name` of an object, or `recycle.bin/<id>` for an account or group in the
recycle bin. Each kind has its own queue, and each queued key has a *priority*. A *difference* is a
change in lldap that the operator finds by comparing lldap with its in-memory copy (`Mirror`),
because lldap has no watch API.

For example, an admin removes alice from `wiki` in lldap's web UI. `polling.py` reads lldap, which
reveals the difference. `differences.py` enqueues her LldapUser, the LldapGroup and their
LldapMemberships. A worker in `workers.py` takes each key and calls the reconciler, which adds
her again. Had the admin edited her LldapUser instead, `handlers.py` would have enqueued the key.

An object can also wait for a name or an e-mail address that another account or group has.
`freednames.py` enqueues that object when the mirror shows that the name or address is free.

Read `queues.py` first, then `handlers.py`.
"""
