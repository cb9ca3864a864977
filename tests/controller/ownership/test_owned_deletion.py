"""Tests when deleting an object deletes its lldap entry, and that the deletion completes."""

import pytest

from controller.api import LLDAP_USER, PAUSED_ANNOTATION
from controller.configuration.values import Adoption
from sandbox.lldap.faults import lose_answer, lose_request, on, refuse
from tests.support.bed import Bed
from tests.support.directory import Directory, invitation, owner_attr


def left(bed, kind, reason):
    return bed.metrics.registry.get_sample_value(
        "lldap_operator_left_in_lldap_total", {"kind": kind, "reason": reason}
    )


# --- deletionPolicy -------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("by_hand", "policy", "gone"),
    [
        (False, None, True),
        (False, "Delete", True),
        (False, "Retain", False),
        (True, None, False),
        (True, "Delete", True),
        (True, "Retain", False),
    ],
)
def test_created_entry_is_deleted_and_adopted_entry_retained_unless_policy_overrides(
    bed, directory, by_hand, policy, gone
):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    if by_hand:
        directory.make_user("alice")
        directory.make_group("devs")
    spec = {"deletionPolicy": policy} if policy else {}
    bed.user("alice", **spec)
    bed.group("devs", **spec)
    bed.settle()
    bed.delete("LldapUser", "alice")
    bed.delete("LldapGroup", "devs")
    bed.settle_deletions()
    assert directory.has_user("alice") is not gone
    assert directory.has_group("devs") is not gone
    assert directory.owner_attr("alice") is None
    assert directory.group_owner_attr("devs") is None
    assert [each[1:3] for each in bed.events.seen].count(
        ("Normal", "Deleted" if gone else "Retained")
    ) == 2


@pytest.mark.parametrize("origin", ["Created", "Adopted"])
def test_default_deletion_policy_follows_owner_attribute_not_forged_status(bed, directory, origin):
    directory.make_user("alice", owner_attr=invitation("alice"))
    bed.user("alice")
    bed.user("bob")
    bed.settle()
    for name in ("alice", "bob"):
        bed.forge("LldapUser", name, {"origin": origin})
        bed.delete("LldapUser", name)
    bed.settle_deletions()
    assert directory.has_user("alice")
    assert not directory.has_user("bob")


@pytest.mark.parametrize("origin", ["Created", "Adopted"])
def test_forged_origin_does_not_delete_adopted_account_without_owner_attribute(
    bed, directory, origin
):
    """The owner attribute is removed, and status.origin is forged before the deletion."""
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    directory.make_user("alice")
    bed.user("alice")
    bed.settle()
    annotations = {PAUSED_ANNOTATION: "true"}
    bed.user("alice", annotations=annotations)
    bed.settle()
    directory.set_owner_attr("alice", None)
    bed.forge("LldapUser", "alice", {"origin": origin})
    bed.delete("LldapUser", "alice")
    bed.user("alice", annotations={PAUSED_ANNOTATION: "false"})
    bed.settle()
    assert not bed.exists("LldapUser", "alice")
    assert directory.has_user("alice")


def test_deleting_user_keeps_account_that_was_recreated_by_hand(bed, directory):
    bed.user("alice")
    bed.settle()
    directory.delete_user("alice")
    directory.make_user("alice")
    before = directory.dump()
    bed.delete("LldapUser", "alice")
    bed.settle_deletions()
    assert not bed.exists("LldapUser", "alice")
    assert directory.dump() == before
    assert left(bed, "LldapUser", "NotAdopted") == 1


# --- Entries that the operator may not delete -----------------------------------------------------


def test_deleting_user_that_never_owned_account_keeps_it_and_emits_left_alone_event():
    bed = Bed(adoption=Adoption.NEVER)
    directory = Directory(bed)
    directory.make_user("ceo")
    directory.make_user("far", owner_attr=owner_attr("uid-9", "far", cluster="cluster-2"))
    for name in ("ceo", "far"):
        bed.user(name, deletionPolicy="Delete")
    bed.settle()
    before = directory.dump()
    for name in ("ceo", "far"):
        bed.delete("LldapUser", name)
    bed.settle()
    assert directory.dump() == before
    assert left(bed, "LldapUser", "NotAdopted") == 1
    assert left(bed, "LldapUser", "Conflict") == 1
    notes = [note for _, kind, reason, note in bed.events.seen if reason == "LeftAlone"]
    assert min(notes).startswith("user ceo stays in lldap")
    assert "cluster-2" in max(notes)


