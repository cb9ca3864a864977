"""Records, in order, the requests and Kubernetes events of an operator on a test bed."""

import random
from contextlib import ExitStack, contextmanager
from unittest import mock

import orjson

from sandbox.apiserver.transport import InProcessTransport
from sandbox.lldap.server import Lldap
from tests.support.accounts import without_dates
from tests.support.bed import RecordedEvents

DATES = ("fractions", "seconds", "none")


@contextmanager
def recording(dates="fractions"):
    """Yield a list that gets a line for each call to lldap or the API server, and each event.

    `dates` sets how a test bed's lldap, if created inside the block, reports modification dates:
    with "fractions" of a second, in whole "seconds", or not at all ("none"). Generated passwords
    come from a fixed seed.
    """
    lines = []

    def on_lldap_call(_lldap, call):
        lines.append(f"lldap {call.caller} {call.operation} {_arguments(call)}")

    def on_api_call(_transport, call):
        if call.user != "admin" and "watch" not in call.query:
            lines.append(f"api {call.method} {call.path} {_sorted(call.body)}")

    def on_event(_recorder, resource, kind, reason, note):
        lines.append(f"event {resource.kind} {resource.key} {kind} {reason} {note}")

    def new_lldap(*arguments, whole_seconds=False, **options):
        lldap = Lldap(*arguments, whole_seconds=whole_seconds or dates == "seconds", **options)
        lldap.hooks += [without_dates] if dates == "none" else []
        return lldap

    with ExitStack() as stack:
        stack.enter_context(_observing(Lldap, "send", on_lldap_call))
        stack.enter_context(_observing(InProcessTransport, "_send", on_api_call))
        stack.enter_context(_observing(RecordedEvents, "record", on_event))
        stack.enter_context(mock.patch("tests.support.bed.Lldap", new_lldap))
        stack.enter_context(mock.patch("secrets.choice", random.Random(0).choice))
        yield lines


def _observing(owner, name, observer):
    method = getattr(owner, name)

    def observed(*arguments):
        observer(*arguments)
        return method(*arguments)

    return mock.patch.object(owner, name, observed)


def _arguments(call):
    """Return a request's GraphQL variables or username, without the random OPAQUE messages."""
    body = orjson.loads(call.data or b"{}")
    return orjson.dumps(body.get("variables") or body.get("username")).decode()


def _sorted(body):
    return orjson.dumps(orjson.loads(body or b"{}"), option=orjson.OPT_SORT_KEYS).decode()
