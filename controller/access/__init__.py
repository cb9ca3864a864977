"""Decides who belongs in which group, and why. Nothing here calls lldap or the API server.

`gather` builds the `facts` about one account. Each of the `sources` answers for its own reasons,
`decision` joins the answers, and `plan` says what has to change. docs/reference/access.md has the
rules in words, and tests/controller/access has them as tables.
"""
