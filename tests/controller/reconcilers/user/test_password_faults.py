"""Tests that setting a password survives faults, and leaves no copy in the operator's memory."""

import gc
import types

import pytest

from sandbox.apiserver.app import ApiServer
from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import answer, delay, lose_answer, on, refuse
from sandbox.lldap.server import Lldap
from tests.support.accounts import (
    FIRST,
    PROOF_START,
    REGISTER_FINISH,
    REGISTER_START,
    SECOND,
    can_log_in,
    only,
    registrations,
    resync,
    settled_user,
    status,
    with_password,
)
from tests.support.bed import CALL_SECONDS

DENIED = Response.of_text(401, "Unauthorized: `Not authorized to change the user's password`")
FAULTS = {
    "500": lambda _: answer(Response.of_text(500, "")),
    "401": lambda _: answer(DENIED),
    "409": lambda _: answer(Response.of_json(409, {"error_code": "something"})),
    "200 of something else": lambda _: answer(Response.of_text(200, "<html>Log in</html>")),
    "refused connection": lambda _: refuse,
    "lost answer": lambda _: lose_answer,
    "late answer": lambda bed: delay(bed.clock, CALL_SECONDS + 1),
}
NEVER_DONE = [name for name in FAULTS if name not in {"lost answer", "late answer"}]

# After this fault, the operator retries whenever a probe finds lldap healthy.
BY_PROBES = "refused connection"


@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize("path", [REGISTER_START, REGISTER_FINISH, PROOF_START])
@pytest.mark.parametrize("policy", ["Manage", "InitialOnly"])
@pytest.mark.sampled(every=4, ci=4)
def test_password_works_after_one_registration_request_fails(bed, policy, path, fault):
    bed.secret("pw", FIRST)
    bed.group("first")
    bed.settle()
    bed.lldap.hooks.append(on(path, FAULTS[fault](bed)))
    with_password(bed, policy=policy)
    resync(bed)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert can_log_in(bed)
    assert registrations(bed) <= 2


@pytest.mark.parametrize("fault", NEVER_DONE)
def test_failed_password_registration_is_not_recorded_as_successful(bed, fault):
    settled_user(bed)
    before = status(bed)
    bed.lldap.hooks.append(only(REGISTER_FINISH, FAULTS[fault](bed)))
    bed.secret("pw", SECOND)
    bed.run(60)
    assert bed.ready("LldapUser", "alice")[0] == "False"
    now = status(bed)
    assert now["passwordHash"] == before["passwordHash"]
    assert now["passwordModifiedDate"] == before["passwordModifiedDate"]
    assert "PasswordSet" not in bed.events.reasons()
    assert can_log_in(bed, FIRST)
    if fault != BY_PROBES:
        # The retries back off, so there are few attempts within the minute.
        assert registrations(bed) < 20
    bed.lldap.hooks.clear()
    resync(bed)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert can_log_in(bed, SECOND)


# --- Passwords in the operator's memory ------------------------------------------------------


def test_operator_keeps_no_plaintext_password_in_memory_after_registration(bed):
    canary = b"S3cr3t-CANARY-in-memory"
    bed.secret("pw", canary)
    with_password(bed)
    bed.settle()
    bed.lldap.hooks.append(only(REGISTER_FINISH, refuse))
    bed.secret("pw", canary + b"-2")
    bed.run(30)
    bed.lldap.hooks.clear()
    bed.run(30)
    assert can_log_in(bed, canary + b"-2")
    gc.collect()
    found = [each for each in reachable(bed.operator) if isinstance(each, (bytes, str))]
    assert len(found) > 1000
    assert not [each for each in found if "CANARY" in repr(each)]


def reachable(root):
    """Return all objects reachable from `root`, except code and the two simulated servers."""
    outside = (ApiServer, Lldap, types.ModuleType, type, types.FunctionType, types.CodeType)
    seen = {}
    todo = [root]
    while todo:
        each = todo.pop()
        # Follow only a function's closure, because its globals belong to a module.
        if isinstance(each, types.FunctionType):
            todo += [cell.cell_contents for cell in each.__closure__ or ()]
        if id(each) in seen or isinstance(each, outside):
            continue
        seen[id(each)] = each
        todo += gc.get_referents(each)
    return list(seen.values())
