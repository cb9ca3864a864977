"""The rules for passwords and lock-outs: facts in, decision out."""

import pytest

from controller.login.decision import (
    CheckGenerated,
    Enforce,
    FollowKey,
    SetFirst,
    Withdraw,
    decide_password,
)
from controller.login.lock import ClearLockOut, Enable, LockOut, decide_lock
from controller.login.record import PasswordRecord, Stage, reset_digest
from controller.login.transitions import Transition, advance
from tests.controller.login.facts import CREATED, LATER, PROVED, SET, facts

ONCE, INITIAL = "GenerateOnce", "InitialOnly"
DUE, FIRST, REVOKED = "due by=me", f"first date={SET}", f"revoked date={SET}"
RESET = SetFirst(begins_reset=True)
SECRET = {"has_generated_secret": True, "status": PROVED}
LOCKED = {"has_disabled_address": True, "has_declared_address": False}
CONFIRMED = {**LOCKED, "is_disabled": True, "status": {"revoked_date": SET}}

# fmt: off
PASSWORDS = {
    "Manage sets the Secret's password":
        (facts("Manage", DUE, CREATED), Enforce()),
    "a proof holds while nothing changes":
        (facts("Manage", "managed", SET, status=PROVED), None),
    "Manage undoes a change in lldap":
        (facts("Manage", "managed", LATER, status=PROVED), Enforce()),
    "Manage follows its Secret":
        (facts("Manage", "managed", SET, status=PROVED, secret_version={}), Enforce()),
    "Manage proves again under a new key":
        (facts("Manage", "managed", SET, status=PROVED, server_key="B"), Enforce()),
    "without dates each resync proves again":
        (facts("Manage", "managed", None, status=PROVED | {"date": CREATED},
               is_proved_since_resync=False), Enforce()),
    "a disabled account gets no password":
        (facts("Manage", REVOKED, SET, is_disabled=True), None),

    "a new account gets a first password":
        (facts(ONCE, DUE, CREATED), SetFirst()),
    "but not if the person was faster":
        (facts(ONCE, DUE, LATER), None),
    "an account of Ignore gets one if its date shows that it has none":
        (facts(INITIAL, "none", CREATED), SetFirst()),
    "but not without dates":
        (facts(INITIAL, "none", None), None),
    "without dates only the object that created the account sets one":
        (facts(INITIAL, "due by=another", None), None),
    "an adopted account keeps its password":
        (facts(ONCE, None, SET), None),
    "an interrupted first password is finished":
        (facts(ONCE, f"setting date={CREATED}", SET), SetFirst()),
    "GenerateOnce replaces a password that nobody knows":
        (facts(ONCE, f"lost date={SET}", SET), SetFirst()),
    "InitialOnly does not, because the leaver knows the Secret's":
        (facts(INITIAL, f"lost date={SET}", SET), None),
    "Ignore withdraws a first password":
        (facts("Ignore", DUE, CREATED), Withdraw(PasswordRecord(Stage.NONE, by="me"))),

    "a generated Secret is left alone while its password is in use":
        (facts(ONCE, FIRST, SET, **SECRET), None),
    "it is checked once the person has changed the password":
        (facts(ONCE, FIRST, LATER, **SECRET), CheckGenerated()),
    "a deleted Secret brings no new password":
        (facts(ONCE, FIRST, SET), None),

    "a new value of the annotation resets the password":
        (facts(ONCE, FIRST, LATER, reset_value="1"), RESET),
    "a value that the record has does not":
        (facts(ONCE, f"{FIRST} resets={reset_digest('1')}", LATER, reset_value="1"), None),
    "nor does the value that an object comes with":
        (facts(ONCE, FIRST, LATER, reset_value="1", status={"state": None}), None),

    "a new key is compared with that of the password":
        (facts(INITIAL, FIRST, SET, server_key="B"), FollowKey("A")),
    "an account without a password takes the new key":
        (facts("Ignore", "none", CREATED, server_key="B"), FollowKey()),
    "a changed key is reported once":
        (facts(INITIAL, FIRST, SET, server_key="B", status={"invalid_date": SET}), None),
    "a newer password belongs to the new key":
        (facts(INITIAL, FIRST, LATER, server_key="B", status={"invalid_date": SET}), FollowKey()),
}

LOCKS = {
    "a disabled account is locked out":
        (facts(ONCE, FIRST, SET, is_disabled=True), LockOut()),
    "a confirmed lock-out holds":
        (facts(ONCE, REVOKED, SET, **CONFIRMED), None),
    "a new password is revoked too":
        (facts(ONCE, REVOKED, LATER, **CONFIRMED), LockOut()),
    "so is an address that came back":
        (facts(ONCE, REVOKED, SET, **CONFIRMED | {"has_disabled_address": False}), LockOut()),
    "without dates each resync locks out again":
        (facts(ONCE, "revoked", None, **CONFIRMED | {"status": {"revoked_date": CREATED}},
               is_locked_since_resync=False), LockOut()),
    "an enabled account needs nothing":
        (facts(ONCE, FIRST, SET), None),
    "enabling gives GenerateOnce a first password":
        (facts(ONCE, REVOKED, SET, **LOCKED), Enable(Transition.ENABLE_FOR_FIRST)),
    "and resets one that a session has set since":
        (facts(ONCE, REVOKED, LATER, **LOCKED), Enable(Transition.ENABLE_FOR_RESET)),
    "InitialOnly is left without a password":
        (facts(INITIAL, REVOKED, SET, **LOCKED), Enable(Transition.ENABLE_WITHOUT_PASSWORD)),
    "unless it never had its first one":
        (facts(INITIAL, f"{REVOKED} was=due", SET, **LOCKED), Enable(Transition.ENABLE_FOR_FIRST)),
    "Ignore is as new if it never had a password":
        (facts("Ignore", f"{REVOKED} was=none", SET, **LOCKED), Enable(Transition.ENABLE_AS_NEW)),
    "and keeps one that was set since":
        (facts("Ignore", REVOKED, LATER, **LOCKED), Enable(Transition.ENABLE_AS_FOUND)),
    "an account that an admin has enabled only loses its record":
        (facts(ONCE, REVOKED, LATER), ClearLockOut()),
}
# fmt: on


@pytest.mark.parametrize(("given", "expected"), PASSWORDS.values(), ids=list(PASSWORDS))
def test_what_happens_to_the_password(given, expected):
    assert decide_password(given) == expected


@pytest.mark.parametrize(("given", "expected"), LOCKS.values(), ids=list(LOCKS))
def test_what_happens_to_the_lock_out(given, expected):
    assert decide_lock(given) == expected


@pytest.mark.parametrize("stage", [Stage.FIRST, Stage.OWN, Stage.UNKNOWN])
def test_no_first_password_is_sent_over_one_that_may_be_in_use(stage):
    with pytest.raises(ValueError, match="cannot follow"):
        advance(PasswordRecord(stage), Transition.SEND_FIRST)
