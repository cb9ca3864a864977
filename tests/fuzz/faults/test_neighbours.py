"""Tests that objects with a bad spec or with failing lldap calls do not delay other objects."""

import pytest

from controller.api import KINDS
from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import ConnectionLostError
from tests.fuzz.faults.transports import lldap_label
from tests.fuzz.faults.ways import database_busy
from tests.fuzz.sequences.objects import WRONG, new_bed
from tests.support.accounts import reference

JSON = [("content-type", "application/json")]
POISON = "poison"


def lost(_call, _forward):
    raise ConnectionLostError(sent=True)


def busy(call, _forward):
    status, body, kind = database_busy("locked", call.operation)
    return Response(status, [("content-type", kind)], body)


ANSWERS = {
    "500": lambda _call, _forward: Response(500, JSON, b""),
    "502": lambda _call, _forward: Response(502, JSON, b"bad gateway"),
    "404": lambda _call, _forward: Response(404, JSON, b""),
    "html": lambda _call, _forward: Response(200, [("content-type", "text/html")], b"<html>"),
    "null": lambda _call, _forward: Response(200, JSON, b'{"data":null}'),
    "half": lambda call, forward: forward(call)._replace(body=b'{"data"'),
    "locked": busy,
    "lost": lost,
}


def bad_objects(bed):
    """Create objects of all kinds with invalid values, missing Secrets or conflicting names."""
    for number, wrong in enumerate(WRONG):
        bed.user(f"wrong-{number}", attributes=wrong)
        bed.group(f"Wrong-{number}", attributes=wrong)
        bed.schema(f"wrong-{number}", kind="Integer", deletionPolicy="Delete")
        bed.membership(f"wrong-{number}", f"Wrong-{number}")
    for number in range(5):
        secret = reference(f"missing-{number}")
        bed.user(f"waits-{number}", passwordPolicy="Manage", passwordSecretRef=secret)
        bed.group("LLDAP_Admin", f"team-{'ab'[number % 2]}")
        bed.user("same", f"team-{'ab'[number % 2]}", object=f"same-{number}")
        bed.user(f"taken-{number}", email="same@example.org")
        bed.membership("same", "lldap_admin", name=f"up-{number}")
    bed.user("admin")
    bed.secret("bad", b"\xff")
    bed.user("odd", passwordPolicy="Manage", passwordSecretRef=reference("bad"))


def objects(bed, name):
    """Create one valid object of each kind, and return their (kind, name) pairs."""
    bed.schema(name, deletionPolicy="Delete")
    secret = {"passwordPolicy": "Manage", "passwordSecretRef": reference()}
    bed.user(name, attributes=[{"name": "text", "value": ["x"]}], **secret)
    bed.group(name)
    bed.membership(name, name)
    names = (name, name, f"{name}-{name}", f"user-{name}")
    return list(zip((kind.kind for kind in KINDS), names, strict=True))


@pytest.mark.slow
@pytest.mark.parametrize("answer", ANSWERS)
@pytest.mark.sampled(every=4, ci=4)
def test_valid_objects_reconcile_without_delay_while_other_objects_keep_failing(answer):
    bed, hit = new_bed(), []
    # The clock must not move, so a deletion must not wait for further deletions either.
    bed.configure(recycle_bin_seconds=0)

    def hook(call, forward):
        if POISON not in lldap_label(call):
            return forward(call)
        hit.append(call.operation)
        return ANSWERS[answer](call, forward)

    bed.lldap.hooks.append(hook)
    bed.secret("pw", b"a good password")
    bad_objects(bed)
    # Each lost connection pauses all reconciles until lldap passes a health check, so use only one
    # failing object in that case.
    if answer == "lost":
        bed.user(POISON)
    else:
        objects(bed, POISON)
    # Run long enough for the failing objects to be retried many times.
    bed.run(400, step=20)
    assert "createUser" in hit
    began = bed.clock.monotonic()
    good = objects(bed, "good")
    bed.settle()
    assert {bed.ready(*each) for each in good} == {("True", "Verified")}
    bed.user("good", displayName="Better")
    bed.settle()
    assert bed.get("LldapUser", "good")["status"]["observedGeneration"] == 2
    for each in reversed(good):
        bed.delete(*each)
    bed.settle()
    assert [each for each in good if bed.exists(*each)] == []
    assert bed.clock.monotonic() == began
