"""Passwords on an lldap before 0.6.3, which does not tell when one was changed."""

import pytest

from tests.support.accounts import (
    SECOND,
    can_log_in,
    proofs,
    registrations,
    restart_without_status,
    resync,
    settled_user,
    without_dates,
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
    restart_without_status(bed)
    assert can_log_in(bed, HERS.encode())
    assert bed.events.reasons() == ["PasswordOdd"]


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
