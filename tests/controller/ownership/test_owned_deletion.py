"""Deleting an object: what goes, what stays, and that no rule keeps the object."""

import pytest

from controller.api import LLDAP_USER, PAUSED_ANNOTATION
from controller.configuration.values import Adoption
from sandbox.lldap.faults import lose_answer, lose_request, on, refuse
from tests.support.bed import Bed
from tests.support.directory import Directory, owner_attr


def left(bed, kind, reason):
    return bed.metrics.registry.get_sample_value(
        "lldap_operator_left_in_lldap_total", {"kind": kind, "reason": reason}
    )


# --- the policy ------------------------------------------------------------------------------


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
def test_what_was_created_goes_and_what_was_adopted_stays_unless_the_spec_says_otherwise(
    bed, directory, by_hand, policy, gone
):
    if by_hand:
        directory.make_user("alice")
        directory.make_group("devs")
    spec = {"deletionPolicy": policy} if policy else {}
    bed.user("alice", **spec)
    bed.group("devs", **spec)
    bed.settle()
    bed.delete("LldapUser", "alice")
    bed.delete("LldapGroup", "devs")
    bed.settle()
    assert directory.has_user("alice") is not gone
    assert directory.has_group("devs") is not gone
    assert directory.owner_attr("alice") is None
    assert directory.group_owner_attr("devs") is None
    assert [each[1:3] for each in bed.events.seen].count(
        ("Normal", "Deleted" if gone else "Retained")
    ) == 2


@pytest.mark.parametrize("origin", ["Created", "Adopted"])
def test_the_policy_comes_from_the_mark_and_not_from_a_forged_status(bed, directory, origin):
    directory.make_user("alice")
    bed.user("alice")
    bed.user("bob")
    bed.settle()
    for name in ("alice", "bob"):
        bed.forge("LldapUser", name, {"origin": origin})
        bed.delete("LldapUser", name)
    bed.settle()
    assert directory.has_user("alice")
    assert not directory.has_user("bob")


@pytest.mark.parametrize("origin", ["Created", "Adopted"])
def test_a_forged_origin_of_an_unmarked_account_breaks_its_seal(bed, directory, origin):
    """A user took the mark off itself, and somebody changed the record of where it came from."""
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


def test_an_account_that_somebody_made_anew_is_not_deleted(bed, directory):
    bed.user("alice")
    bed.settle()
    directory.delete_user("alice")
    directory.make_user("alice")
    before = directory.dump()
    bed.delete("LldapUser", "alice")
    bed.settle()
    assert not bed.exists("LldapUser", "alice")
    assert directory.dump() == before
    assert left(bed, "LldapUser", "NotAdopted") == 1


# --- nothing hangs on a rule -------------------------------------------------------------------


def test_what_was_never_ours_stays_with_a_warning():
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


def test_a_privileged_account_keeps_even_its_mark(bed, directory):
    bed.user("alice", deletionPolicy="Retain")
    bed.user("bob")
    bed.settle()
    for name in ("alice", "bob"):
        directory.add(name, "lldap_admin")
    before = directory.dump()
    for name in ("alice", "bob"):
        bed.delete("LldapUser", name)
    bed.settle()
    assert not bed.exists("LldapUser", "alice")
    assert not bed.exists("LldapUser", "bob")
    assert directory.dump() == before
    assert left(bed, "LldapUser", "ProtectedAccount") == 2


@pytest.mark.parametrize(("policy", "warnings"), [("Delete", 1), ("Retain", None)])
def test_the_operators_own_account_stays_with_a_warning_unless_it_was_to_stay(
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


def test_retain_does_not_wait_for_lldap(bed, directory):
    names = [f"user{number}" for number in range(20)]
    for name in names:
        bed.user(name, deletionPolicy="Retain")
    bed.settle()
    down(bed)
    bed.clear_logs()
    for name in names:
        bed.delete("LldapUser", name)
    bed.settle()
    assert not any(bed.exists("LldapUser", name) for name in names)
    asked = [entry for entry in bed.lldap.log if b'"userId":"user' in entry.call.data]
    assert len(asked) == 1  # the first failure closes the gate for the others
    assert all(directory.owner_attr(name) is not None for name in names)


def test_retain_does_not_wait_for_an_operator_that_never_saw_lldap(bed, directory):
    bed.user("alice", deletionPolicy="Retain")
    directory.make_user("bob")
    bed.user("bob")
    bed.settle()
    down(bed)
    bed.start()
    for name in ("alice", "bob"):
        bed.delete("LldapUser", name)
    bed.settle()
    assert not bed.exists("LldapUser", "alice")
    assert not bed.exists("LldapUser", "bob")
    assert directory.has_user("alice")
    assert directory.has_user("bob")


# --- dry-run and the brake -----------------------------------------------------------------------


def test_a_deleted_event_alone_deletes_nothing(bed, directory):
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
        if bed.exists(kind, name):  # the operator was faster and put it on again
            pytest.fail("the object has a finalizer again")
    bed.run(700)
    assert bed.mutations() == []
    assert directory.members("devs") == {"alice"}
    assert bed.operator.cache.get(LLDAP_USER, "team-a", "alice") is None


@pytest.mark.parametrize("fault", [lose_request, lose_answer])
def test_a_lost_answer_to_a_deletion_is_found_out(bed, directory, fault):
    bed.user("alice")
    bed.settle()
    bed.lldap.hooks.append(on("deleteUser", fault))  # both are hooks
    bed.delete("LldapUser", "alice")
    bed.run(60)
    assert not bed.exists("LldapUser", "alice")
    assert not directory.has_user("alice")
