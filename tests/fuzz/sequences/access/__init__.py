"""Compares the operator with a model of the rules of access, on random sequences of events.

A *history* is a list of steps, such as edits, deletions, crashes and outages. A *round* is the
steps up to the next `settle` step, at which the operator gets time to finish its work. The *model*
is a second implementation of docs/reference/access.md. It predicts *facts*, which are sentences
such as "ann is in red". The *bed* is the operator with an in-memory lldap and API server.

For example, take the step `["edit", "ann", {"groups": ["red"]}]`:

1. `histories` draws the step, and `possible` checks that the step may be taken now.
2. `player` patches the LldapUser on the bed, and `model` makes the same edit in its `state`.
3. At `settle`, the model applies the rules in `memberships`, `recyclebin` and `passwords`, and
   predicts "ann is in red". `observer` reads the real facts from lldap.
4. `comparison` reports missing and unwanted facts. `claims` then checks that statuses, dry-run
   messages and the output of `lldap-operator access` are true, and `holds` checks which deletions
   were held.

Where the manual allows several outcomes, the comparison keeps a copy of the model for each.
Read `comparison.py` first.
"""
