"""Tests passwords on lldap before 0.6.3, which does not report when a password was changed."""

import pytest

from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import answer, on
from tests.support.accounts import (
    FIRST,
    REGISTER_FINISH,
    SECOND,
    can_log_in,
    delete_secret,
    imitate_0_6_2,
    password_date,
    proofs,
    registrations,
    remove_record,
    restart_without_status,
    resync,
    settled_user,
    status,
    with_password,
    write_status,
)
from tests.support.bed import Bed

HERS = "a password of her own"


@pytest.fixture
def bed():
    bed = Bed()
    imitate_0_6_2(bed.lldap)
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


def test_initial_only_keeps_password_and_warns_when_password_record_is_lost(bed):
    settled_user(bed, policy="InitialOnly")
    bed.lldap.set_password("alice", HERS)
    remove_record(bed)
    restart_without_status(bed)
    assert can_log_in(bed, HERS.encode())
    assert bed.events.reasons() == ["PasswordNotSet"]


def test_lost_status_causes_no_warning_when_first_password_was_already_set(bed):
    settled_user(bed, policy="InitialOnly")
    restart_without_status(bed)
    assert (bed.events.reasons(), registrations(bed)) == ([], 0)


@pytest.mark.parametrize("policy", ["InitialOnly", "GenerateOnce"])
def test_switching_from_ignore_warns_instead_of_setting_a_first_password(bed, policy):
    settled_user(bed, policy="Ignore")
    if policy == "GenerateOnce":
        delete_secret(bed)
    bed.lldap.set_password("alice", HERS)
    with_password(bed, policy=policy)
    resync(bed)
    assert can_log_in(bed, HERS.encode())
    assert bed.events.reasons() == ["PasswordNotSet"]
    assert "/reset-password-at=" in bed.message("LldapUser", "alice")


def test_account_hand_over_keeps_password_when_first_reconcile_fails(bed):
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


def test_first_password_is_sent_again_after_lldap_refuses_it_once(bed):
    bed.lldap.hooks.append(on(REGISTER_FINISH, answer(Response.of_text(400, ""))))
    bed.secret("pw", FIRST)
    with_password(bed, policy="InitialOnly")
    resync(bed)
    assert (can_log_in(bed), registrations(bed)) == (True, 2)


def test_manage_policy_restores_changed_password_at_next_resync(bed):
    settled_user(bed)
    bed.lldap.set_password("alice", HERS)
    resync(bed)
    assert can_log_in(bed)
    assert registrations(bed) == 1
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


def test_manage_policy_verifies_password_once_per_resync_and_not_at_startup(bed):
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


def test_disabled_user_stays_ready_while_resync_replaces_its_password(bed):
    bed.user("alice", disabled=True)
    bed.run(2)
    bed.lldap.set_password("alice", HERS)
    bed.clear_logs()
    resync(bed)
    assert not can_log_in(bed, HERS.encode())
    assert (bed.ready("LldapUser", "alice"), bed.api_writes()) == (("True", "Disabled"), [])


def test_first_password_set_by_older_release_during_rollback_is_not_set_again(bed):
    with_password(bed, policy="InitialOnly")
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("False", "SecretNotFound")
    bed.lldap.set_password("alice", HERS)
    write_status(bed, {**status(bed), "passwordModifiedDate": password_date(bed)})
    bed.secret("pw", FIRST)
    bed.start()
    bed.run(3)
    assert (can_log_in(bed, HERS.encode()), registrations(bed)) == (True, 0)
