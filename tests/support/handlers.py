"""A remote system of nothing but calls, and a handler for it: what a harness is tried with."""

from dataclasses import dataclass, field

from controller.api import DeletionPolicy
from controller.api.reasons import Reason
from controller.harness.handler import converged
from controller.harness.harness import Harness
from tests.support.kubebed import FINALIZER, ApiServerBed


@dataclass
class FooHandler:
    """Does what the test says; an answer that is an error is raised."""

    outcome: object = converged(Reason.VERIFIED, "foo is there")
    planned: object = ("create foo",)
    deletion: object = None
    policy: DeletionPolicy = DeletionPolicy.DELETE
    owned: bool = True
    finalizer: str = FINALIZER
    calls: list = field(default_factory=list)

    def _answer(self, call, answer):
        self.calls.append(call)
        if isinstance(answer, Exception):
            raise answer
        return answer

    def converge(self, _resource, _client):
        return self._answer("converge", self.outcome)

    def plan(self, _resource, _client):
        return self._answer("plan", self.planned)

    def delete(self, _resource, _client):
        self._answer("delete", self.deletion)

    def let_go(self, _resource):
        self._answer("let go", self.deletion)

    def deletion_policy(self, _resource):
        return self.policy

    def owns(self, _resource):
        return self.owned


class HarnessBed(ApiServerBed):
    """A harness over the sandbox's API server."""

    def __init__(self):
        super().__init__()
        self.events = []
        self.unresolved = None  # why there is no client
        self.failures = 100
        self.uninstalling = False
        self.harness = Harness(
            kube=self.kube,
            status=self.status,
            clock=self.clock,
            resolve=self._resolve,
            failures=lambda _resource: self.failures,
            uninstalling=lambda _resource: self.uninstalling,
            recorder=lambda _resource, *event: self.events.append(event),
        )

    def _resolve(self, _resource):
        if self.unresolved is not None:
            raise self.unresolved

    def run(self, handler=None, resource=None):
        """One pass over the object as it is now."""
        return self.harness.run(resource or self.get(), handler or FooHandler())

    def shown(self):
        """Status, reason and message of Ready."""
        ready = self.ready()
        return ready["status"], ready["reason"], ready["message"]

    def types(self):
        return {c["type"]: c["status"] for c in self.get().recorded.get("conditions", [])}
