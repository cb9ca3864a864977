"""Tests the hand-over of an account or group from its owner to another object that names it."""

import pytest

from controller.api import DRY_RUN_ANNOTATION, INSTANCE_LABEL, LLDAP_USER, PAUSED_ANNOTATION
from controller.configuration.values import Adoption
from informers import ConnectionFailed
from tests.support.accounts import account
from tests.support.bed import Bed
from tests.support.directory import Directory, owner_attr

SECRET = {"name": "pw", "key": "password"}


def uid(bed, kind, name, namespace="team-a"):
    return str(bed.get(kind, name, namespace)["metadata"]["uid"])


def spec(username, policy=""):
    return {
        "username": username,
        "email": f"{username}@example.org",
        "passwordPolicy": "Manage",
        "passwordSecretRef": SECRET,
        **({"deletionPolicy": policy} if policy else {}),
    }


def holder_and_heir(bed, policy="", heir_namespace="team-a"):
    """Create two LldapUsers for the account alice and two LldapGroups for the group devs.

    The older objects, named `first`, own the lldap entries. The objects named `second` report
    Conflict.
    """
    for namespace in {"team-a", heir_namespace}:
        bed.secret("pw", b"first-password", namespace)
    bed.apply("LldapUser", "first", spec("alice", policy))
    bed.apply("LldapGroup", "first", {"displayName": "devs", **_policy(policy)})
    bed.membership("alice", "devs", deletionPolicy="Retain")
    bed.settle()
    bed.clock.advance(5)
    bed.apply("LldapUser", "second", spec("alice"), heir_namespace)
    bed.apply("LldapGroup", "second", {"displayName": "devs"}, heir_namespace)
    bed.settle()
    for kind in ("LldapUser", "LldapGroup"):
        assert bed.ready(kind, "first") == ("True", "Verified")
        assert bed.ready(kind, "second", heir_namespace) == ("False", "Conflict")


def _policy(policy):
    return {"deletionPolicy": policy} if policy else {}


@pytest.mark.parametrize("by_hand", [False, True])
@pytest.mark.parametrize("policy", ["", "Delete", "Retain"])
def test_deleting_owner_hands_entry_to_successor_in_same_namespace_under_any_policy(
    policy, by_hand
):
    bed = Bed(adoption=Adoption.ALWAYS)
    directory = Directory(bed)
    if by_hand:
        directory.make_user("alice")
        directory.make_group("devs")
    holder_and_heir(bed, policy)
    uuids = directory.uuid("alice"), directory.group_uuid("devs")
    bed.clear_logs()
    bed.delete("LldapUser", "first")
    bed.delete("LldapGroup", "first")
    bed.settle()
    assert not bed.exists("LldapUser", "first")
    assert not bed.exists("LldapGroup", "first")
    assert (directory.uuid("alice"), directory.group_uuid("devs")) == uuids
    assert directory.members("devs") == {"alice"}
    assert bed.login("alice", "first-password") == 200
    origin = "adopted" if by_hand or policy == "Retain" else "created"
    second = uid(bed, "LldapUser", "second")
    assert directory.owner_attr("alice") == owner_attr(second, "second", origin=origin)
    group = uid(bed, "LldapGroup", "second")
    assert directory.group_owner_attr("devs") == owner_attr(group, "second", origin=origin)
    for kind in ("LldapUser", "LldapGroup"):
        assert bed.ready(kind, "second") == ("True", "Verified")
        assert bed.get(kind, "second")["status"]["origin"].lower() == origin
    # The account gets its new owner, and a password record that names the new object.
    assert sorted(bed.mutations()) == ["updateGroup", "updateUser", "updateUser"]
    # The old and the new owner each get an event, for the account and for the group.
    assert bed.events.reasons().count("HandedOver") == 4


def test_deleting_owner_deletes_account_when_unnamed_successor_is_in_dry_run():
    bed = Bed()
    holder_and_heir(bed)
    bed.annotate("LldapUser", "second", DRY_RUN_ANNOTATION)
    bed.settle()
    bed.delete("LldapUser", "first")
    bed.settle_deletions()
    assert not bed.exists("LldapUser", "first")
    assert not Directory(bed).has_user("alice")


