"""GenerateOnce and the annotation reset-password-at, on each kind of date that lldap has."""

import base64
import itertools
import re

import pytest

from controller.api.names import DRY_RUN_ANNOTATION, RESET_PASSWORD_ANNOTATION
from tests.support.accounts import (
    FIRST,
    can_log_in,
    crash_and_restart,
    delete_secret,
    forget_the_past,
    registrations,
    remove_record,
    restart_without_status,
    resync,
    settled_user,
    status,
    with_password,
    without_dates,
)
from tests.support.bed import Bed
from tests.support.directory import Directory

HERS = b"a password of her own"
VERIFIED = ("True", "Verified")
DATES = ["fractions", "whole seconds", "no dates"]


def bed_with(dates):
    bed = Bed(whole_seconds=dates == "whole seconds")
    if dates == "no dates":
        bed.lldap.hooks.append(without_dates)
    return bed


@pytest.fixture(params=DATES)
def bed(request):
    return bed_with(request.param)


def apply(bed, reset=None, **spec):
    annotations = {RESET_PASSWORD_ANNOTATION: reset} if reset else {}
    with_password(bed, **{"policy": "GenerateOnce", "annotations": annotations, **spec})
    bed.run(3)


def generated(bed):
    secret = bed.admin.get("/api/v1/namespaces/team-a/secrets/pw")
    return base64.b64decode(secret["data"]["password"])


def she_changes_it(bed):
    bed.lldap.set_password("alice", HERS.decode())


def state(bed):
    return status(bed)["passwordState"]


def logouts(bed):
    return sum("logout" in each for each in bed.operations())


def test_the_first_password_is_shown_until_the_person_changes_it(bed):
    apply(bed)
    assert re.fullmatch(rb"([a-z2-9]{4}-){3}[a-z2-9]{4}", generated(bed))
    assert can_log_in(bed, generated(bed))
    assert (bed.ready("LldapUser", "alice"), state(bed)) == (VERIFIED, "Initial")
    assert "`kubectl lldap password alice -n team-a`" in bed.message("LldapUser", "alice")
    forget_the_past(bed)
    resync(bed)
    assert bed.mutations() == bed.api_writes() == []
    she_changes_it(bed)
    resync(bed)
    assert (bed.exists("Secret", "pw"), state(bed)) == (False, "Changed")
    assert bed.message("LldapUser", "alice") == "user alice is in lldap as declared"
    restart_without_status(bed)
    assert (can_log_in(bed, HERS), bed.exists("Secret", "pw")) == (True, False)


def test_a_change_in_the_second_of_the_first_password_is_noticed():
    bed = bed_with("whole seconds")
    with_password(bed, policy="GenerateOnce")
    bed.settle()
    she_changes_it(bed)
    bed.run(3)
    assert (can_log_in(bed, HERS), bed.exists("Secret", "pw")) == (True, False)
    assert state(bed) == "Changed"


def test_deleting_the_secret_or_the_record_replaces_no_password(bed):
    apply(bed)
    first = generated(bed)
    delete_secret(bed)
    bed.run(3)
    assert "The Secret with its first password is gone" in bed.message("LldapUser", "alice")
    remove_record(bed)
    restart_without_status(bed)
    assert (can_log_in(bed, first), bed.exists("Secret", "pw")) == (True, False)


def test_an_adopted_account_keeps_its_password_until_a_reset(bed):
    Directory(bed).make_user("alice")
    apply(bed, reset="in the manifest from the start")
    assert (registrations(bed), bed.exists("Secret", "pw"), state(bed)) == (0, False, "Unknown")
    assert "lldap reset-password alice" in bed.message("LldapUser", "alice")
    apply(bed, reset="now")
    assert can_log_in(bed, generated(bed))


@pytest.mark.parametrize("from_the_start", [False, True])
def test_enabling_makes_a_new_first_password(bed, from_the_start):
    apply(bed, disabled=from_the_start)
    old = b"none" if from_the_start else generated(bed)
    apply(bed, disabled=True)
    assert (can_log_in(bed, old), state(bed)) == (False, "Revoked")
    restart_without_status(bed)
    apply(bed)
    assert (can_log_in(bed, old), can_log_in(bed, generated(bed))) == (False, True)
    assert (bed.ready("LldapUser", "alice"), state(bed)) == (VERIFIED, "Initial")


