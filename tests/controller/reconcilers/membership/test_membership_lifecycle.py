"""The life of an LldapMembership."""

import pytest

from tests.support.directory import Directory
from tests.support.lifecycle import (
    POLICIES,
    VIRTUAL,
    alice_in_devs,
    becomes,
    delete,
    goes,
    refusal,
)

WAITS = ("False", "DependencyNotReady")


@pytest.fixture
def bed(installed_bed):
    return installed_bed


def test_it_waits_for_both_ends_and_then_holds(bed):
    bed.membership("alice", "devs")
    becomes(bed, "LldapMembership", "alice-devs", WAITS)
    bed.user("alice")
    becomes(bed, "LldapUser", "alice")
    becomes(bed, "LldapMembership", "alice-devs", WAITS)
    bed.group("devs")
    becomes(bed, "LldapMembership", "alice-devs")
    assert Directory(bed).members("devs") == {"alice"}


def test_it_says_how_lldap_calls_the_group_whose_object_it_names(bed):
    bed.user("alice")
    bed.apply("LldapGroup", "dev-team", {"displayName": "Dev Team"})
    bed.membership("alice", "dev-team")
    becomes(bed, "LldapMembership", "alice-dev-team", WAITS)
    said = 'LldapGroup dev-team has the displayName "Dev Team": write that in a new LldapMem'
    bed.until(lambda: said in bed.message("LldapMembership", "alice-dev-team"))


def test_its_ends_cannot_be_changed(bed):
    alice_in_devs(bed)
    for field in ("userName", "groupName"):
        change = {"spec": {field: "other"}}
        assert refusal(bed, "LldapMembership", "alice-devs", change) == f"spec.{field}"


def test_its_deletion_does_to_the_member_what_the_policy_says(bed):
    bed.group("devs")
    for name, spec in POLICIES.items():
        bed.user(name)
        bed.membership(name, "devs", **spec)
        becomes(bed, "LldapMembership", f"{name}-devs")
        delete(bed, "LldapMembership", f"{name}-devs")
    assert Directory(bed).members("devs") == {"retained"}


def test_all_three_can_go_in_any_order(bed):
    objects = {"LldapUser": "alice", "LldapGroup": "devs", "LldapMembership": "alice-devs"}
    for first in objects:
        directory = alice_in_devs(bed)
        for kind in sorted(objects, key=lambda kind, first=first: kind != first):
            bed.delete(kind, objects[kind])
        for kind, name in objects.items():
            goes(bed, kind, name)
        bed.until(lambda d=directory: not d.has_user("alice") and not d.has_group("devs"))


def test_of_two_of_one_pair_the_second_takes_over_in_place(bed):
    directory = alice_in_devs(bed)
    bed.membership("alice", "devs", name="second")
    becomes(bed, "LldapMembership", "second", ("False", "Conflict"))
    bed.clear_logs()
    delete(bed, "LldapMembership", "alice-devs")
    becomes(bed, "LldapMembership", "second")
    assert directory.members("devs") == {"alice"}
    assert "removeUserFromGroup" not in bed.operations()


def test_a_member_of_a_virtual_group_becomes_an_administrator_where_that_is_allowed(bed):
    for namespace in ("team-a", VIRTUAL):
        bed.user(f"user-of-{namespace}", namespace)
        bed.membership(f"user-of-{namespace}", "lldap_admin", namespace, name="rights")
    becomes(bed, "LldapMembership", "rights", namespace=VIRTUAL)
    becomes(bed, "LldapUser", "user-of-team-a")
    bed.settle()
    assert Directory(bed).members("lldap_admin") == {"admin", f"user-of-{VIRTUAL}"}
