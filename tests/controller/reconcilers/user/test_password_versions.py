"""Tests that a Ready user can log in with either version of OPAQUE, lldap's password protocol."""

import pytest

from controller.configuration.values import Adoption
from lldap.opaque import Version
from sandbox.lldap.exchange import Response
from tests.support.accounts import (
    FIRST,
    REGISTER_FINISH,
    REGISTER_START,
    SECOND,
    account,
    can_log_in,
    forget_the_past,
    register_in,
    registrations,
    settled_user,
    status,
    with_password,
)
from tests.support.bed import Bed

V0_7, V4_0 = Version.V0_7, Version.V4_0


def speaking(version):
    bed = Bed()
    if version is V4_0:
        bed.lldap.upgrade()
        bed.start()
    return bed


@pytest.mark.parametrize("made_in", list(Version), ids=lambda version: f"made in {version.name}")
@pytest.mark.parametrize("spoken", list(Version), ids=lambda version: f"spoken {version.name}")
def test_password_is_registered_again_only_if_its_opaque_version_differs_from_server(
    made_in, spoken
):
    """The account already has the Secret's password, registered with OPAQUE version `made_in`."""
    bed = speaking(spoken)
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    with bed.lldap.database() as store:
        store.create_user("alice", "alice@example.org")
    register_in(bed, made_in, "alice", FIRST)
    bed.secret("pw", FIRST)
    with_password(bed)
    bed.run(3)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert can_log_in(bed)
    assert registrations(bed) == (0 if made_in is spoken else 1)


@pytest.mark.slow
@pytest.mark.parametrize("policy", ["Manage", "InitialOnly"])
@pytest.mark.parametrize("number", range(1, 16))
@pytest.mark.sampled(every=4, ci=4)
def test_ready_user_can_log_in_after_opaque_upgrade_at_any_request(bed, number, policy):
    """With two users, the OPAQUE version detected for the first is reused for the second."""
    bed.secret("pw", FIRST)
    bed.settle()
    calls = 0

    def hook(call, forward):
        nonlocal calls
        calls += call.caller == "operator"
        if calls == number:
            bed.lldap.upgrade()
        return forward(call)

    bed.lldap.hooks.append(hook)
    for name in ("alice", "bob"):
        with_password(bed, name, policy)
    # Logins are slow, so repeat a login only after the operator has sent another request.
    tried = set()
    for _ in range(20):
        bed.step()
        for name in ("alice", "bob"):
            if bed.ready("LldapUser", name)[0] == "True" and (name, calls) not in tried:
                tried.add((name, calls))
                # A login converts a password stored in the old OPAQUE version, which the
                # operator's verification does not do. So undo the login's effect on lldap.
                assert logs_in_untouched(bed, name)
    bed.lldap.hooks.clear()
    bed.run(5)
    for name in ("alice", "bob"):
        assert bed.ready("LldapUser", name) == ("True", "Verified")
        assert can_log_in(bed, FIRST, name)


def logs_in_untouched(bed, name):
    state = bed.lldap.snapshot()
    try:
        return can_log_in(bed, FIRST, name)
    finally:
        bed.lldap.restore(state)


@pytest.mark.parametrize("version", list(Version), ids=lambda version: version.name)
def test_unsupported_opaque_version_blocks_only_password_changes(version):
    bed = speaking(version)
    settled_user(bed, "settled")
    bed.lldap.hooks.append(neither)
    bed.start()
    with_password(bed, displayName="Al")
    bed.user("bob", displayName="Bob")
    bed.group("staff")
    bed.membership("bob", "staff")
    bed.run(3)
    assert bed.ready("LldapUser", "alice") == ("False", "UnsupportedServer")
    assert account(bed)["display_name"] == "Al"
    assert registrations(bed) == 0
    assert "UnsupportedServer" in bed.events.reasons()
    assert bed.ready("LldapUser", "bob") == ("True", "Verified")
    assert bed.ready("LldapMembership", "bob-staff") == ("True", "Verified")
    assert bed.ready("LldapUser", "settled") == ("True", "Verified")
    with_password(bed, displayName="Alice")
    bed.settle()
    assert account(bed)["display_name"] == "Alice"
    bed.lldap.hooks.clear()
    bed.run(700, step=50)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert can_log_in(bed)


def neither(call, forward):
    """Make every password verification fail, as an unknown version of OPAQUE would."""
    response = forward(call)
    if "/login/start" not in call.path:
        return response
    return Response.of_json(200, {"server_data": "AA==", "credential_response": "AAAA"})


GARBLED = {
    "truncated": {"server_data": "AA==", "registration_response": "AAAA"},
    "nothing": {},
}


@pytest.mark.parametrize("case", GARBLED)
def test_malformed_registration_response_aborts_registration_and_keeps_old_password(bed, case):
    settled_user(bed)
    forget_the_past(bed)
    before = status(bed)["passwordHash"]

    def hook(call, forward):
        answered = forward(call)
        return Response.of_json(200, GARBLED[case]) if call.path == REGISTER_START else answered

    bed.lldap.hooks.append(hook)
    bed.secret("pw", SECOND)
    with_password(bed, displayName="Al")
    bed.run(3)
    assert bed.ready("LldapUser", "alice") == ("False", "UnsupportedServer")
    assert status(bed)["passwordHash"] == before
    assert REGISTER_FINISH not in bed.operations()
    assert account(bed)["display_name"] == "Al"
    assert can_log_in(bed, FIRST)
    bed.lldap.hooks.clear()
    bed.run(700, step=50)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert can_log_in(bed, SECOND)
