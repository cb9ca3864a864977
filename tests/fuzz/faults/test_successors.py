"""A deletion that is due while the watch has not brought the successor."""

import pytest

from controller.api import DRY_RUN_ANNOTATION, INSTANCE_LABEL, PAUSED_ANNOTATION
from tests.fuzz.faults.bed import FaultBed
from tests.fuzz.faults.plan import Fault
from tests.fuzz.faults.workloads.common import GROUP, USER

DELAY = 120.0
LAG = 400.0
SPEC = {"username": "alice", "email": "alice@example.com", "passwordPolicy": "Ignore"}


def _pruned_then_applied(namespace="team-a", successor="", **metadata):
    bed = FaultBed(deletion_delay_seconds=DELAY)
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


@pytest.mark.parametrize(("namespace", "successor"), [("team-a", ""), ("team-b", "team-b/second")])
def test_the_account_waits_for_its_successor(namespace, successor):
    bed = _pruned_then_applied(namespace, successor)
    uuid = bed.directory.uuid("alice")
    bed.work(2 * LAG)
    assert bed.directory.uuid("alice") == uuid
    assert f"{namespace}/second" in bed.directory.owner_attr("alice")


@pytest.mark.parametrize(
    "other",
    [
        {"namespace": "team-b"},
        {"successor": "third"},
        {"successor": "team-a/lldapusers/second"},
        {"annotations": {DRY_RUN_ANNOTATION: "true"}},
        {"labels": {INSTANCE_LABEL: "other"}},
    ],
)
def test_an_object_that_may_not_inherit_holds_up_no_deletion(other):
    bed = _pruned_then_applied(**other)
    bed.work(DELAY)
    assert not bed.directory.has_user("alice")


def _moved_unseen(kind, spec, successor="team-b/second", new_spec=None, **metadata):
    """Without a delay. With a watch for each namespace, the deletion can come first."""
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


def test_a_group_waits_for_the_successor_that_it_names():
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
def test_a_named_object_that_cannot_inherit_holds_up_no_deletion(other):
    assert not _moved_unseen(USER, SPEC, **other).directory.has_user("alice")


@pytest.mark.parametrize("annotation", [DRY_RUN_ANNOTATION, PAUSED_ANNOTATION])
def test_the_account_waits_for_a_named_successor_that_is_suspended(annotation):
    bed = _moved_unseen(USER, SPEC, annotations={annotation: "true"})
    bed.work(2 * LAG)
    assert bed.directory.has_user("alice")
    assert "team-b/second" in bed.message(USER, "first")


def test_deletions_that_are_due_together_share_one_list():
    bed = FaultBed(deletion_delay_seconds=DELAY)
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


def test_a_successor_on_a_later_page_is_found(monkeypatch):
    monkeypatch.setattr("controller.harness.client.PAGE_SIZE", 1)
    bed = _pruned_then_applied()
    bed.work(DELAY + 30)
    assert bed.directory.has_user("alice")
