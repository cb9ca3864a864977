"""Who belongs in which group, and why. Nothing here calls lldap or the API server.

`decision.decide` is the one function that says it, from `declarations`, which people wrote, and
`grants`, which the operator recorded. docs/reference/access.md has its rules in words.
"""
