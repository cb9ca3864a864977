"""Tests how a password's state is derived from the password record, lldap's dates and status."""

import pytest

from controller.login.failedverification import decide_failed_verification
from controller.login.lock import revoking_record, what_was_set
from controller.login.record import PasswordRecord, Stage
from controller.login.transitions import Transition, advance
from controller.login.verdict import derive_status, judge_password, password_state
from tests.controller.login.facts import CREATED, LATER, PROVED, SET, VERSION, facts

ONCE, INITIAL = "GenerateOnce", "InitialOnly"
FIRST, REVOKED = f"first date={SET}", f"revoked date={SET}"
OURS, ADOPTED = (f"{word} here default people/alice me" for word in ("created", "adopted"))
CONFIRMED = {"status": {"revoked_date": SET}}
WHOLE_SECOND = "2030-01-01T00:00:00+00:00"


def table(rows):
    return pytest.mark.parametrize(("given", "expected"), rows.values(), ids=list(rows))


# fmt: off
STAGES = {
    "a created account with its first date has no password":
        (facts(ONCE, None, CREATED, owner_attr=OURS), Stage.NONE),
    "even if Manage meant to set one":
        (facts(ONCE, "managed", CREATED, owner_attr=OURS), Stage.NONE),
    "an adopted account may have one":
        (facts(ONCE, None, CREATED, owner_attr=ADOPTED), None),
    "and so may any account without dates":
        (facts(ONCE, None, None, owner_attr=OURS), None),
    "the password of a lock-out is lost":
        (facts(ONCE, None, SET, **CONFIRMED), Stage.LOST),
    "a newer password is the person's":
        (facts(ONCE, FIRST, LATER), Stage.OWN),
    "unless an upgrade of lldap gave it the date":
        (facts(ONCE, "first dates=no", LATER), None),
    "as with a record of 0.3.0":
        (facts(ONCE, f"first date={CREATED}", LATER), None),
    "a password that only the status knows of is not replaced":
        (facts(ONCE, "due dates=no", None, status={"hash": "digest"}), None),
    "nor if the status has only its date":
        (facts(ONCE, "due dates=no", None, status={"date": SET}), None),
    "nor if lldap's dates are whole seconds":
        (facts(ONCE, "due", WHOLE_SECOND, created=WHOLE_SECOND, status={"hash": "digest"}), None),
    "unless the status is about another password":
        (facts(ONCE, "due", WHOLE_SECOND, created=WHOLE_SECOND, status=PROVED), Stage.DUE),
    "an exact date outweighs the status":
        (facts(ONCE, "due", CREATED, status={"hash": "digest"}), Stage.DUE),
}

IMPLIED = {
    "a confirmed lock-out":
        (facts(ONCE, None, SET, has_disabled_address=True, **CONFIRMED), REVOKED),
    "one from before the first password":
        (facts(INITIAL, None, None, owner_attr=OURS, has_disabled_address=True,
               status={"revoked_date": CREATED}), f"revoked date={CREATED} was=due"),
    "one whose address is back":
        (facts(ONCE, None, SET, **CONFIRMED), f"lost date={SET}"),
    "one with a newer password":
        (facts(ONCE, None, LATER, has_disabled_address=True, **CONFIRMED), "unknown"),
    "a created account with a password":
        (facts(ONCE, None, SET, owner_attr=OURS), "unknown was=first"),
}

SET_SINCE_THE_LOCK_OUT = {
    "nothing": (facts(ONCE, REVOKED, SET, has_disabled_address=True, **CONFIRMED), ""),
    "an address": (facts(ONCE, REVOKED, SET, **CONFIRMED), "email"),
    "a password": (facts(ONCE, REVOKED, LATER, **CONFIRMED), "password"),
    "an older database": (facts(ONCE, "none", CREATED, **CONFIRMED), ""),
    "an older database without dates": (facts(ONCE, "first dates=no", None, **CONFIRMED), ""),
    "an upgrade of lldap": (facts(ONCE, "revoked dates=no", LATER, **CONFIRMED), ""),
}

