"""Test beds, pytest plugins and helpers that several test modules share.

The operator's behaviour depends on two servers and on timers, which makes tests against real
servers slow. A test bed, or "bed", connects the real operator to in-memory imitations of the
Kubernetes API server and of lldap. The imitations come from the `sandbox` package. The bed has a
fake clock, and the operator works only when the test steps it.

For example, `bed.user("alice")` applies an LldapUser, and `bed.settle()` runs the operator until it
is idle. `bed.ready("LldapUser", "alice")` then returns the status and reason of the Ready
condition, and `Directory(bed).user("alice")` returns the new lldap account.

Read `bed.py` first. These modules are the next most useful:

- `kubectl.py` applies and reads Kubernetes objects, and `directory.py` reads and edits lldap.
- `commandline.py` runs the product's commands against a bed.
- `envtest.py`, `realbed.py` and `cluster.py` provide real API servers.
- The `doc*.py` modules run the commands and manifests of the manual.
"""
