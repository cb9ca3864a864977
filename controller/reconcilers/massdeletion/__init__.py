"""Recognises a mass deletion, which goes to the recycle bin while other deletions are final.

This rule applies only while LLDAP_RECYCLE_BIN_SECONDS is not set. The hold, which
LLDAP_MASS_DELETION_THRESHOLD turns on, is a different rule and needs that variable. It is in
`recyclebin/hold.py`.

`wait.py` decides how long a deletion waits for others, and `shrinking.py` decides whether it is one
of many. Neither does any I/O. `recentdeletions.py` collects their input, and checks with the API
server that the informer cache has missed nothing.
"""
