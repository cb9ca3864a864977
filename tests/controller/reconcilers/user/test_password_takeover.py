"""Tests that an adopted account joins no group while its previous owner's password works."""

import pytest

from controller.configuration.values import Adoption
from tests.support.accounts import FIRST, can_log_in, remove_record, with_password
from tests.support.directory import Directory

FORMER = b"alice's own password"


def groups(bed):
    directory = Directory(bed)
    return {name for name in ("named", "written", "outer") if "alice" in directory.members(name)}


@pytest.fixture
def asked(bed):
    """Adopt an account whose password Secret is missing, and request three groups for it.

    spec.groups requests `named`, and an explicit LldapMembership requests `written`. The group
    `outer` includes `inner`, of which the account is already a member.
    """
    Directory(bed).make_user("alice")
    for name in ("named", "written", "inner"):
        bed.group(name)
    bed.settle()
    Directory(bed).add("alice", "inner")
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    with_password(bed, groups=["named"])
    bed.settle()
    bed.group("outer", includeGroups=["inner"])
    bed.membership("alice", "written")
    bed.run(3)
    return bed


def test_adopted_account_joins_new_groups_only_after_its_password_is_replaced(asked):
    assert asked.ready("LldapUser", "alice") == ("False", "SecretNotFound")
    assert (groups(asked), Directory(asked).members("inner")) == (set(), {"alice"})
    asked.secret("pw", FIRST)
    asked.settle()
    assert (groups(asked), can_log_in(asked, FORMER)) == ({"named", "written", "outer"}, False)


def test_email_conflict_delays_groups_of_adopted_account_but_not_its_new_password(asked):
    Directory(asked).make_user("bob")
    asked.secret("pw", FIRST)
    with_password(asked, groups=["named"], email="bob@by-hand.example")
    asked.settle()
    assert asked.ready("LldapUser", "alice") == ("False", "EmailConflict")
    assert (can_log_in(asked, FIRST), can_log_in(asked, FORMER)) == (True, False)
    assert groups(asked) == set()
    # The previous owner still has the account's e-mail address, and uses "Forgot password".
    asked.lldap.set_password("alice", FORMER.decode())
    with_password(asked, groups=["named"], email="alice@example.org")
    asked.settle()
    assert (groups(asked), can_log_in(asked, FORMER)) == ({"named", "written", "outer"}, False)


def test_adopted_account_without_password_record_joins_no_group_before_new_password(bed):
    bed.group("named")
    bed.user("alice", deletionPolicy="Retain")
    bed.settle()
    bed.delete("LldapUser", "alice")
    bed.settle()
    remove_record(bed)
    with_password(bed, groups=["named"])
    bed.run(3)
    assert Directory(bed).members("named") == set()


def test_new_account_joins_groups_before_its_password_is_set(bed):
    bed.group("named")
    with_password(bed, groups=["named"])
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("False", "SecretNotFound")
    assert Directory(bed).members("named") == {"alice"}


@pytest.mark.parametrize("annotation", ["paused", "dry-run"])
def test_include_groups_waits_for_new_password_while_user_is_paused_or_in_dry_run(
    asked, annotation
):
    """The previous owner's password still works, so the account must not join `outer` yet."""
    asked.annotate("LldapUser", "alice", annotation)
    asked.annotate("LldapGroup", "outer", "reconcile-at", "now")
    asked.settle()
    assert (groups(asked), can_log_in(asked, FORMER)) == (set(), True)
    asked.secret("pw", FIRST)
    asked.merge("LldapUser", "alice", {"metadata": {"annotations": None}})
    asked.settle()
    assert (groups(asked), can_log_in(asked, FORMER)) == ({"named", "written", "outer"}, False)
