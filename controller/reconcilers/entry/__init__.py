"""The reconcile logic that LldapUser and LldapGroup objects share.

An *entry* is an account or a group in lldap. Its *owner attribute*, `kubernetes-owner`, names the
object that manages it. People also edit entries in lldap's web UI, so `status.managed` lists the
fields and attributes that the object has set, and other values are left alone.

For example, when an LldapUser for the username `alice` is applied:

1. The user reconciler parses the spec into a context, the state of one reconcile (`context.py`).
2. `converge.py` looks for `alice` in the mirror (the in-memory copy of lldap). It creates the
   account, or adopts an existing account if that is allowed (`owners.py`).
3. `converge.py` then runs the user reconciler's *steps*. Each step plans its changes without I/O
   and then applies them. The step in `fields.py` sets the fields and attributes.
4. `comparison.py` compares the account with the spec again, which decides the Ready condition.

When the LldapUser is deleted, `decision.py` decides whether the account is deleted, moved to the
recycle bin, retained or handed over to another object. `deletion.py` carries that out.

Read `converge.py` first.
"""
