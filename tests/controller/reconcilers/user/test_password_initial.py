"""InitialOnly: one working registration for an account that we created, never another one."""

import pytest

from lldap.opaque import Version
from sandbox.lldap.faults import on
from tests.support.accounts import (
    FIRST,
    REGISTER_FINISH,
    SECOND,
    Crash,
    can_log_in,
    forget_the_past,
    password_date,
    register_in,
    registrations,
    restart_without_status,
    resync,
    secret_reads,
    settled_user,
    status,
    with_password,
)
from tests.support.bed import Bed
from tests.support.directory import Directory

HERS = "a password of her own"
DATES = pytest.mark.parametrize("whole_seconds", [False, True], ids=["fractions", "whole seconds"])


def initial(bed, **spec):
    settled_user(bed, policy="InitialOnly", **spec)


@DATES
def test_a_new_account_gets_its_password_once(whole_seconds):
    bed = Bed(whole_seconds=whole_seconds)
    bed.secret("pw", FIRST)
    with_password(bed, policy="InitialOnly")
    bed.run(3)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert can_log_in(bed)
    assert registrations(bed) == 1
    assert status(bed)["passwordModifiedDate"] == password_date(bed)
    assert "passwordHash" not in status(bed)


def test_a_person_changes_it_and_nothing_sets_it_again(bed):
    initial(bed)
    bed.lldap.set_password("alice", HERS)
    bed.secret("pw", SECOND)
    resync(bed)
    bed.start()
    resync(bed)
    restart_without_status(bed)
    assert can_log_in(bed, HERS.encode())
    assert registrations(bed) == 0
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert status(bed)["passwordModifiedDate"] == password_date(bed)


def test_an_adopted_account_keeps_its_password(bed):
    Directory(bed).make_user("alice")
    bed.secret("pw", FIRST)
    with_password(bed, policy="InitialOnly")
    bed.run(3)
    assert status(bed)["origin"] == "Adopted"
    assert can_log_in(bed, b"alice's own password")
    assert registrations(bed) == 0
    assert secret_reads(bed) == []
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


# --- without a record ----------------------------------------------------------------------


@DATES
def test_a_lost_status_sets_nothing(whole_seconds):
    bed = Bed(whole_seconds=whole_seconds)
    initial(bed)
    bed.secret("pw", SECOND)
    restart_without_status(bed)
    assert registrations(bed) == 0
    assert can_log_in(bed, FIRST)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert status(bed)["passwordModifiedDate"] == password_date(bed)


@DATES
def test_a_password_set_by_a_person_before_ours_is_left_alone(whole_seconds):
    """The Secret came late, and an administrator was faster."""
    bed = Bed(whole_seconds=whole_seconds)
    with_password(bed, policy="InitialOnly")
    bed.run(3)
    assert bed.ready("LldapUser", "alice") == ("False", "SecretNotFound")
    bed.lldap.set_password("alice", HERS)
    bed.secret("pw", FIRST)
    bed.run(3)
    assert can_log_in(bed, HERS.encode())
    assert registrations(bed) == 0
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


# --- a registration that went wrong --------------------------------------------------------


def upgraded(bed):
    bed.lldap.upgrade()
    bed.run(1)


def test_our_registration_of_the_old_version_is_made_again(bed):
    """The server was upgraded between the two; the process ended before it saw that."""

    def crash(_call, _forward):
        raise Crash

    bed.secret("pw", FIRST)
    bed.lldap.hooks.append(on(REGISTER_FINISH, crash))
    with_password(bed, policy="InitialOnly")
    with pytest.raises(Crash):
        bed.settle()
    bed.lldap.upgrade()
    bed.clock.advance(1)
    register_in(bed, Version.V0_7, "alice", FIRST)
    assert not can_log_in(bed)
    bed.start()
    bed.run(3)
    assert can_log_in(bed)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


def test_somebody_elses_registration_of_the_old_version_is_left_alone(bed):
    with_password(bed, policy="InitialOnly")
    bed.settle()
    upgraded(bed)
    bed.start()
    register_in(bed, Version.V0_7, "alice", HERS.encode())
    bed.secret("pw", FIRST)
    bed.run(3)
    assert registrations(bed) == 0
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


def test_a_password_of_before_the_upgrade_is_left_alone(bed):
    initial(bed)
    upgraded(bed)
    restart_without_status(bed)
    assert registrations(bed) == 0
    assert can_log_in(bed)
    forget_the_past(bed)
    restart_without_status(bed)  # the login has made a new record of it
    assert registrations(bed) == 0
    assert can_log_in(bed)
