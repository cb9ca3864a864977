"""Decides which groups an account belongs in. Nothing here calls lldap or the API server.

Several objects can ask for the same membership, and admins can add members in lldap's web UI. So
the operator has to know why an account is in a group before it may remove the account.

A *grant* is one such cause. Its *source* is a name in spec.groups of an LldapUser, an explicit
LldapMembership (one that a person applied), or a name in spec.includeGroups of an LldapGroup. The
*record of grants* is the account's attribute `kubernetes-grants`, which stores its grants. An
account joins a group with its first grant, and leaves when its last grant has ended.

For example, alice's spec.groups names `wiki`, and `wiki` also includes her group `developers`. An
admin removes `wiki` from her spec.groups. `gather.py` reads the caches into `AccountFacts`.
`sources/spec_groups.py` reports that its grant has ended, and `sources/include.py` reports that its
grant is still active. `decision.py` combines the two into the verdict JOIN, so alice stays.
`plan.py` finds that only the record of grants has to change, and a reconciler writes it.

Read `verdict.py` first, then `decision.py`. docs/reference/access.md has the rules in words, and
tests/controller/access has them as tables.
"""
