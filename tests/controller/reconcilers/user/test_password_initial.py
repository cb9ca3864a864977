"""Tests passwordPolicy InitialOnly, which sets a new account's password once."""

import pytest

from controller.configuration.values import Adoption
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
def test_initial_only_sets_password_of_new_account_once(whole_seconds):
    bed = Bed(whole_seconds=whole_seconds, is_before_0_6_4=whole_seconds)
    bed.secret("pw", FIRST)
    with_password(bed, policy="InitialOnly")
    bed.run(3)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert can_log_in(bed)
    assert registrations(bed) == 1
    assert status(bed)["passwordModifiedDate"] == password_date(bed)
    assert "passwordHash" not in status(bed)


def test_initial_only_keeps_password_that_the_person_changed(bed):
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


def test_initial_only_keeps_password_of_adopted_account(bed):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    Directory(bed).make_user("alice")
    bed.secret("pw", FIRST)
    with_password(bed, policy="InitialOnly")
    bed.run(3)
    assert status(bed)["origin"] == "Adopted"
    assert can_log_in(bed, b"alice's own password")
    assert registrations(bed) == 0
    assert secret_reads(bed) == []
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


# --- A lost status or a late Secret ----------------------------------------------------------


@DATES
def test_initial_only_does_not_set_password_again_after_status_is_lost(whole_seconds):
    bed = Bed(whole_seconds=whole_seconds, is_before_0_6_4=whole_seconds)
    initial(bed)
    bed.secret("pw", SECOND)
    restart_without_status(bed)
    assert registrations(bed) == 0
    assert can_log_in(bed, FIRST)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert status(bed)["passwordModifiedDate"] == password_date(bed)


@DATES
def test_initial_only_keeps_password_set_in_lldap_before_the_secret_existed(whole_seconds):
    """An administrator sets a password in lldap while the LldapUser waits for its Secret."""
    bed = Bed(whole_seconds=whole_seconds, is_before_0_6_4=whole_seconds)
    with_password(bed, policy="InitialOnly")
    bed.run(3)
    assert bed.ready("LldapUser", "alice") == ("False", "SecretNotFound")
    bed.lldap.set_password("alice", HERS)
    bed.secret("pw", FIRST)
    bed.run(3)
    assert can_log_in(bed, HERS.encode())
    assert registrations(bed) == 0
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


# --- Upgrades of OPAQUE, lldap's password protocol -------------------------------------------


def upgraded(bed):
    bed.lldap.upgrade()
    bed.run(1)


def test_initial_only_repeats_interrupted_registration_made_in_old_opaque_version(bed):
    """lldap is upgraded between the two requests of a password registration.

    The stored password does not work, and the operator crashes before it can notice that.
    """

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


def test_initial_only_keeps_password_that_a_person_registered_in_old_opaque_version(bed):
    with_password(bed, policy="InitialOnly")
    bed.settle()
    upgraded(bed)
    bed.start()
    register_in(bed, Version.V0_7, "alice", HERS.encode())
    bed.secret("pw", FIRST)
    bed.run(3)
    assert registrations(bed) == 0
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


def test_initial_only_keeps_password_set_before_opaque_upgrade(bed):
    initial(bed)
    upgraded(bed)
    restart_without_status(bed)
    assert registrations(bed) == 0
    assert can_log_in(bed)
    forget_the_past(bed)
    # The login above made lldap store the password again in the new version of OPAQUE.
    restart_without_status(bed)
    assert registrations(bed) == 0
    assert can_log_in(bed)
