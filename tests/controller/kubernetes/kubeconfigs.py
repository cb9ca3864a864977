"""Helpers that write kubeconfig files and run a server that checks bearer tokens."""

import yaml

from controller.kubernetes.cluster import connect
from tests.informers.rawserver import Certificate, RawServer, serve


def kubeconfig(path, server, user=None, **cluster):
    config = {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": "here",
        "clusters": [{"name": "here", "cluster": {"server": server, **cluster}}],
        "users": [{"name": "me", "user": user or {}}],
        "contexts": [{"name": "here", "context": {"cluster": "here", "user": "me"}}],
    }
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(yaml.safe_dump(config))
    return path


def host_of(file):
    return connect(file and str(file), user_agent="x").host


TRUSTED = {"certificate-authority": "cert.pem"}


def only(folder, token):
    """Return a TLS server that accepts only the bearer token that `token()` currently returns.

    The server's certificate is written to `folder`.
    """

    def answer(peer):
        good = peer.requests[-1][1].get("authorization") == f"Bearer {token()}"
        peer.answer(status="200 OK" if good else "401 Unauthorized")

    return RawServer(serve(answer), Certificate(folder).context())


def statuses(transport, calls=2):
    return [transport.request("GET", "/", timeout=5.0).status for _ in range(calls)]
