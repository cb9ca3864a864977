"""Serves the sandbox's API server, with the operator's CRDs, to subprocesses over loopback."""

import random
from contextlib import contextmanager

from controller.api import GROUP, VERSION
from controller.process.clock import SystemClock
from informers import RestClient, StatusError
from sandbox.apiserver.app import ApiServer
from sandbox.apiserver.authorization import ADMIN, MASTERS, Authenticator, User
from sandbox.apiserver.http import ApiServerHttp
from sandbox.apiserver.transport import InProcessTransport
from tests.support.bed import definitions
from tests.support.envtest import wait_until
from tests.support.kubectl import PLURALS, Kubectl

DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


def _plain(authenticator):
    return ApiServer(SystemClock(), random.Random(1), authenticator=authenticator)


class Sandbox(Kubectl):
    """A sandbox API server with kubectl-like helpers that default to the namespace `team-a`.

    `tokens` maps bearer tokens to users. A test may change it while the server runs.
    """

    def __init__(self, make=None):
        """Create the API server, its namespaces and the CRDs.

        `make` is an optional factory that takes the authenticator and returns a custom API server.
        """
        self.tokens = {}
        self.api = (make or _plain)(Authenticator(self.tokens, without_token=ADMIN))
        self.admin = RestClient(InProcessTransport(self.api, user="admin"), call_seconds=5.0)
        for name in ("lldap-operator", "team-a"):
            self.admin.post("/api/v1/namespaces", {"metadata": {"name": name}})
        for definition in definitions():
            self.admin.post(DEFINITIONS, definition)

    def let_in(self, token, name):
        """Accept `token` from now on as the cluster administrator `name`."""
        self.tokens[token] = User(name, groups=(MASTERS, "system:authenticated"))

    @contextmanager
    def served(self):
        """Serve the API on a port of 127.0.0.1, and yield the server once the CRDs are served."""
        with ApiServerHttp(self.api) as server:
            wait_until(self._serves, "the kinds are served")
            yield server

    def _serves(self):
        try:
            for plural in PLURALS.values():
                self.admin.get(f"/apis/{GROUP}/{VERSION}/{plural}")
        # The only expected error is that a new CRD is not served yet.
        except StatusError:
            return False
        return True

    def reason(self, kind, name):
        """Return the reason of the Ready condition for the object's current generation."""
        return self.current(kind, name)[1]

    def wait(self, name, reason="Verified", kind="LldapUser", seconds=40.0):
        wait_until(lambda: self.reason(kind, name) == reason, f"{kind} {name} is {reason}", seconds)
