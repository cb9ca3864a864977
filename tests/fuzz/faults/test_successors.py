"""Tests deletions that become due before the watch has delivered the successor object."""

import pytest

from controller.api import DRY_RUN_ANNOTATION, INSTANCE_LABEL, PAUSED_ANNOTATION
from controller.api.names import SUCCESSOR_ANNOTATION
from tests.fuzz.faults.bed import FaultBed
from tests.fuzz.faults.plan import Fault
from tests.fuzz.faults.workloads.common import GROUP, USER

DELAY = 120.0
LAG = 400.0
SPEC = {"username": "alice", "email": "alice@example.com", "passwordPolicy": "Ignore"}


def _pruned_then_applied(namespace="team-a", successor="", bin_seconds=None, **metadata):
    """Delete the LldapUser alice, then apply a second LldapUser whose watch event is delayed."""
    bed = FaultBed(deletion_delay_seconds=DELAY, recycle_bin_seconds=bin_seconds)
    bed.apply(USER, "alice", SPEC)
    if successor:
        bed.annotate(USER, "alice", "successor", successor)
    bed.work(10)
    bed.delete(USER, "alice")
    bed.work(10)
    bed.injector.arm([Fault(f"event lldapusers ADDED {namespace}/second#1", "hold", LAG)])
    bed.apply(USER, "second", SPEC, namespace, **metadata)
    bed.work(10)
    assert not bed.injector.left
    return bed


@pytest.mark.parametrize(
    ("namespace", "successor"), [("team-a", ""), ("team-a", "gone"), ("team-b", "team-b/second")]
)
def test_account_is_handed_over_when_successor_watch_event_is_late(namespace, successor):
    bed = _pruned_then_applied(namespace, successor)
    uuid = bed.directory.uuid("alice")
    bed.work(2 * LAG)
    assert bed.directory.uuid("alice") == uuid
    assert f"{namespace}/second" in bed.directory.owner_attr("alice")


@pytest.mark.parametrize(
    "other",
    [
        {"namespace": "team-b"},
        {"namespace": "team-b", "successor": "team-b/third"},
        {"namespace": "team-b", "successor": "team-b/lldapusers/second"},
        {"annotations": {DRY_RUN_ANNOTATION: "true"}},
        {"labels": {INSTANCE_LABEL: "other"}},
    ],
)
def test_account_is_deleted_after_delay_when_new_user_is_not_eligible_successor(other):
    bed = _pruned_then_applied(bin_seconds=0, **other)
    bed.work(DELAY)
    assert not bed.directory.has_user("alice")


def _moved_unseen(kind, spec, successor="team-b/second", new_spec=None, **metadata):
    """Delete an object that names a successor, and drop the ADDED event of team-b/second.

    There is no deletion delay. With one watch per namespace, a real operator can also see the
    deletion before it sees the successor.
    """
    bed = FaultBed()
    bed.apply(kind, "first", spec)
    bed.annotate(kind, "first", "successor", successor)
    bed.work(10)
    bed.injector.arm([Fault(f"event {kind.lower()}s ADDED team-b/second#1", "drop")])
    bed.apply(kind, "second", new_spec or spec, "team-b", **metadata)
    bed.delete(kind, "first")
    bed.work(10)
    assert not bed.injector.left
    return bed


def test_group_is_kept_for_named_successor_when_watch_event_is_dropped():
    bed = _moved_unseen(GROUP, {"displayName": "staff"})
    assert "is kept for LldapGroup team-b/second" in bed.message(GROUP, "first")
    bed.work(2 * LAG)
    assert not bed.exists(GROUP, "first")
    assert bed.get(GROUP, "second", "team-b")["status"]["origin"] == "Created"


@pytest.mark.parametrize(
    "other",
    [
        {"successor": "team-b/third"},
        {"successor": "team-b/.."},
        {"successor": "team-b/100%"},
        {"new_spec": SPEC | {"username": "bob"}},
        {"labels": {INSTANCE_LABEL: "other"}},
    ],
)
def test_account_is_deleted_when_named_successor_is_missing_or_ineligible(other):
    assert not _moved_unseen(USER, SPEC, **other).directory.has_user("alice")


@pytest.mark.parametrize("annotation", [DRY_RUN_ANNOTATION, PAUSED_ANNOTATION])
def test_account_is_kept_when_named_successor_is_paused_or_in_dry_run(annotation):
    bed = _moved_unseen(USER, SPEC, annotations={annotation: "true"})
    bed.work(2 * LAG)
    assert bed.directory.has_user("alice")
    assert "team-b/second" in bed.message(USER, "first")


def test_user_deletions_due_at_same_time_share_single_list_request():
    bed = FaultBed(deletion_delay_seconds=DELAY, recycle_bin_seconds=0)
    names = [f"user{number}" for number in range(10)]
    for name in names:
        bed.user(name)
    bed.work(10)
    for name in names:
        bed.delete(USER, name)
    bed.injector.arm([])
    bed.work(DELAY + 30)
    assert not any(map(bed.directory.has_user, names))
    calls = [point.label for point in bed.injector.points.passed]
    assert calls.count("api LIST team-a/lldapusers") == 1


def test_account_is_kept_when_successor_is_on_later_page_of_list(monkeypatch):
    monkeypatch.setattr("controller.harness.client.PAGE_SIZE", 1)
    bed = _pruned_then_applied()
    bed.work(DELAY + 30)
    assert bed.directory.has_user("alice")


@pytest.mark.parametrize("keeps_origin", [False, True])
def test_harness_lets_a_copy_inherit_a_retained_account_only_as_adopted(monkeypatch, keeps_origin):
    """The named successor does not exist, so the object in the same namespace is next in line."""
    if keeps_origin:
        monkeypatch.setattr("controller.reconcilers.entry.owners.says_retain", lambda _: False)
    bed = FaultBed()
    bed.apply(USER, "alice", SPEC | {"deletionPolicy": "Retain"})
    bed.annotate(USER, "alice", "successor", "team-b/alice")
    bed.work(10)
    bed.apply(USER, "copy", SPEC)
    bed.delete(USER, "alice")
    bed.work(10)
    assert "team-a/copy" in bed.directory.owner_attr("alice")
    violations = list(map(str, bed.safety.violations))
    assert ["a right to delete" in each for each in violations] == [True] * keeps_origin


def test_harness_lets_a_manifest_take_back_the_account_that_it_kept_for_a_successor():
    bed = FaultBed()
    named = {"annotations": {SUCCESSOR_ANNOTATION: "team-a/heir"}}
    bed.apply(USER, "alice", SPEC | {"deletionPolicy": "Retain"}, **named)
    bed.work(10)
    bed.delete(USER, "alice")
    bed.work(10)
    bed.apply(USER, "alice", SPEC, **named)
    bed.work(10)
    assert "team-a/alice" in bed.directory.owner_attr("alice")
    assert not bed.safety.violations
