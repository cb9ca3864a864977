"""Downloads or builds the programs that some tests need and that pip cannot install.

The programs are stored in the user's cache directory, so all checkouts share them. If a program is
not available, pytest skips the tests that need it and reports how many. This package uses only the
standard library, so it runs without the project's virtualenv.

For example, `make envtest` calls `gomodules.py`, which builds etcd, kube-apiserver and
kube-controller-manager at the versions pinned in modules/. The command then prints the value of
KUBEBUILDER_ASSETS that enables the tests against a real API server.

Read `cache.py` first. `debian.py`, `helm.py`, `argocd.py` and `lldapserver.py` fetch the other
programs.
"""
