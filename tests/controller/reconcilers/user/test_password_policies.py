"""Tests what happens to an account's password when spec.passwordPolicy changes."""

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
def test_switching_to_initial_only_or_ignore_neither_sets_nor_verifies_password(bed, before, now):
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
def test_switching_to_manage_sets_password_only_if_it_differs_from_secret(
    bed, before, hers, registered
):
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
def test_switching_from_ignore_to_initial_only_sets_password_if_account_has_none(bed, annotation):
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


def test_initial_only_sets_first_password_that_manage_could_not_set(bed):
    with_password(bed, policy="Manage")
    bed.run(3)
    assert bed.ready("LldapUser", "alice") == ("False", "SecretNotFound")
    with_password(bed, policy="InitialOnly")
    bed.secret("pw", FIRST)
    bed.run(3)
    assert can_log_in(bed)


def test_recreated_account_gets_password_after_switch_from_manage_to_initial_only(bed):
    bed.configure(recreate_deleted_accounts=True)
    settled_user(bed, policy="Manage")
    Directory(bed).delete_user("alice")
    with_password(bed, policy="InitialOnly")
    resync(bed)
    assert can_log_in(bed)
