"""Helpers for tests in which two operators write one account at the same time."""

from contextlib import contextmanager

from controller.api import INSTANCE_LABEL
from tests.support import beds

POLL = 20


class OtherInstance(beds.SecondOperatorBed):
    """A second operator in the same cluster, whose objects get its instance label."""

    home = "team-b"

    def __init__(self, first, **settings):
        super().__init__(first, "second", instance="second", **settings)

    def apply(self, kind, name, spec, namespace="", **metadata):
        labels = {INSTANCE_LABEL: "second"}
        return super().apply(kind, name, spec, namespace, labels=labels, **metadata)


@contextmanager
def overtaken(slow, fast):
    """Hold the next `updateUser` of the operator `slow` until the operator `fast` is idle.

    Make the edits in the `with` block. The result is a list of the held requests.
    """
    held = []

    def hook(call, forward):
        if call.caller == slow.caller and call.operation == "updateUser" and not held:
            held.append(call)
            fast.settle()
        return forward(call)

    yield held
    slow.lldap.hooks.append(hook)
    slow.settle()
    slow.lldap.hooks.remove(hook)


def wait(*operators, seconds=POLL):
    beds.run(seconds, *operators, step=seconds)
