"""Tests passwordPolicy GenerateOnce and the reset-password-at annotation.

Most tests run three times, because lldap reports the date of a password change with fractions of
a second, in whole seconds, or not at all.
"""

import base64
import itertools
import re

import pytest

from controller.api.names import DRY_RUN_ANNOTATION, RESET_PASSWORD_ANNOTATION
from controller.configuration.values import Adoption
from tests.support.accounts import (
    FIRST,
    can_log_in,
    crash_and_restart,
    delete_secret,
    forget_the_past,
    imitate_0_6_2,
    registrations,
    remove_record,
    restart_without_status,
    resync,
    settled_user,
    status,
    with_password,
)
from tests.support.bed import Bed
from tests.support.directory import Directory

HERS = b"a password of her own"
VERIFIED = ("True", "Verified")
DATES = ["fractions", "whole seconds", "whole seconds before 0.6.4", "no dates"]


def bed_with(dates):
    bed = Bed(whole_seconds="whole seconds" in dates, is_before_0_6_4="before 0.6.4" in dates)
    if dates == "no dates":
        imitate_0_6_2(bed.lldap)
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


def test_first_password_secret_exists_until_the_person_changes_the_password(bed):
    apply(bed)
    assert re.fullmatch(rb"([a-z2-9]{4}-){3}[a-z2-9]{4}", generated(bed))
    assert can_log_in(bed, generated(bed))
    assert (bed.ready("LldapUser", "alice"), state(bed)) == (VERIFIED, "Initial")
    assert "`kubectl -n team-a get secret " in bed.message("LldapUser", "alice")
    forget_the_past(bed)
    resync(bed)
    assert bed.mutations() == bed.api_writes() == []
    she_changes_it(bed)
    resync(bed)
    assert (bed.exists("Secret", "pw"), state(bed)) == (False, "Changed")
    assert bed.message("LldapUser", "alice") == "user alice is in lldap as declared"
    restart_without_status(bed)
    assert (can_log_in(bed, HERS), bed.exists("Secret", "pw")) == (True, False)


def test_password_change_in_same_second_as_first_password_is_detected():
    bed = bed_with("whole seconds")
    with_password(bed, policy="GenerateOnce")
    bed.settle()
    she_changes_it(bed)
    bed.run(3)
    assert (can_log_in(bed, HERS), bed.exists("Secret", "pw")) == (True, False)
    assert state(bed) == "Changed"


def test_deleting_secret_or_password_record_keeps_the_first_password(bed):
    apply(bed)
    first = generated(bed)
    delete_secret(bed)
    bed.run(3)
    assert "The Secret with its first password is gone" in bed.message("LldapUser", "alice")
    remove_record(bed)
    restart_without_status(bed)
    assert (can_log_in(bed, first), bed.exists("Secret", "pw")) == (True, False)


def test_adopted_account_keeps_its_password_until_a_reset(bed):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    Directory(bed).make_user("alice")
    apply(bed, reset="in the manifest from the start")
    assert (registrations(bed), bed.exists("Secret", "pw"), state(bed)) == (0, False, "Unknown")
    assert "/reset-password-at=" in bed.message("LldapUser", "alice")
    apply(bed, reset="now")
    assert can_log_in(bed, generated(bed))


@pytest.mark.parametrize("from_the_start", [False, True])
def test_enabling_disabled_user_generates_a_new_first_password(bed, from_the_start):
    apply(bed, disabled=from_the_start)
    old = b"none" if from_the_start else generated(bed)
    apply(bed, disabled=True)
    assert (can_log_in(bed, old), state(bed)) == (False, "Revoked")
    restart_without_status(bed)
    apply(bed)
    assert (can_log_in(bed, old), can_log_in(bed, generated(bed))) == (False, True)
    assert (bed.ready("LldapUser", "alice"), state(bed)) == (VERIFIED, "Initial")


def test_switching_from_generate_to_generate_once_keeps_password_as_first_password(bed):
    apply(bed, policy="Generate")
    password = generated(bed)
    apply(bed)
    assert (generated(bed), state(bed), registrations(bed)) == (password, "Initial", 1)
    she_changes_it(bed)
    resync(bed)
    assert (can_log_in(bed, HERS), bed.exists("Secret", "pw")) == (True, False)


# --- reset-password-at ---------------------------------------------------------------------


def test_each_new_reset_annotation_value_generates_a_password_and_ends_sessions(bed):
    apply(bed)
    first = generated(bed)
    apply(bed, reset="1")
    assert (can_log_in(bed, first), can_log_in(bed, generated(bed))) == (False, True)
    she_changes_it(bed)
    resync(bed)
    apply(bed, reset="2")
    assert (can_log_in(bed, generated(bed)), state(bed)) == (True, "Initial")
    assert logouts(bed) == (2 if bed.lldap.is_before_0_6_4 else 0)


def test_removing_or_reverting_reset_annotation_does_not_reset_the_password(bed):
    apply(bed, reset="0")
    apply(bed, reset="1")
    she_changes_it(bed)
    for value in (None, "1", "0"):
        apply(bed, reset=value)
    remove_record(bed)
    restart_without_status(bed)
    assert can_log_in(bed, HERS)


def test_reset_with_initial_only_sets_password_from_secret_once(bed):
    settled_user(bed, policy="InitialOnly")
    she_changes_it(bed)
    apply(bed, policy="InitialOnly", reset="1")
    assert (can_log_in(bed, FIRST), logouts(bed)) == (True, int(bed.lldap.is_before_0_6_4))
    she_changes_it(bed)
    resync(bed)
    assert can_log_in(bed, HERS)


@pytest.mark.parametrize("spec", [{"policy": "Ignore"}, {"policy": "Generate"}, {"disabled": True}])
def test_inapplicable_password_reset_warns_once_and_is_not_applied_later(spec):
    bed = Bed()
    apply(bed, **spec)
    apply(bed, reset="1", **spec)
    apply(bed, reset="1")
    assert bed.events.reasons().count("ResetIgnored") == 1
    assert "PasswordReset" not in bed.events.reasons()


def test_password_reset_is_previewed_in_dry_run_and_refused_for_protected_account():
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
def test_password_chosen_by_person_survives_operator_crash_at_any_request(dates):
    """Alice changes her password while the operator is down, if her first password works."""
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
            # If lldap reports no password dates, the operator notices the change only at a resync.
            resync(bed, dates == "no dates")
            assert (can_log_in(bed, HERS), bed.exists("Secret", "pw")) == (True, False), number
        elif not bed.exists("Secret", "pw"):
            # Without password dates, the operator cannot know whether a password was set before
            # the crash, so it warns instead of setting a password.
            assert (dates, "PasswordNotSet" in bed.events.reasons()) == ("no dates", True), number
        else:
            assert can_log_in(bed, generated(bed)), number
        if not crashed:
            break
    assert changes >= 2
