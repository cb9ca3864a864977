"""Tests that LLDAP_RECREATE_DELETED_ACCOUNTS=false keeps a person's deleted account deleted."""

import pytest

from controller.api import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION
from controller.api.names import RECREATE_ANNOTATION
from tests.controller.reconcilers.recyclebin.helpers import USER, VERIFIED
from tests.support.access import groups_of, password_in, warnings
from tests.support.accounts import status
from tests.support.bed import Bed
from tests.support.directory import Directory

DELETED = ("False", "DeletedInLldap")


def deleted_alice(policy="GenerateOnce"):
    bed = Bed(recreate_deleted_accounts=False)
    bed.group("staff")
    bed.user("alice", groups=["staff"], passwordPolicy=policy)
    bed.run(20, step=10)
    Directory(bed).delete_user("alice")
    bed.run(30, step=10)
    return bed


@pytest.mark.parametrize("annotation", [DRY_RUN_ANNOTATION, PAUSED_ANNOTATION])
def test_account_deleted_in_lldap_stays_deleted_after_restart_edit_pause_or_dry_run(annotation):
    bed = deleted_alice()
    assert bed.ready(USER, "alice") == DELETED
    assert "annotate --overwrite lldapuser alice" in bed.message(USER, "alice")
    for value in ("true", None):
        bed.annotate(USER, "alice", annotation, value)
        bed.settle()
        assert "create user" not in bed.message(USER, "alice")
    bed.start(hash_key=b"n" * 32)
    bed.user("alice", displayName="A")
    bed.run(700, step=100)
    assert bed.ready(USER, "alice") == DELETED
    bed.delete(USER, "alice")
    bed.settle()
    assert not bed.exists(USER, "alice")
    assert not Directory(bed).has_user("alice")


@pytest.mark.parametrize(
    "remedy", [{"disabled": True}, {"deletionPolicy": "Delete"}], ids=["disable", "delete"]
)
def test_created_again_warning_says_why_account_returned_and_how_to_remove_person(remedy):
    bed = deleted_alice("Generate")
    password = password_in(bed, "alice-password")
    assert bed.login("alice", password) == 200
    (warning,) = warnings(bed, "CreatedAgain")
    assert "because its passwordPolicy is Generate" in warning
    assert "set disabled: true, or delete the object with deletionPolicy: Delete" in warning
    bed.user("alice", passwordPolicy="Generate", **remedy)
    if "deletionPolicy" in remedy:
        bed.delete(USER, "alice")
    bed.run(20, step=10)
    assert bed.login("alice", password) == 401


def test_recreate_annotation_recreates_deleted_account_only_once():
    bed = deleted_alice()
    bed.annotate(USER, "alice", RECREATE_ANNOTATION, status(bed)["uuid"])
    bed.run(20, step=10)
    assert (bed.ready(USER, "alice"), groups_of(bed, "alice")) == (VERIFIED, {"staff"})
    assert "recreate asked for it" in warnings(bed, "CreatedAgain")[0]
    assert bed.login("alice", password_in(bed, "alice-password")) == 200
    Directory(bed).delete_user("alice")
    bed.run(30, step=10)
    assert bed.ready(USER, "alice") == DELETED


def test_deleted_account_with_generate_policy_is_recreated_automatically():
    bed = deleted_alice("Generate")
    assert bed.login("alice", password_in(bed, "alice-password")) == 200