@pytest.mark.parametrize("then", ["resumed", "deleted"])
@pytest.mark.parametrize(
    ("annotation", "named"),
    [(PAUSED_ANNOTATION, False), (PAUSED_ANNOTATION, True), (DRY_RUN_ANNOTATION, True)],
)
def test_deletion_waits_for_paused_or_dry_run_successor_and_names_it_in_message(
    annotation, named, then
):
    bed, kinds = Bed(), ("LldapUser", "LldapGroup")
    directory = Directory(bed)
    holder_and_heir(bed)
    before = directory.dump()
    for kind in kinds:
        bed.annotate(kind, "second", annotation)
        if named:
            bed.annotate(kind, "first", "successor", "second")
        bed.delete(kind, "first")
    bed.run(700, step=350)
    assert directory.dump() == before
    for kind in kinds:
        assert bed.ready(kind, "first") == ("False", "Deleting")
        assert f"kept for {kind} team-a/second" in bed.message(kind, "first")
        if then == "deleted":
            bed.delete(kind, "second")
        else:
            bed.annotate(kind, "second", annotation, None)
    bed.settle()
    assert not any(bed.exists(kind, "first") for kind in kinds)
    assert directory.has_user("alice") == directory.has_group("devs") == (then == "resumed")
    assert "Deleted" not in bed.events.reasons() or then == "deleted"


def test_account_is_deleted_when_successor_exists_only_in_stale_informer_cache():
    bed = Bed()
    directory = Directory(bed)
    holder_and_heir(bed)
    bed.merge("LldapUser", "second", {"metadata": {"finalizers": None}})
    bed.delete("LldapUser", "second")
    bed.delete("LldapUser", "first")
    users = bed.operator.informers["LldapUser"]
    stale = bed.operator.cache.get(LLDAP_USER, "team-a", "first")
    assert stale is not None
    held = {**bed.get("LldapUser", "first")}
    # Deliver the owner's deletion before the successor's, so that the informer cache still contains
    # the deleted successor.
    for reflector in users.reflectors:
        reflector._target.upsert(held)
    for registration in users.registrations:
        registration.step()
    bed.operator.pool.try_step()
    bed.settle_deletions()
    assert not bed.exists("LldapUser", "first")
    assert not directory.has_user("alice")


def test_deletion_waits_while_api_server_request_for_successor_fails():
    bed = Bed()
    directory = Directory(bed)
    holder_and_heir(bed)
    before = directory.user("alice")

    def lost(call):
        if call.method == "GET" and call.path.endswith("/second"):
            raise ConnectionFailed("no answer", sent=True)

    bed.api_transport.before = lost
    bed.delete("LldapUser", "first")
    bed.settle()
    assert bed.exists("LldapUser", "first")
    assert directory.user("alice") == before
    bed.api_transport.before = lambda _call: None
    bed.run(60)
    assert not bed.exists("LldapUser", "first")
    assert bed.ready("LldapUser", "second") == ("True", "Verified")


def test_account_is_handed_to_successor_when_owner_moves_to_another_instance():
    bed = Bed()
    directory = Directory(bed)
    holder_and_heir(bed)
    uuid = directory.uuid("alice")
    bed.apply(
        "LldapUser",
        "first",
        spec("alice"),
        labels={INSTANCE_LABEL: "other"},
    )
    bed.settle()
    assert bed.ready("LldapUser", "second") == ("True", "Verified")
    assert directory.uuid("alice") == uuid


def test_handover_clears_display_name_that_successor_spec_does_not_set(bed):
    bed.user("first", username="alice", displayName="Al")
    bed.settle()
    bed.user("second", username="alice", email="first@example.org")
    bed.settle()
    bed.delete("LldapUser", "first")
    bed.settle()
    assert bed.ready("LldapUser", "second") == ("True", "Verified")
    assert account(bed) == {"user_id": "alice", "mail": "first@example.org"}


def test_extra_reconcile_of_deleted_owner_emits_no_left_alone_event_after_handover():
    """A write by another client can enqueue an object while its deletion is being reconciled.

    The garbage collector makes such a write for `kubectl delete --cascade=foreground`.
    """
    bed = Bed()
    holder_and_heir(bed)

    for kind in ("LldapUser", "LldapGroup"):
        passes = iter([kind])
        finalizers = [*bed.get(kind, "first")["metadata"]["finalizers"], "example.org/other"]
        bed.merge(kind, "first", {"metadata": {"finalizers": finalizers}})

        def again(call, passes=passes):
            if call.method == "PATCH" and call.path.endswith("/first"):
                for kind in passes:
                    bed.operator.queues.add(kind, "team-a/first", 0)

        bed.api_transport.before = again
        bed.delete(kind, "first")
        bed.settle_deletions()
        assert bed.ready(kind, "second") == ("True", "Verified")
    assert "HandedOver" in bed.events.reasons()
    assert "LeftAlone" not in bed.events.reasons()
