"""Test doubles for leader election: candidates, and a fake API server that stores the Lease."""

import copy
import random
from collections import deque

from controller.process.election import LeaderElector, LeaseLock, NotLeader, Times
from informers import StatusError

NAME = "lldap-operator-default"
PATH = "/apis/coordination.k8s.io/v1/namespaces/lldap-system/leases"
TIMES = Times(lease=15, renew=10.0, retry=2.0, call=8.0)


def refused(code, reason=""):
    return StatusError(code, reason, "no", body_is_status=True)


class LeaseServer:
    """A fake API server that stores one Lease and rejects updates with a stale resourceVersion."""

    def __init__(self, **spec):
        self.lease = None
        self.calls = []
        self._version = 100
        if spec:
            self.store({"metadata": {"name": NAME}, "spec": spec})

    def store(self, body):
        self._version += 1
        self.lease = copy.deepcopy(body)
        self.lease["metadata"]["resourceVersion"] = str(self._version)
        return copy.deepcopy(self.lease)

    def edit(self, **spec):
        """Change fields of the Lease's spec, as a manual edit would."""
        self.store({**self.lease, "spec": {**self.lease["spec"], **spec}})

    def answer(self, method, body):
        if method == "POST":
            if self.lease is not None:
                raise refused(409, "AlreadyExists")
            return self.store(body)
        if self.lease is None:
            raise refused(404, "NotFound")
        if method == "GET":
            return copy.deepcopy(self.lease)
        if body["metadata"]["resourceVersion"] != self.lease["metadata"]["resourceVersion"]:
            raise refused(409, "Conflict")
        return self.store(body)


class Candidate:
    """A LeaderElector with a fake REST client, which records its requests and callbacks.

    Each request consumes one entry of `faults`, or uses `broken` if `faults` is empty. A fault is
    called with a function that performs the request, and with the request's timeout.
    """

    def __init__(self, server, clock, name="a", is_first=False):
        self.server, self.name = server, name
        self.faults, self.broken = deque(), None
        self.lost, self.status, self.slow_paths, self.timeouts = [], [], 0, []
        self.elector = LeaderElector(
            LeaseLock(self, "lldap-system", NAME),
            name,
            TIMES,
            clock=clock,
            rng=random.Random(1),
            metrics=self,
            on_lost=self.lost.append,
            is_first=lambda: is_first,
        )
        self.step = self.elector.step

    def _call(self, method, timeout, body=None):
        self.server.calls.append((self.name, method))
        self.timeouts.append(timeout)
        fault = self.faults.popleft() if self.faults else self.broken
        if fault is None:
            return self.server.answer(method, body)
        return fault(lambda: self.server.answer(method, body), timeout)

    def get(self, path, *, timeout):
        assert path == f"{PATH}/{NAME}"
        return self._call("GET", timeout)

    def post(self, path, body, *, timeout):
        assert path == PATH
        return self._call("POST", timeout, body)

    def put(self, path, body, *, timeout):
        assert path == f"{PATH}/{NAME}"
        return self._call("PUT", timeout, body)

    def leading(self, lease, *, leader):
        assert lease == NAME
        self.status.append(leader)

    def slow_path(self, _lease):
        self.slow_paths += 1

    @property
    def leads(self):
        return self.elector.term is not None

    def may_write(self, seconds=TIMES.call):
        try:
            self.elector.check_lease(seconds)
        except NotLeader:
            return False
        return True
