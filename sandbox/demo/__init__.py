"""A demo that shows the operator at work on 127.0.0.1, without a cluster or a real lldap.

The demo starts the simulated API server and the simulated lldap. It runs the real operator in a
subprocess, with the RBAC permissions from deploy/, and applies the manifests in docs/examples/.

For example, the LldapUser `alice` becomes an lldap account, and the demo logs in with the password
from her Secret. It then sets `spec.disabled`, verifies that she is locked out, and enables her
again.

All files are kept in a temporary folder, which is removed when the demo ends, fails or is
interrupted. Read `Demo.run` in `demo.py` first.
"""
