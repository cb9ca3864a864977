"""What was made in lldap is known to the next pass, though no status could say so yet."""

import pytest

from controller.api import KINDS
from controller.kubernetes.resource import Resource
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

# --- what is remembered, and for how long --------------------------------------------------------


def resource(status=None):
    metadata = {"namespace": "team-a", "name": "alice", "uid": "1"}
    return Resource({"kind": "LldapUser", "metadata": metadata, "status": status or {}})


@pytest.mark.parametrize("fact", FACTS)
def test_it_is_known_until_a_status_says_so_or_its_object_is_gone(fact):
    pending, (made, said) = PendingStatuses(kube=None, server=lambda: None), FACTS[fact]
    pending.made(resource(), made)
    pending.note(resource({"instance": "default"}))  # a status that says something else
    pending.forget("another uid")
    assert pending.get(resource()) == made
    pending.note(resource(said))
    assert pending.get(resource()) is None
    pending.made(resource(), made)
    pending.forget("1")
    assert pending.get(resource()) is None


def test_an_object_that_goes_while_its_status_is_written_is_no_error():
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
def test_of_an_object_that_is_gone_nothing_is_remembered(leave):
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


# --- what it is good for -------------------------------------------------------------------------

REFUSALS = {
    "the object changed meanwhile": status_answer(409, "Conflict"),
    "the connection broke": ConnectionFailed("no route", sent=True),
}


@pytest.fixture(params=REFUSALS)
def bed(request):
    """A bed whose API server takes no status, until `take_statuses`."""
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
    """Objects of which something is remembered."""
    listed = [each for kind in KINDS for each in bed.operator.cache.all(kind)]
    return [each.key for each in listed if bed.operator.pending.get(each)]


def test_an_attribute_of_an_account_goes_when_it_is_dropped(bed):
    bed.user("alice", displayName="Al", attributes=attributes(colour=["red"]))
    bed.settle()
    assert account(bed)["colour"] == ["red"]
    assert status(bed) == {}
    assert kept(bed) == ["team-a/alice"]
    bed.clock.advance(1)
    Directory(bed).set_attribute("alice", "first_name", "A")  # no longer as it was created
    take_statuses(bed)
    bed.user("alice", displayName="Al", attributes=[])
    bed.run(60)
    assert "colour" not in account(bed)
    assert account(bed)["first_name"] == ["A"]  # never the object's
    assert status(bed)["managed"] == ["displayName", "email"]
    assert kept(bed) == []


def test_a_member_leaves_a_group_that_has_another_name_since(bed):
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


def test_a_member_follows_its_groups_name_to_another_group(bed):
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


def test_an_attribute_goes_with_its_schema(bed):
    bed.schema("badge", deletionPolicy="Delete")
    bed.settle()
    take_statuses(bed)
    bed.delete("LldapAttributeSchema", "user-badge")
    bed.run(60)
    assert not bed.exists("LldapAttributeSchema", "user-badge")
    assert "badge" not in bed.lldap.snapshot().users.stored


def test_a_creation_is_known_though_the_pass_ended_without_a_word():
    """The first failures of the API server show nowhere: no status is even tried."""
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
