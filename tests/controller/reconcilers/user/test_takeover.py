"""Tests the Warning for an adoption that replaces a password or an e-mail address."""

import re

import pytest

from controller.configuration.values import Adoption
from tests.support.backups import rebuild_cluster
from tests.support.directory import Directory, invitation
from tests.support.oneadmin import USER
from tests.support.setups import bed_for, with_both_setups

pytestmark = with_both_setups

SAME_ADDRESS = {"email": "sam@by-hand.example"}
MANAGE = {"passwordPolicy": "Manage", "passwordSecretRef": {"name": "sam"}}


@pytest.fixture
def bed(setup):
    bed = bed_for(setup)
    Directory(bed).make_user("sam")
    bed.run(2)
    return bed


def invite(bed, name, namespace=""):
    """Invite the object to its account, if the bed's operator adopts nothing otherwise."""
    if bed.operator.settings.adoption is Adoption.NEVER:
        Directory(bed).set_owner_attr(name, invitation(name, namespace or bed.home))
        bed.start()


def replaced(bed):
    """Let the operator work, and return what its Warnings since the last call call replaced."""
    bed.run(60, step=10)
    notes = [note for _, *why, note in bed.events.seen if why == ["Warning", "Adopted"]]
    bed.events.seen.clear()
    assert not any("by-hand.example" in each for each in notes)
    return re.findall(r"has replaced its (.*?)\.", " ".join(notes))


@pytest.mark.parametrize(
    ("spec", "password", "expected"),
    [
        ({"passwordPolicy": "Generate"}, "", ["password", "e-mail address"]),
        (MANAGE | SAME_ADDRESS, "the team's password", ["password"]),
        (MANAGE, "sam's own password", ["e-mail address"]),
        ({"passwordPolicy": "GenerateOnce"}, "", ["e-mail address"]),
        ({"disabled": True}, "", ["e-mail address and password"]),
        (MANAGE | SAME_ADDRESS, "sam's own password", []),
        ({"passwordPolicy": "GenerateOnce", "email": "Sam@by-hand.example"}, "", []),
    ],
)
def test_adoption_warns_of_exactly_what_it_has_replaced(bed, spec, password, expected):
    invite(bed, "sam", "team-b")
    if password:
        bed.secret("sam", password, "team-b")
    bed.user("sam", "team-b", **spec)
    assert replaced(bed) == expected
    has_password = bed.login("sam", "sam's own password") == 200
    assert has_password == ("password" not in " ".join(expected))
    bed.start()
    assert replaced(bed) == []


def test_warning_comes_when_a_late_secret_or_a_freed_address_allows_the_replacement(bed):
    invite(bed, "sam")
    Directory(bed).make_user("tom")
    bed.user("sam", email="tom@by-hand.example", displayName="Sam", **MANAGE)
    assert replaced(bed) == []
    bed.secret("sam", "the team's password")
    assert replaced(bed) == ["password"]
    Directory(bed).delete_user("tom")
    assert replaced(bed) == ["e-mail address"]


@pytest.mark.parametrize("spec", [MANAGE, {}])
def test_later_edits_of_an_adopted_account_send_no_warning(bed, spec):
    invite(bed, "sam")
    bed.secret("sam", "sam's own password")
    bed.user("sam", **SAME_ADDRESS, **spec)
    assert replaced(bed) == []
    bed.secret("sam", "a rotated password")
    for edit in ({"email": "new@example.org"}, {"disabled": True}, {"disabled": False}):
        bed.merge(USER, "sam", {"spec": edit})
        assert replaced(bed) == []


def test_dry_run_sends_no_warning(bed):
    invite(bed, "sam")
    dry_run = {"lldap-operator.lukidoescode.com/dry-run": "true"}
    bed.user("sam", passwordPolicy="Generate", annotations=dry_run)
    assert replaced(bed) == []


def test_account_that_never_had_a_password_gets_its_first_without_a_warning(bed):
    # Only dates with a fraction of a second show that no password was ever set.
    bed.clock.advance(0.25)
    with bed.lldap.database() as store:
        store.create_user("uma", "uma@example.org", "", {})
    invite(bed, "uma")
    bed.user("uma", passwordPolicy="Generate")
    assert replaced(bed) == []
    assert bed.ready(USER, "uma") == ("True", "Verified")


def test_rebuilt_cluster_and_restore_from_recycle_bin_send_no_warning(bed):
    def declare():
        bed.secret("sam", "sam's own password")
        bed.user("sam", deletionPolicy="Delete", **SAME_ADDRESS, **MANAGE)
        assert replaced(bed) == []
        assert bed.ready(USER, "sam") == ("True", "Verified")

    invite(bed, "sam")
    declare()
    rebuild_cluster(bed)
    declare()
    bed.delete(USER, "sam")
    bed.run(400, step=50)
    declare()


@pytest.mark.parametrize("policy", [MANAGE, {"passwordPolicy": "Generate"}])
def test_other_namespace_that_takes_a_retained_account_is_warned_of_the_password(bed, policy):
    policy = {**policy, "deletionPolicy": "Retain"}
    for namespace in ("team-a", "team-b"):
        bed.secret("sam", f"the password of {namespace}", namespace)
        bed.user("wiki", namespace, **policy)
        assert replaced(bed) == []
    bed.delete(USER, "wiki", "team-a")
    may_take = bed.operator.settings.adoption is not Adoption.NEVER
    assert replaced(bed) == (["password"] if may_take else [])
    assert bed.ready(USER, "wiki", "team-b")[1] == ("Verified" if may_take else "NotAdopted")


@pytest.mark.parametrize("policy", ["Ignore", "GenerateOnce"])
def test_warning_comes_when_a_taken_address_is_corrected_in_the_spec(bed, policy):
    invite(bed, "sam")
    Directory(bed).make_user("tom")
    bed.user("sam", email="tom@by-hand.example", passwordPolicy=policy)
    assert replaced(bed) == []
    bed.clear_logs()
    assert (replaced(bed), bed.api_writes()) == ([], [])
    bed.merge(USER, "sam", {"spec": {"email": "sam@example.org"}})
    assert replaced(bed) == ["e-mail address"]
    for address in ("tom@by-hand.example", "later@example.org"):
        bed.merge(USER, "sam", {"spec": {"email": address}})
        assert replaced(bed) == []
