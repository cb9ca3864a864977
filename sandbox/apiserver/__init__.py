"""An in-process Kubernetes API server, so that the demo and the tests need no cluster.

It imitates kube-apiserver 1.37 for the requests that kubectl 1.32 and the operator send, and is no
replacement for a real server. `app.ApiServer` handles requests without a network. `transport` calls
it in process, and `http` serves it on loopback.

A resource is one served type, such as Secrets. A strategy holds the defaults and validation that
are specific to a resource. A revision is the store's write counter, which clients see as the
resourceVersion.

For example, when a client creates an LldapUser, `app` authorizes the request and `writes` decodes
the body. Then `registry` runs validation and admission, `store` saves the object, and `watch`
reports it to watching clients. Read `app.py` first.
"""
