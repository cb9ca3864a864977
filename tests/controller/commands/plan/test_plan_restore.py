"""Tests of `plan` for accounts and groups that would be restored from the recycle bin."""

import pytest

from controller.configuration.values import Adoption
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.manifestfiles import group, membership, user
from tests.support.planning import apply, foreseen, happened, lines, observe, report

GROUPS = [group("family"), group("media", includeGroups=["family"]), group("wiki"), group("vpn")]
PEOPLE = [user("alice", groups=["family"]), user("bob"), membership("alice", "vpn")]
RESTORES = {
    "an account": (
        [("LldapMembership", "alice-vpn"), ("LldapUser", "alice")],
        {("alice", each) for each in ("family", "media", "wiki", "vpn", "unmanaged")},
    ),
    "a group": (
        [("LldapGroup", "family")],
        {(name, each) for name in ("alice", "bob", "carol") for each in ("family", "media")},
    ),
    "both": (
        [("LldapUser", "bob"), ("LldapGroup", "wiki")],
        {("alice", "wiki"), ("bob", "wiki"), ("bob", "family"), ("bob", "media")},
    ),
}


def joins(events):
    return {(name, *rest) for name, verb, *rest in events if verb == "joins"}


@pytest.mark.parametrize("case", RESTORES)
def test_plan_predicts_memberships_restored_from_recycle_bin(case):
    deleted, expected = RESTORES[case]
    bed = Bed(recycle_bin_seconds=3600, deletion_delay_seconds=60)
    apply(bed, [*GROUPS, *PEOPLE])
    by_hand = Directory(bed)
    by_hand.make_user("carol", "family")
    by_hand.make_group("unmanaged", "alice")
    for name, its_group in (("bob", "family"), ("alice", "wiki"), ("bob", "wiki")):
        by_hand.add(name, its_group)
    bed.run(700, step=100)
    for kind, name in deleted:
        bed.delete(kind, name)
    bed.run(700, step=50)

    before, said = observe(bed), report(bed, [*GROUPS, *PEOPLE])
    apply(bed, [*GROUPS, *PEOPLE])
    bed.run(700, step=100)
    assert joins(foreseen(said)) == joins(happened(before, observe(bed))) == expected


def test_plan_of_restore_lists_fields_changed_or_removed_by_new_manifest():
    bed = Bed(deletion_delay_seconds=0, recycle_bin_seconds=3600)
    apply(bed, [user("alice", firstName="Alice", lastName="Old")])
    bed.delete("LldapUser", "alice")
    bed.run(120, step=30)
    assert lines(bed, [user("alice", lastName="New")])[0] == (
        "+ alice restore; firstName: (none); lastName: New; email: alice@example.org"
    )


@pytest.mark.parametrize(
    ("policy", "seconds", "needs_reset"),
    [
        ("InitialOnly", 120, True),
        ("Ignore", 120, True),
        ("Manage", 120, False),
        ("Ignore", 30, False),
    ],
)
def test_plan_says_whether_a_restored_person_needs_a_password_reset(policy, seconds, needs_reset):
    bed = Bed(recycle_bin_seconds=3600, deletion_delay_seconds=60)
    bed.secret("first", "the first password")
    secret = {} if policy == "Ignore" else {"passwordSecretRef": {"name": "first"}}
    files = [user("alice", passwordPolicy=policy, **secret)]
    apply(bed, files)
    bed.lldap.set_password("alice", "the first password")
    bed.delete("LldapUser", "alice")
    bed.run(seconds, step=10)
    assert ("needs a password reset" in lines(bed, files)[0]) == needs_reset
    apply(bed, files)
    assert (bed.login("alice", "the first password") != 200) == needs_reset


def test_plan_says_that_an_enabled_person_needs_a_password_reset():
    bed = Bed()
    apply(bed, [user("alice")])
    bed.lldap.set_password("alice", "her own password")
    apply(bed, [user("alice", disabled=True)])
    bed.run(5)
    assert lines(bed, [user("alice")])[0].startswith("~ alice enable; needs a password reset")


def test_plan_warns_about_restore_only_if_a_membership_is_not_restored():
    bed = Bed(deletion_delay_seconds=0, recycle_bin_seconds=3600)
    apply(bed, [user("alice"), user("bob")])
    Directory(bed).add("alice", "lldap_strict_readonly")
    bed.start(settings={"adoption": Adoption.ALWAYS})
    bed.delete("LldapUser", "")
    bed.run(20)
    bed.start()
    warnings = report(bed, [user("alice"), user("bob")])["warnings"]
    [warning] = [each for each in warnings if "restored" in each]
    assert warning.endswith("not put back into lldap_strict_readonly")
    assert warning.startswith("the operator would report: user alice was restored")
