"""Handing over: the holder goes and another object of the same target takes its place."""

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
    """alice is held by `first`, which is older; `second` waits for her. devs likewise."""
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
def test_in_the_same_namespace_the_account_stays_whatever_the_holder_says(policy, by_hand):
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
    origin = "adopted" if by_hand else "created"
    second = uid(bed, "LldapUser", "second")
    assert directory.owner_attr("alice") == owner_attr(second, "second", origin=origin)
    group = uid(bed, "LldapGroup", "second")
    assert directory.group_owner_attr("devs") == owner_attr(group, "second", origin=origin)
    for kind in ("LldapUser", "LldapGroup"):
        assert bed.ready(kind, "second") == ("True", "Verified")
        assert bed.get(kind, "second")["status"]["origin"].lower() == origin
    # The account gets its new owner, and a password record that names the new object.
    assert sorted(bed.mutations()) == ["updateGroup", "updateUser", "updateUser"]
    assert bed.events.reasons().count("HandedOver") == 4  # on both objects of both kinds


def test_an_unnamed_object_in_dry_run_is_no_heir():
    bed = Bed()
    holder_and_heir(bed)
    bed.annotate("LldapUser", "second", DRY_RUN_ANNOTATION)
    bed.settle()
    bed.delete("LldapUser", "first")
    bed.settle()
    assert not bed.exists("LldapUser", "first")
    assert not Directory(bed).has_user("alice")


@pytest.mark.parametrize("then", ["resumed", "deleted"])
@pytest.mark.parametrize(
    ("annotation", "named"),
    [(PAUSED_ANNOTATION, False), (PAUSED_ANNOTATION, True), (DRY_RUN_ANNOTATION, True)],
)
def test_a_deletion_waits_for_a_suspended_heir_and_names_it(annotation, named, then):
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


def test_an_heir_that_only_the_informer_still_knows_gets_nothing():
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
    for reflector in users.reflectors:  # the first event that comes through is the holder's
        reflector._target.upsert(held)  # an order of events that no server promises
    for registration in users.registrations:
        registration.step()
    bed.operator.pool.try_step()
    bed.settle()
    assert not bed.exists("LldapUser", "first")
    assert not directory.has_user("alice")


def test_an_unclear_answer_about_the_heir_is_waited_for():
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


def test_a_holder_that_goes_to_another_instance_hands_over_too():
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


def test_what_the_heir_does_not_declare_is_cleared(bed):
    bed.user("first", username="alice", displayName="Al")
    bed.settle()
    bed.user("second", username="alice", email="first@example.org")
    bed.settle()
    bed.delete("LldapUser", "first")
    bed.settle()
    assert bed.ready("LldapUser", "second") == ("True", "Verified")
    assert account(bed) == {"user_id": "alice", "mail": "first@example.org"}


def test_a_pass_that_does_not_know_yet_that_it_is_over_reports_nothing():
    """Others write to an object that goes, too: the garbage collector with --cascade=foreground."""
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
        bed.settle()
        assert bed.ready(kind, "second") == ("True", "Verified")
    assert "HandedOver" in bed.events.reasons()
    assert "LeftAlone" not in bed.events.reasons()