def test_deleting_user_leaves_admin_account_and_its_owner_attribute_unchanged(bed, directory):
    bed.user("alice", deletionPolicy="Retain")
    bed.user("bob")
    bed.settle()
    for name in ("alice", "bob"):
        directory.add(name, "lldap_admin")
    before = directory.dump()
    for name in ("alice", "bob"):
        bed.delete("LldapUser", name)
    bed.settle_deletions()
    assert not bed.exists("LldapUser", "alice")
    assert bed.ready("LldapUser", "bob") == ("False", "ProtectedAccount")
    assert directory.dump() == before
    assert left(bed, "LldapUser", "ProtectedAccount") == 1


@pytest.mark.parametrize(("policy", "warnings"), [("Delete", 1), ("Retain", None)])
def test_operator_account_survives_deletion_and_counts_as_left_unless_policy_is_retain(
    bed, directory, policy, warnings
):
    bed.user("admin", deletionPolicy=policy)
    bed.settle()
    bed.delete("LldapUser", "admin")
    bed.settle()
    assert not bed.exists("LldapUser", "admin")
    assert directory.has_user("admin")
    assert left(bed, "LldapUser", "ProtectedAccount") == warnings


# --- lldap is down -------------------------------------------------------------------------------


def down(bed):
    bed.lldap.hooks[:] = [refuse]


def test_deletion_with_retain_policy_completes_while_lldap_is_down(bed, directory):
    names = [f"user{number}" for number in range(20)]
    for name in names:
        bed.user(name, deletionPolicy="Retain")
    bed.settle()
    down(bed)
    bed.clear_logs()
    for name in names:
        bed.delete("LldapUser", name)
    bed.settle_deletions()
    assert not any(bed.exists("LldapUser", name) for name in names)
    asked = [entry for entry in bed.lldap.log if b'"userId":"user' in entry.call.data]
    # After the first failed call, the circuit breaker for lldap blocks the remaining calls.
    assert len(asked) == 1
    assert all(directory.owner_attr(name) is not None for name in names)


def test_deletion_with_retain_policy_completes_when_lldap_is_down_since_startup(bed, directory):
    bed.user("alice", deletionPolicy="Retain")
    directory.make_user("bob", owner_attr=invitation("bob"))
    bed.user("bob")
    bed.settle()
    down(bed)
    bed.start()
    for name in ("alice", "bob"):
        bed.delete("LldapUser", name)
    bed.settle_deletions()
    assert not bed.exists("LldapUser", "alice")
    assert not bed.exists("LldapUser", "bob")
    assert directory.has_user("alice")
    assert directory.has_user("bob")


# --- Missing finalizers and lost responses --------------------------------------------------------


def test_deleting_objects_without_finalizers_changes_nothing_in_lldap(bed, directory):
    bed.user("alice")
    bed.group("devs")
    bed.membership("alice", "devs")
    bed.settle()
    bed.clear_logs()
    for kind, name in (
        ("LldapMembership", "alice-devs"),
        ("LldapUser", "alice"),
        ("LldapGroup", "devs"),
    ):
        bed.merge(kind, name, {"metadata": {"finalizers": None}})
        bed.delete(kind, name)
        # The object can still exist only if the operator has added its finalizer again.
        if bed.exists(kind, name):
            pytest.fail("the object has a finalizer again")
    bed.run(700)
    assert bed.mutations() == []
    assert directory.members("devs") == {"alice"}
    assert bed.operator.cache.get(LLDAP_USER, "team-a", "alice") is None


@pytest.mark.parametrize("fault", [lose_request, lose_answer])
def test_user_deletion_completes_after_delete_request_or_response_is_lost(bed, directory, fault):
    bed.user("alice")
    bed.settle()
    bed.lldap.hooks.append(on("deleteUser", fault))
    bed.delete("LldapUser", "alice")
    bed.run(60)
    assert not bed.exists("LldapUser", "alice")
    assert not directory.has_user("alice")