BEFORE_THE_LOCK_OUT = {
    "a password": (facts(INITIAL, FIRST, SET), ""),
    "none yet": (facts(INITIAL, "due", CREATED), "due"),
    "none before an earlier lock-out": (facts(INITIAL, f"{REVOKED} was=none", SET), "none"),
    "none under an earlier release": (facts(INITIAL, None, None, owner_attr=OURS), "due"),
    "one under an earlier release": (
        facts(INITIAL, None, None, owner_attr=OURS, status=PROVED), ""),
    "an adopted one": (facts(INITIAL, None, None, owner_attr=ADOPTED), ""),
}

# In these cases a login with the Secret's password has failed. The expected pair is the new stage
# of the password record (None if the record stays), and whether to emit a warning.
FAILED_PROOFS = {
    "without dates, the person has chosen a password":
        (facts(ONCE, "first secret=1 dates=no", None, status=PROVED), (Stage.OWN, False)),
    "also without a record":
        (facts(ONCE, None, None, status=PROVED), (Stage.OWN, False)),
    "an older database may have an earlier first password":
        (facts(ONCE, "first secret=1 dates=no", None,
               status=PROVED | {"secret": VERSION | {"resourceVersion": "2"}}),
         (Stage.UNKNOWN, True)),
    "an edited Secret shows nothing":
        (facts(ONCE, "first dates=no", None, status={"hash": "another"}), (None, True)),
    "nor does a failure that the date contradicts":
        (facts(ONCE, FIRST, SET, status=PROVED), (None, True)),
    "nor a password that never worked":
        (facts(ONCE, None, None), (None, False)),
}

STATES = {
    "the date shows that there is no password": (facts("Ignore", "none", CREATED), "NotSet"),
    "without dates there may be one": (facts("Ignore", "none dates=no", None), "Unknown"),
    "unless the first one is due": (facts(ONCE, "due dates=no", None), "NotSet"),
}

DONE = {"status": {"resets": {"done": "digest"}}}
LAST_RESETS = {
    "it is remembered": (facts(ONCE, FIRST, SET, **DONE), "digest"),
    "until Manage replaces the password": (facts("Manage", FIRST, SET, **DONE), None),
    "or a lock-out does": (facts(ONCE, REVOKED, SET, is_disabled=True, **DONE), None),
}

NOTES = {
    "the person's own password": (facts(INITIAL, FIRST, LATER), ""),
    "an adopted account": (
        facts(INITIAL, None, SET, owner_attr=ADOPTED), "It keeps its old password"),
}
# fmt: on


@table(STAGES)
def test_password_stage_is_derived_from_record_password_date_and_status(given, expected):
    assert given.stage is expected


@table(IMPLIED)
def test_missing_password_record_is_inferred_from_status_and_owner_attribute(given, expected):
    assert str(given.implied_record) == expected


@table(SET_SINCE_THE_LOCK_OUT)
def test_what_was_set_detects_password_or_email_set_after_lock_out(given, expected):
    assert what_was_set(given) == expected


@table(BEFORE_THE_LOCK_OUT)
def test_lock_out_record_remembers_that_account_had_no_password(given, expected):
    assert revoking_record(given).was == expected


@table(STATES)
def test_password_state_is_not_set_only_when_account_provably_has_no_password(given, expected):
    assert password_state(given) == expected


@table(LAST_RESETS)
def test_status_keeps_last_reset_until_manage_policy_or_lock_out_replaces_password(given, expected):
    assert derive_status(given).done_reset == expected


@table(NOTES)
def test_ready_note_says_that_adopted_account_keeps_old_password(given, expected):
    assert judge_password(given).note.partition(".")[0] == expected


@table(FAILED_PROOFS)
def test_failed_password_verification_changes_stage_or_warns_depending_on_evidence(given, expected):
    found = decide_failed_verification(given, "digest")
    assert (found.record and found.record.stage, found.warns) == expected


@pytest.mark.parametrize(
    ("transition", "kept"),
    [
        (Transition.CONFIRM_LOCK_OUT, ("uid", "open", "")),
        (Transition.ENABLE_FOR_FIRST, ("", "", "")),
    ],
)
def test_password_record_keeps_disabled_by_during_lock_out_and_clears_on_enabling(transition, kept):
    before = PasswordRecord(Stage.REVOKING, disabled_by="uid", sessions="open", secret="1")
    after = advance(before, transition)
    assert (after.disabled_by, after.sessions, after.secret) == kept
