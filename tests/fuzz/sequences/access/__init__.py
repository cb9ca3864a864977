"""The model test of access.

`histories` makes and shrinks histories, and `possible` says which steps they may take. `model`
says what the manual promises for them, with the rules in `memberships` and `recyclebin` and the
promises in `passwords`. `player` plays them on the operator, and `observer` reads the outcome.
`comparison` compares the two, and `claims` checks what statuses, dry-runs and `access` say.
"""
