"""Changes of the policy: only Manage replaces a password, and it proves first."""

import pytest

from controller.api import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION
from tests.support.accounts import (
    FIRST,
    SECOND,
    can_log_in,
    proofs,
    registrations,
    resync,
    settled_user,
    status,
    with_password,
)
from tests.support.bed import Bed
from tests.support.directory import Directory

HERS = "a password of her own"
RECORD = {"passwordHash", "passwordSecret", "passwordModifiedDate"}
OTHERS = [
    (a, b) for a in ("Manage", "InitialOnly", "Ignore") for b in ("InitialOnly", "Ignore") if a != b
]


@pytest.fixture(params=[False, True], ids=["fractions", "whole seconds"])
def bed(request):
    return Bed(whole_seconds=request.param)


def record(bed):
    return RECORD & status(bed).keys()


@pytest.mark.parametrize(("before", "now"), OTHERS)
def test_to_initial_only_or_ignore_registers_and_proves_nothing(bed, before, now):
    settled_user(bed, policy=before)
    bed.lldap.set_password("alice", FIRST.decode())
    with_password(bed, policy=now)
    bed.run(3)
    bed.secret("pw", SECOND)
    resync(bed)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert can_log_in(bed, FIRST)
    assert record(bed) == (set() if now == "Ignore" else {"passwordModifiedDate"})
    assert registrations(bed) == proofs(bed) == 0


@pytest.mark.parametrize(("hers", "registered"), [(HERS, 1), (FIRST.decode(), 0)])
@pytest.mark.parametrize("before", ["InitialOnly", "Ignore"])
def test_to_manage_proves_first_and_registers_only_what_differs(bed, before, hers, registered):
    settled_user(bed, policy=before)
    bed.lldap.set_password("alice", hers)
    with_password(bed, policy="Manage")
    bed.run(3)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert can_log_in(bed, FIRST)
    assert registrations(bed) == registered
    assert proofs(bed) >= 1 + registered
    assert record(bed) == RECORD


@pytest.mark.parametrize("annotation", [PAUSED_ANNOTATION, DRY_RUN_ANNOTATION])
def test_an_account_that_was_ignored_and_has_no_password_gets_the_first_one(bed, annotation):
    settled_user(bed, policy="Ignore")
    assert "It has no password yet" in bed.message("LldapUser", "alice")
    with_password(bed, policy="Ignore", annotations={annotation: "true"})
    bed.settle()
    with_password(bed, policy="InitialOnly", annotations={annotation: "true"})
    bed.settle()
    assert registrations(bed) == 0
    with_password(bed, policy="InitialOnly", annotations={})
    bed.run(3)
    assert can_log_in(bed)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


def test_a_first_password_that_manage_could_not_set_is_set_by_initial_only(bed):
    with_password(bed, policy="Manage")
    bed.run(3)
    assert bed.ready("LldapUser", "alice") == ("False", "SecretNotFound")
    with_password(bed, policy="InitialOnly")
    bed.secret("pw", FIRST)
    bed.run(3)
    assert can_log_in(bed)


def test_an_account_that_is_made_anew_for_initial_only_has_nothing_of_manage_left(bed):
    settled_user(bed, policy="Manage")
    Directory(bed).delete_user("alice")
    with_password(bed, policy="InitialOnly")
    resync(bed)
    assert can_log_in(bed)
