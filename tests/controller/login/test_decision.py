"""Tests the decisions to set a password, amend the password record or lock an account out."""

import pytest

from controller.login.amendments import decide_amendment
from controller.login.decision import (
    CheckGenerated,
    Enforce,
    FollowKey,
    KeepGenerated,
    SetFirst,
    TryOutSecret,
    describe,
    plan_password,
)
from controller.login.facts import LoginFacts
from controller.login.lock import (
    ClearLockOut,
    Enable,
    LockOut,
    after_enabling,
    decide_lock,
    voids_generated_password,
)
from controller.login.record import PasswordRecord, Stage
from controller.login.transitions import Transition, advance
from tests.controller.login.facts import CREATED, LATER, NOW, PROVED, SET, facts

ONCE, INITIAL = "GenerateOnce", "InitialOnly"
DUE, FIRST, REVOKED = "due by=me key=A", f"first date={SET} key=A", f"revoked date={SET} key=A"
# These are the digests that the password record stores for the reset annotation values "1" and "2".
ONE, TWO = "6b86b273ff34", "d4735e3a265e"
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
        (facts("Manage", "managed dates=no", None, status=PROVED | {"date": CREATED},
               is_verified_since_resync=False), Enforce()),
    "a disabled account gets no password":
        (facts("Manage", REVOKED, SET, is_disabled=True), None),

    "a new account gets a first password":
        (facts(ONCE, DUE, CREATED), SetFirst()),
    "but not if the person was faster":
        (facts(ONCE, DUE, LATER), None),
    "an account of Ignore gets one if its date shows that it has none":
        (facts(INITIAL, "none key=A", CREATED), SetFirst()),
    "but not without dates":
        (facts(INITIAL, "none key=A dates=no", None), None),
    "without dates only the object that created the account sets one":
        (facts(INITIAL, f"due by=another key=A since={NOW} dates=no", None), None),
    "an adopted account keeps its password":
        (facts(ONCE, None, SET), None),
    "an interrupted first password is finished":
        (facts(ONCE, f"setting date={CREATED} key=A", SET), SetFirst()),
    "GenerateOnce replaces a password that nobody knows":
        (facts(ONCE, f"lost date={SET} key=A", SET), SetFirst()),
    "InitialOnly does not, because the leaver knows the Secret's":
        (facts(INITIAL, f"lost date={SET} key=A", SET), None),
    "without dates a first password is set only at once":
        (facts(ONCE, f"{DUE} since={NOW - 100} dates=no", None), SetFirst()),

    "a generated Secret is left alone while its password is in use":
        (facts(ONCE, FIRST, SET, **SECRET), None),
    "it is checked once the person has changed the password":
        (facts(ONCE, FIRST, LATER, **SECRET), CheckGenerated()),
    "a deleted Secret brings no new password":
        (facts(ONCE, FIRST, SET), None),
    "under a wrong key the Secret is kept without a proof":
        (facts(ONCE, f"{FIRST} invalid={SET}", SET, **SECRET, server_key="B",
               is_secret_renamed=True), KeepGenerated()),
    "a new spec is tried out before a reset needs it":
        (facts(ONCE, FIRST, LATER, is_new_spec=True), TryOutSecret()),

    "a new value of the annotation resets the password":
        (facts(ONCE, FIRST, LATER, reset_value="1"), RESET),
    "a reset that has begun goes on":
        (facts(ONCE, f"reset date={SET} resets={ONE} result=begun key=A", SET, reset_value="1"),
         SetFirst()),
    "a value that was answered does nothing":
        (facts(ONCE, f"{FIRST} resets={ONE} result=done", LATER, reset_value="1"), None),

    "a new key is compared with that of the password":
        (facts(INITIAL, FIRST, SET, server_key="B"), FollowKey("A")),
    "also after a restore of the object":
        (facts(INITIAL, FIRST, SET, server_key="B", status={"server_key": None}), FollowKey("A")),
    "an account without a password takes the new key":
        (facts("Ignore", "none key=A", CREATED, server_key="B"), FollowKey()),
    "so does a disabled account":
        (facts(INITIAL, REVOKED, SET, server_key="B", is_disabled=True), FollowKey()),
    "a changed key is reported once":
        (facts(INITIAL, f"{FIRST} invalid={SET}", SET, server_key="B"), None),
    "without dates the annotation reconcile-at says that the password works again":
        (facts(INITIAL, f"own key=A invalid={CREATED} dates=no", None, server_key="B",
               is_full_reconcile=True), FollowKey()),
    "a newer password belongs to the new key":
        (facts(INITIAL, f"{FIRST} invalid={SET}", LATER, server_key="B"), FollowKey()),
}

