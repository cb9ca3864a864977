"""An account that was taken over joins no group while its former holder's password works."""

import pytest

from tests.support.accounts import FIRST, can_log_in, remove_record, with_password
from tests.support.directory import Directory

FORMER = b"alice's own password"


def groups(bed):
    directory = Directory(bed)
    return {name for name in ("named", "written", "outer") if "alice" in directory.members(name)}


@pytest.fixture
def asked(bed):
    """Each source asks for one group. The account is in `inner` from before."""
    Directory(bed).make_user("alice")
    for name in ("named", "written", "inner"):
        bed.group(name)
    bed.settle()
    Directory(bed).add("alice", "inner")
    bed.start()
    with_password(bed, groups=["named"])
    bed.settle()
    bed.group("outer", includeGroups=["inner"])
    bed.membership("alice", "written")
    bed.run(3)
    return bed


def test_every_source_waits_for_the_new_password_and_is_woken_by_it(asked):
    assert asked.ready("LldapUser", "alice") == ("False", "SecretNotFound")
    assert (groups(asked), Directory(asked).members("inner")) == (set(), {"alice"})
    asked.secret("pw", FIRST)
    asked.settle()
    assert (groups(asked), can_log_in(asked, FORMER)) == ({"named", "written", "outer"}, False)


def test_a_refused_address_holds_up_the_groups_but_not_the_new_password(asked):
    Directory(asked).make_user("bob")
    asked.secret("pw", FIRST)
    with_password(asked, groups=["named"], email="bob@by-hand.example")
    asked.settle()
    assert asked.ready("LldapUser", "alice") == ("False", "EmailConflict")
    assert (can_log_in(asked, FIRST), can_log_in(asked, FORMER)) == (True, False)
    assert groups(asked) == set()
    asked.lldap.set_password("alice", FORMER.decode())  # as by "Forgot password"
    with_password(asked, groups=["named"], email="alice@example.org")
    asked.settle()
    assert (groups(asked), can_log_in(asked, FORMER)) == ({"named", "written", "outer"}, False)


def test_removing_the_record_does_not_end_the_wait(bed):
    bed.group("named")
    bed.user("alice", deletionPolicy="Retain")
    bed.settle()
    bed.delete("LldapUser", "alice")
    bed.settle()
    remove_record(bed)
    with_password(bed, groups=["named"])
    bed.run(3)
    assert Directory(bed).members("named") == set()


def test_a_new_account_has_no_former_holder_and_does_not_wait(bed):
    bed.group("named")
    with_password(bed, groups=["named"])
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("False", "SecretNotFound")
    assert Directory(bed).members("named") == {"alice"}


@pytest.mark.parametrize("annotation", ["paused", "dry-run"])
def test_suspending_the_user_does_not_let_an_including_group_add_the_account(asked, annotation):
    """The former holder's password still works, so the account has to go on waiting."""
    asked.annotate("LldapUser", "alice", annotation)
    asked.annotate("LldapGroup", "outer", "reconcile-at", "now")
    asked.settle()
    assert (groups(asked), can_log_in(asked, FORMER)) == (set(), True)
    asked.secret("pw", FIRST)
    asked.merge("LldapUser", "alice", {"metadata": {"annotations": None}})
    asked.settle()
    assert (groups(asked), can_log_in(asked, FORMER)) == ({"named", "written", "outer"}, False)
