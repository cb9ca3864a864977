"""Connects to the Kubernetes API server, and reads and writes the operator's objects.

`cluster.py` opens the connection with a kubeconfig (`kubeconfig.py`) or the Pod's service account
(`serviceaccount.py`). After that, there are two ways to read an object:

- `Cache` in `cache.py` reads the informer cache. It sends no request, but may lag.
- `Kube` in `client.py` sends requests to the API server. It also writes objects.

Several operators can run in one cluster, each for its own lldap server. Each is an *instance*, and
a label assigns an object to an instance. `resource.py` interprets that label, and the annotations
for pause and dry-run.

For example, when a Secret changes, `Cache.users_of_secret` finds the LldapUsers whose password is
in it. The informer cache keeps only the metadata of Secrets, so a reconcile that needs the new
password reads it from the API server.

Read `cache.py` first.
"""
