"""Checks of manifests and of lldap's accounts and groups that several commands share.

No command may import another, so a check that two commands need is kept here. For example, both
`validate` and `plan` call `check_objects`, which reports a misspelt field with its file and line.

`objects.py` and `secrets.py` check manifests, and `secrets.py` also finds accounts that share a
password. `addresses.py` finds the e-mail addresses of leavers, and `unixids.py` finds Unix ids that
are used twice or too low. `owners.py` finds the accounts and groups in lldap that belong to an
instance of the operator. The modules are independent of each other.
"""
