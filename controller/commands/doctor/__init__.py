"""Implements `lldap-operator doctor`, which diagnoses an installation and changes nothing.

One fault, such as a wrong URL, can make many objects fail. Other problems, such as a former
employee who can still log in, may show in no object's status. `doctor` therefore reads lldap and
the cluster itself, compares the two, and prints each cause once, together with a remedy.

A *finding* is one result of a check. Its label is WRONG (a fault, which makes the exit code 1),
ACTION (an admin has to act), unknown (the check could not run), note or ok. The *inventory* holds
lldap's accounts and groups together with the Kubernetes objects, for the checks that compare them.

For example, lldap is down, and twenty LldapUsers have the reason LldapUnavailable. `server.py`
fails to reach lldap, and adds a WRONG finding with a pattern that matches this reason. Later,
`conditions.py` goes through the objects that are not Ready. It lists the twenty LldapUsers under
that finding, instead of reporting each of them separately.

Read `command.py` first, which runs the checks in order. `objects.py` runs the checks that use the
inventory, and `findings.py` formats the output.
"""
