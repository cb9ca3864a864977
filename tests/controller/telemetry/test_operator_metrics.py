"""Tests for the counts behind the metrics: objects by state, and entries whose owner is gone."""

import pytest

from tests.support.bed import Bed


def lose(bed, kind, name):
    """Remove an object's finalizers and delete it, so that the operator cannot clean up lldap."""
    bed.merge(kind, name, {"metadata": {"finalizers": None}})
    bed.delete(kind, name)


def test_count_dead_owners_counts_entries_of_force_deleted_objects():
    bed = Bed()
    bed.user("alice")
    bed.group("team")
    bed.run(5)
    assert bed.operator.ownership.count_dead_owners() == 0
    lose(bed, "LldapUser", "alice")
    lose(bed, "LldapGroup", "team")
    bed.start()
    bed.run(700, step=50)
    assert bed.operator.ownership.count_dead_owners() == 2
    assert "alice" in bed.lldap.snapshot().users.rows
    bed.user("alice")
    bed.run(5)
    assert bed.operator.ownership.count_dead_owners() == 1


def test_count_dead_owners_ignores_entries_deleted_with_retain_policy():
    bed = Bed()
    bed.user("alice", deletionPolicy="Retain")
    bed.group("team", deletionPolicy="Retain")
    bed.run(5)
    bed.delete("LldapUser", "alice")
    bed.delete("LldapGroup", "team")
    bed.settle()
    assert bed.events.reasons().count("Retained") == 2
    assert bed.operator.ownership.count_dead_owners() == 0


@pytest.mark.parametrize(
    ("owner_attr", "expected"),
    [
        ("created cluster-1 default team-a/gone uid-1", 1),
        ("created cluster-1 another team-a/gone uid-1", 0),
        ("created cluster-2 default team-a/gone uid-1", 0),
        ("created cluster-9 default team-a/gone uid-1", 1),
        ("created cluster-1 default elsewhere/gone uid-1", 0),
        ("invite default team-a/gone", 0),
        ("something else", 0),
    ],
)
def test_count_dead_owners_counts_only_entries_of_this_operator_or_dead_clusters(
    owner_attr, expected
):
    bed = Bed(
        namespaces=frozenset({"team-a", "lldap-system"}), dead_clusters=frozenset({"cluster-9"})
    )
    bed.run(1)
    assert bed.operator.ownership.count_dead_owners() == 0
    # Reconciling an object makes sure that the owner attribute exists in lldap's schema.
    bed.group("any")
    bed.run(1)
    with bed.lldap.database() as store:
        store.create_user("bob", "bob@example.org", "Bob", {"kubernetes-owner": [owner_attr]})
    bed.run(700, step=50)
    assert bed.operator.ownership.count_dead_owners() == expected


def test_objects_are_counted_by_kind_status_and_reason():
    bed = Bed()
    bed.user("alice")
    bed.membership("alice", "nowhere")
    bed.apply(
        "LldapUser",
        "foreign",
        {"username": "foreign", "email": "f@example.org", "passwordPolicy": "Ignore"},
        labels={"lldap-operator.lukidoescode.com/lldap-instance": "another"},
    )
    bed.run(5)
    assert bed.operator.states() == {
        ("LldapUser", "True", "Verified"): 1,
        ("LldapMembership", "False", "DependencyNotReady"): 1,
        ("LldapGroup", "True", "BuiltIn"): 3,
    }