# In these cases only the password record changes. Each row has the facts, the expected new record,
# and the reasons of the expected Warning events.
AMENDMENTS = {
    "Ignore withdraws a first password":
        (facts("Ignore", DUE, CREATED), "none by=me key=A", []),
    "without dates a first password lapses":
        (facts(ONCE, f"{DUE} since={NOW - 200} dates=no", None),
         "none by=me key=A dates=no", ["PasswordNotSet"]),
    "the dates of an upgrade say nothing":
        (facts(INITIAL, "first key=A dates=no", LATER), "unknown was=first key=A", []),
    "nor do they mend a changed key":
        (facts("Ignore", f"own key=B invalid={CREATED} dates=no", LATER),
         f"own key=B invalid={LATER}", []),
    "the key moves from the status of 0.3.0 into the record":
        (facts(INITIAL, f"first date={SET}", SET), FIRST, []),
    "and so does the date of a password that a new key made useless":
        (facts(INITIAL, f"first date={SET}", SET, status={"invalid_date": SET}),
         f"{FIRST} invalid={SET}", []),
    "a status cannot add words to the record":
        (facts(ONCE, FIRST, SET, reset_value="1",
               status={"state": None, "resets": {"observed": "x by=another"}}),
         f"first date={SET} resets={ONE} result=old key=A", ["ResetIgnored"]),

    "a value that was used before resets nothing, and is remembered longest":
        (facts(ONCE, f"{FIRST} resets={ONE},{TWO} result=done", LATER, reset_value="1"),
         f"first date={SET} resets={TWO},{ONE} result=old key=A", ["ResetIgnored"]),
    "nor does the value that an object comes with":
        (facts(ONCE, None, LATER, reset_value="1", status={"state": None}),
         f"unknown resets={ONE} result=old key=A", ["ResetIgnored"]),
    "but a first password that is due counts as its reset":
        (facts(ONCE, DUE, CREATED, reset_value="1", status={"state": None}),
         f"due by=me resets={ONE} result=begun key=A", []),
    "also for a value that comes later":
        (facts(ONCE, DUE, CREATED, reset_value="1"),
         f"due by=me resets={ONE} result=begun key=A", []),
    "and for a reset that an older database lacks":
        (facts(ONCE, DUE, CREATED, reset_value="1",
               status={"resets": {"observed": ONE, "done": ONE}}),
         f"due by=me resets={ONE} result=begun key=A", []),
    "a reset that 0.3.0 has done counts as done":
        (facts(ONCE, f"first date={SET} resets={ONE}", SET, reset_value="1",
               status={"reset_at": "1"}),
         f"first date={SET} resets={ONE} result=done key=A", []),
    "Ignore uses a value up":
        (facts("Ignore", FIRST, SET, reset_value="1"),
         f"first date={SET} resets={ONE} result=policy key=A", ["ResetIgnored"]),
    "a reset is withdrawn with its annotation":
        (facts(ONCE, f"reset date={SET} resets={ONE} result=begun key=A", SET),
         f"unknown date={SET} resets={ONE} key=A", []),
    "so is one that 0.3.0 has begun":
        (facts(ONCE, f"reset date={SET} resets={ONE}", SET),
         f"unknown date={SET} resets={ONE} key=A", []),
    "and one that lldap has not taken":
        (facts(ONCE, f"setting date={SET} was=reset resets={ONE} result=begun key=A", SET),
         f"unknown date={SET} resets={ONE} key=A", []),
    "a reset that the person has overtaken is not done":
        (facts(ONCE, f"reset date={SET} resets={ONE} result=begun key=A", LATER, reset_value="1"),
         f"own resets={ONE} result=interrupted key=A", ["ResetIgnored"]),
    "unless the status shows that only its record came late":
        (facts(ONCE, f"reset date={SET} resets={ONE} result=begun key=A", LATER, reset_value="1",
               status={"resets": {"observed": ONE, "done": ONE}}),
         f"own resets={ONE} result=done key=A", []),
    "a reset that an older database lacks is reported, and not repeated":
        (facts(ONCE, FIRST, SET, reset_value="1",
               status={"resets": {"observed": ONE, "done": ONE}}),
         f"first date={SET} resets={ONE} result=undone key=A", ["ResetUndone"]),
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
    "a lock-out of an earlier release has no record":
        (facts(ONCE, None, SET, **LOCKED, status={"revoked_date": SET}),
         Enable(Transition.ENABLE_FOR_FIRST)),
    "a password that may have outlasted it stays":
        (facts(ONCE, None, SET, **LOCKED), Enable(Transition.ENABLE_AS_FOUND)),
    "an address that came back does not bring the password back":
        (facts(ONCE, REVOKED, SET), Enable(Transition.ENABLE_FOR_FIRST)),
    "an interrupted lock-out ends with a reset":
        (facts(ONCE, f"revoking date={SET}", SET), Enable(Transition.ENABLE_FOR_RESET)),
    "a password set since is kept, even if the account had none before":
        (facts(INITIAL, f"{REVOKED} was=due", LATER, **LOCKED), Enable(Transition.ENABLE_AS_FOUND)),
    "a record that came late resets nothing":
        (facts(ONCE, f"revoking date={SET}", LATER), ClearLockOut()),
    "an account that an admin has enabled only loses its record":
        (facts(ONCE, REVOKED, LATER), ClearLockOut()),
}
# fmt: on


