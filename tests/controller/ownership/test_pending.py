"""Tests that the operator remembers its changes in lldap when it could not write the status."""

import pytest

from controller.api import KINDS
from controller.harness import Resource
from controller.ownership.pending import MadeAccount, MadeAttribute, PendingStatuses
from informers import ConnectionFailed
from tests.support.accounts import (
    FIRST,
    account,
    attributes,
    reference,
    status,
    with_password,
)
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.edits import refuse_statuses, relabel, take_statuses
from tests.support.kubebed import status_answer

ACCOUNT = MadeAccount("u1", frozenset({"email"}))
FACTS = {
    "account": (ACCOUNT, {"uuid": "u1", "managed": ["email"]}),
    "attribute": (MadeAttribute("s1"), {"server": "s1"}),
}

# --- How long the operator remembers a change -----------------------------------------------------


def resource(status=None):
    metadata = {"namespace": "team-a", "name": "alice", "uid": "1"}
    return Resource({"kind": "LldapUser", "metadata": metadata, "status": status or {}})


@pytest.mark.parametrize("fact", FACTS)
def test_pending_creation_is_remembered_until_status_records_it_or_object_is_gone(fact):
    pending, (made, said) = PendingStatuses(kube=None, server=lambda: None), FACTS[fact]
    pending.made(resource(), made)
    # This status does not record the creation.
    pending.note(resource({"instance": "default"}))
    pending.forget("another uid")
    assert pending.get(resource()) == made
    pending.note(resource(said))
    assert pending.get(resource()) is None
    pending.made(resource(), made)
    pending.forget("1")
    assert pending.get(resource()) is None


def test_pending_status_tolerates_object_deletion_during_status_write():
    pending = PendingStatuses(kube=None, server=lambda: None)

    class Gone(MadeAccount):
        def is_in_status(self, status):
            pending.forget("1")
            return super().is_in_status(status)

    pending.made(resource(), Gone("u1", frozenset()))
    pending.note(resource({"uuid": "u1", "managed": []}))
    assert pending.get(resource()) is None


@pytest.mark.parametrize(
    "leave",
    [Bed.delete, lambda bed, kind, name: relabel(bed, name, "other", kind)],
    ids=["deleted", "of another instance"],
)
def test_per_object_memory_is_freed_when_object_is_deleted_or_changes_instance(leave):
    bed = Bed()
    made = [
        bed.group("Team", exactMembers=True),
        bed.user("alice", passwordPolicy="Generate", passwordSecretRef=reference()),
    ]
    bed.settle()
    Directory(bed).make_user("bob", "Team")
    bed.run(30, step=30)
    reconcilers = bed.operator.reconcilers
    secrets, strangers = (
        reconcilers.logins.generated._checked,
        reconcilers.group.members.exact._seen,
    )
    assert [secrets, set(strangers)] == [{each["metadata"]["uid"]} for each in reversed(made)]
    leave(bed, "LldapGroup", "team")
    leave(bed, "LldapUser", "alice")
    bed.run(5)
    assert not secrets
    assert not strangers


# --- Reconciling after a failed status write ------------------------------------------------------

REFUSALS = {
    "the object changed meanwhile": status_answer(409, "Conflict"),
    "the connection broke": ConnectionFailed("no route", sent=True),
}


@pytest.fixture(params=REFUSALS)
def bed(request):
    """Return a bed in which status writes fail until the test calls `take_statuses`."""
    bed = Bed()
    bed.schema("colour")
    bed.schema("shade", "Group")
    bed.user("first")
    bed.group("First")
    bed.settle()
    bed.clear_logs()
    refuse_statuses(bed, REFUSALS[request.param])
    return bed


def kept(bed):
    """Return the keys of the objects that have a creation not yet recorded in their status."""
    listed = [each for kind in KINDS for each in bed.operator.cache.all(kind)]
    return [each.key for each in listed if bed.operator.pending.get(each)]


def test_attribute_removed_from_spec_is_cleared_after_failed_status_write(bed):
    bed.user("alice", displayName="Al", attributes=attributes(colour=["red"]))
    bed.settle()
    assert account(bed)["colour"] == ["red"]
    assert status(bed) == {}
    assert kept(bed) == ["team-a/alice"]
    bed.clock.advance(1)
    # Edit the account by hand, so that it differs from the account that the operator created.
    Directory(bed).set_attribute("alice", "first_name", "A")
    take_statuses(bed)
    bed.user("alice", displayName="Al", attributes=[])
    bed.run(60)
    assert "colour" not in account(bed)
    # The LldapUser never managed the first name, so the manual value stays.
    assert account(bed)["first_name"] == ["A"]
    assert status(bed)["managed"] == ["displayName", "email"]
    assert kept(bed) == []


def test_deleting_membership_removes_member_from_renamed_group_after_failed_status_write(bed):
    bed.membership("first", "First", name="member")
    bed.settle()
    assert Directory(bed).members("First") == {"first"}
    take_statuses(bed)
    bed.apply("LldapGroup", "first", {"displayName": "Renamed"})
    bed.settle()
    bed.delete("LldapMembership", "member")
    bed.run(60)
    assert Directory(bed).members("Renamed") == set()
    assert not bed.exists("LldapMembership", "member")


def test_membership_moves_to_new_group_with_its_group_name_after_failed_status_write(bed):
    bed.membership("first", "First", name="member")
    bed.settle()
    take_statuses(bed)
    bed.apply("LldapGroup", "first", {"displayName": "Renamed"})
    bed.settle()
    bed.apply("LldapGroup", "other", {"displayName": "First"})
    bed.run(60)
    assert Directory(bed).members("Renamed") == set()
    assert Directory(bed).members("First") == {"first"}
    bed.clear_logs()
    bed.run(1400, step=70)
    assert bed.mutations() == []
    assert kept(bed) == []


def test_deleting_schema_deletes_attribute_after_failed_status_write(bed):
    bed.schema("badge", deletionPolicy="Delete")
    bed.settle()
    take_statuses(bed)
    bed.delete("LldapAttributeSchema", "user-badge")
    bed.run(60)
    assert not bed.exists("LldapAttributeSchema", "user-badge")
    assert "badge" not in bed.lldap.snapshot().users.stored


def test_attribute_removed_from_spec_is_cleared_if_first_reconcile_wrote_no_status():
    """The first reconcile creates the account and then fails to read the Secret.

    The operator retries the first API server errors silently, so it does not try to write a status.
    """
    bed = Bed()
    bed.schema("colour")
    bed.secret("pw", FIRST)
    bed.settle()
    bed.api_transport.before = lambda call: (
        status_answer(500, "InternalError") if call.path.endswith("/secrets/pw") else None
    )
    with_password(bed, displayName="Al", attributes=attributes(colour=["red"]))
    bed.settle()
    assert account(bed)["colour"] == ["red"]
    bed.clock.advance(1)
    Directory(bed).set_attribute("alice", "first_name", "A")
    take_statuses(bed)
    with_password(bed, displayName="Al", attributes=[])
    bed.run(60)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert "colour" not in account(bed)
