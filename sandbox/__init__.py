"""A simulated Kubernetes API server and a simulated lldap, for tests and for the demo.

With these two servers, the operator runs on one machine without a cluster or containers. The
operator itself never imports this package.

- `apiserver` simulates the Kubernetes API server.
- `lldap` simulates lldap's HTTP API.
- `demo` runs the operator against both servers and applies the example manifests.
- `controlplane` starts a real etcd and kube-apiserver, for tests that need the real programs.

For example, the command `lldap-operator-sandbox` starts both simulated servers on 127.0.0.1,
installs the operator's CRDs, and writes a kubeconfig for kubectl. Read `cli.py` first.
"""

import sys
from importlib.util import find_spec

if find_spec("cel") is None:
    sys.exit("This needs more packages: pip install 'lldap-operator[sandbox]'")