@pytest.mark.parametrize(("given", "expected"), PASSWORDS.values(), ids=list(PASSWORDS))
def test_plan_password_chooses_action_from_policy_record_and_password_date(given, expected):
    assert plan_password(given).actions == ([expected] if expected else [])


@pytest.mark.parametrize(("given", "record", "warnings"), AMENDMENTS.values(), ids=list(AMENDMENTS))
def test_plan_password_amends_password_record_once_with_expected_warnings(given, record, warnings):
    action = plan_password(given).actions[0]
    assert (str(action.record), [each.reason for each in action.warnings]) == (record, warnings)
    assert decide_amendment(given.with_record(action.record)) is None


@pytest.mark.parametrize(("given", "expected"), LOCKS.values(), ids=list(LOCKS))
def test_decide_lock_locks_out_disabled_account_and_unlocks_enabled_account(given, expected):
    assert decide_lock(given) == expected


@pytest.mark.parametrize("stage", [Stage.FIRST, Stage.OWN, Stage.UNKNOWN])
def test_send_first_transition_is_refused_when_account_may_already_have_a_password(stage):
    with pytest.raises(ValueError, match="cannot follow"):
        advance(PasswordRecord(stage), Transition.SEND_FIRST)


def test_password_reset_is_not_withdrawn_once_lldap_has_stored_new_password():
    given = facts(ONCE, f"setting date={SET} was=reset resets={ONE} result=begun key=A", LATER)
    assert decide_amendment(given).record.stage is Stage.SETTING


@pytest.mark.parametrize(("policy", "is_void"), [(ONCE, True), ("Generate", False)])
def test_enabling_account_voids_generated_password_for_generate_once_but_not_generate(
    policy, is_void
):
    enable = Enable(Transition.ENABLE_AS_FOUND)
    assert voids_generated_password(facts(policy, REVOKED, LATER), enable) is is_void


def test_first_password_is_due_after_enabling_account_on_lldap_without_password_dates():
    given = facts(ONCE, "revoked by=another dates=no", None, **LOCKED)
    assert after_enabling(given, Enable(Transition.ENABLE_FOR_FIRST)).is_first_password_due


def test_decide_lock_locks_out_account_in_recycle_bin():
    assert decide_lock(LoginFacts.without_object(facts(ONCE, FIRST, SET).user)) == LockOut()


@pytest.mark.parametrize(
    ("policy", "words"),
    [
        (ONCE, "make a first password and its Secret"),
        (INITIAL, "set the first password from the Secret"),
    ],
)
def test_dry_run_description_names_source_of_first_password(policy, words):
    assert describe(facts(policy, DUE, CREATED), SetFirst()) == words
