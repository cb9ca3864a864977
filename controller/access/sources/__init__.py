"""Evaluates the three sources of grants, which are the causes for an account to be in a group.

`spec_groups.py` handles spec.groups of an LldapUser, `membership.py` handles explicit
LldapMemberships, and `include.py` handles spec.includeGroups of an LldapGroup. Each module's
`evaluate` compares the objects with the recorded grants, and reports whether each grant is active,
only keeps an existing member, or has ended.

No source imports another. `controller.access.decision` combines their results. Read
`spec_groups.py` first, because it is the shortest.
"""
