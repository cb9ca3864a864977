"""Records the operator's behaviour, to check that a refactoring does not change it.

A trace is a text file with one line for each request to lldap, each request to the API server and
each Kubernetes event. A case is one deterministic scenario from tests/fuzz: a random history of
changes, or a workload with or without a crash of the operator.

For example, record the traces before and after you restructure the password code, and compare the
two folders with `diff -r`. If the new code sets a password twice, the diff shows the extra
requests.

Read `__main__.py` first, which selects and runs the cases. `recorder.py` captures the lines.
"""