def test_the_password_of_generate_becomes_the_first_one(bed):
    apply(bed, policy="Generate")
    password = generated(bed)
    apply(bed)
    assert (generated(bed), state(bed), registrations(bed)) == (password, "Initial", 1)
    she_changes_it(bed)
    resync(bed)
    assert (can_log_in(bed, HERS), bed.exists("Secret", "pw")) == (True, False)


# --- reset-password-at ---------------------------------------------------------------------


def test_each_new_value_makes_a_new_password_and_ends_the_sessions(bed):
    apply(bed)
    first = generated(bed)
    apply(bed, reset="1")
    assert (can_log_in(bed, first), can_log_in(bed, generated(bed))) == (False, True)
    she_changes_it(bed)
    resync(bed)
    apply(bed, reset="2")
    assert (can_log_in(bed, generated(bed)), state(bed), logouts(bed)) == (True, "Initial", 2)


def test_removing_reverting_and_restoring_the_annotation_do_nothing(bed):
    apply(bed, reset="0")
    apply(bed, reset="1")
    she_changes_it(bed)
    for value in (None, "1", "0"):
        apply(bed, reset=value)
    remove_record(bed)
    restart_without_status(bed)
    assert can_log_in(bed, HERS)


def test_initial_only_sets_the_secrets_value_once_more(bed):
    settled_user(bed, policy="InitialOnly")
    she_changes_it(bed)
    apply(bed, policy="InitialOnly", reset="1")
    assert (can_log_in(bed, FIRST), logouts(bed)) == (True, 1)
    she_changes_it(bed)
    resync(bed)
    assert can_log_in(bed, HERS)


@pytest.mark.parametrize("spec", [{"policy": "Ignore"}, {"policy": "Generate"}, {"disabled": True}])
def test_a_reset_that_can_do_nothing_brings_one_warning_and_is_used_up(spec):
    bed = Bed()
    apply(bed, **spec)
    apply(bed, reset="1", **spec)
    apply(bed, reset="1")
    assert bed.events.reasons().count("ResetIgnored") == 1
    assert "PasswordReset" not in bed.events.reasons()


def test_a_dry_run_names_the_reset_and_a_protected_account_refuses_it():
    bed = Bed()
    apply(bed)
    first = generated(bed)
    apply(bed, annotations={RESET_PASSWORD_ANNOTATION: "1", DRY_RUN_ANNOTATION: "true"})
    assert "would do: reset the password" in bed.message("LldapUser", "alice")
    Directory(bed).add("alice", "lldap_admin")
    apply(bed, reset="1")
    assert bed.ready("LldapUser", "alice") == ("False", "ProtectedAccount")
    assert can_log_in(bed, first)


@pytest.mark.parametrize("dates", ["whole seconds", "no dates"])
def test_after_a_crash_at_any_call_the_persons_own_password_stays(dates):
    """She changes the password while the operator is down, whenever the Secret lets her in."""
    changes = 0
    for number in itertools.count(1):
        bed, changed = bed_with(dates), []
        with_password(bed, policy="GenerateOnce")

        def meanwhile(bed=bed, changed=changed):
            bed.clock.advance(5)
            if bed.exists("Secret", "pw") and can_log_in(bed, generated(bed)):
                she_changes_it(bed)
                changed.append(True)

        crashed = crash_and_restart(bed, number, after=True, meanwhile=meanwhile)
        changes += len(changed)
        if changed:
            resync(bed, dates == "no dates")  # Without dates, only a resync proves it again.
            assert (can_log_in(bed, HERS), bed.exists("Secret", "pw")) == (True, False), number
        elif not bed.exists("Secret", "pw"):  # Only without dates can the operator be in doubt.
            assert (dates, "PasswordNotSet" in bed.events.reasons()) == ("no dates", True), number
        else:
            assert can_log_in(bed, generated(bed)), number
        if not crashed:
            break
    assert changes >= 2
