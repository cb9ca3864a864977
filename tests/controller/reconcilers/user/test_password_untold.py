"""Passwords on an lldap before 0.6.3, which does not tell when one was changed."""

import pytest

from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import answer, on
from tests.support.accounts import (
    FIRST,
    REGISTER_FINISH,
    SECOND,
    can_log_in,
    delete_secret,
    password_date,
    proofs,
    registrations,
    remove_record,
    restart_without_status,
    resync,
    settled_user,
    status,
    with_password,
    without_dates,
    write_status,
)
from tests.support.bed import Bed

HERS = "a password of her own"


@pytest.fixture
def bed():
    bed = Bed()
    bed.lldap.hooks.append(without_dates)
    bed.start()
    return bed


def test_initial_only_sets_the_password_of_a_new_account_once(bed):
    settled_user(bed, policy="InitialOnly")
    assert can_log_in(bed)
    bed.lldap.set_password("alice", HERS)
    bed.secret("pw", SECOND)
    resync(bed)
    bed.start()
    resync(bed)
    assert can_log_in(bed, HERS.encode())
    assert registrations(bed) == proofs(bed) == 0


def test_initial_only_without_a_record_leaves_the_password_and_says_so(bed):
    settled_user(bed, policy="InitialOnly")
    bed.lldap.set_password("alice", HERS)
    remove_record(bed)
    restart_without_status(bed)
    assert can_log_in(bed, HERS.encode())
    assert bed.events.reasons() == ["PasswordNotSet"]


def test_a_lost_status_brings_no_warning_about_a_password_that_was_set(bed):
    settled_user(bed, policy="InitialOnly")
    restart_without_status(bed)
    assert (bed.events.reasons(), registrations(bed)) == ([], 0)


@pytest.mark.parametrize("policy", ["InitialOnly", "GenerateOnce"])
def test_after_ignore_no_first_password_is_set_and_a_warning_says_why(bed, policy):
    settled_user(bed, policy="Ignore")
    if policy == "GenerateOnce":
        delete_secret(bed)
    bed.lldap.set_password("alice", HERS)
    with_password(bed, policy=policy)
    resync(bed)
    assert can_log_in(bed, HERS.encode())
    assert bed.events.reasons() == ["PasswordNotSet"]
    assert "lldap reset-password alice" in bed.message("LldapUser", "alice")


def test_a_transfer_whose_first_reconcile_fails_keeps_the_persons_password(bed):
    settled_user(bed, policy="InitialOnly")
    bed.lldap.set_password("alice", HERS)
    bed.user("bob")
    with_password(bed, policy="InitialOnly", object="new", email="bob@example.org")
    bed.run(3)
    bed.delete("LldapUser", "alice")
    bed.run(3)
    assert bed.ready("LldapUser", "new") == ("False", "EmailConflict")
    bed.merge("LldapUser", "new", {"spec": {"email": "alice@example.org"}})
    bed.run(3)
    assert bed.ready("LldapUser", "new") == ("True", "Verified")
    assert can_log_in(bed, HERS.encode())


def test_a_first_password_that_lldap_refuses_once_is_sent_again(bed):
    bed.lldap.hooks.append(on(REGISTER_FINISH, answer(Response.of_text(400, ""))))
    bed.secret("pw", FIRST)
    with_password(bed, policy="InitialOnly")
    resync(bed)
    assert (can_log_in(bed), registrations(bed)) == (True, 2)


def test_manage_repairs_a_changed_password_at_the_resync(bed):
    settled_user(bed)
    bed.lldap.set_password("alice", HERS)
    resync(bed)
    assert can_log_in(bed)
    assert registrations(bed) == 1
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


def test_manage_proves_a_password_once_in_a_resync_and_not_at_the_start(bed):
    settled_user(bed)
    bed.start()
    bed.run(10)
    assert proofs(bed) == 0
    resync(bed)
    for _ in range(3):
        bed.operator.compare_all()
        bed.settle()
    assert proofs(bed) == 1
    assert registrations(bed) == 0


def test_a_disabled_account_stays_ready_while_each_resync_replaces_its_password(bed):
    bed.user("alice", disabled=True)
    bed.run(2)
    bed.lldap.set_password("alice", HERS)
    bed.clear_logs()
    resync(bed)
    assert not can_log_in(bed, HERS.encode())
    assert (bed.ready("LldapUser", "alice"), bed.api_writes()) == (("True", "Disabled"), [])


def test_a_first_password_that_an_earlier_release_set_in_a_rollback_counts_as_set(bed):
    with_password(bed, policy="InitialOnly")
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("False", "SecretNotFound")
    bed.lldap.set_password("alice", HERS)
    write_status(bed, {**status(bed), "passwordModifiedDate": password_date(bed)})
    bed.secret("pw", FIRST)
    bed.start()
    bed.run(3)
    assert (can_log_in(bed, HERS.encode()), registrations(bed)) == (True, 0)
