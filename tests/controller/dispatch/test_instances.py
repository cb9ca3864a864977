"""Tests that several instances, clusters or operators do not take over each other's entries."""

import pytest

from controller.api import INSTANCE_LABEL, UNTOUCHED
from controller.configuration.values import Adoption
from sandbox.lldap.faults import refuse
from tests.support.bed import Bed
from tests.support.beds import SecondOperatorBed, another_lldap, run, settle
from tests.support.directory import Directory, owner_attr


def labelled(instance):
    return {"labels": {INSTANCE_LABEL: instance}}


def uid(bed, kind, name, namespace="team-a"):
    return str(bed.get(kind, name, namespace)["metadata"]["uid"])


def on_one_clock():
    """Return two test clusters that share a clock. Each cluster has its own lldap."""
    one, other = Bed(), Bed(seed=2)
    other.clock = one.clock
    return one, other


# --- two instances in one cluster ------------------------------------------------------------


def test_two_instances_sharing_lldap_never_modify_each_others_entries():
    """Sharing an lldap is a misconfiguration, but the first instance still keeps its entries."""
    bed = Bed(adoption=Adoption.ALWAYS)
    other = SecondOperatorBed(bed, "other", instance="other", adoption=Adoption.ALWAYS)
    directory = Directory(bed)
    bed.user("alice", "team-a")
    bed.group("devs", "team-a")
    settle(bed, other)
    before = directory.dump()
    bed.user("alice", "team-b", email="b@example.org", **labelled("other"))
    bed.apply("LldapGroup", "devs", {"displayName": "devs"}, "team-b", **labelled("other"))
    run(700, bed, other)
    for kind, name in (("LldapUser", "alice"), ("LldapGroup", "devs")):
        assert bed.ready(kind, name, "team-b") == ("False", "Conflict")
        assert bed.ready(kind, name, "team-a") == ("True", "Verified")
        bed.delete(kind, name, "team-b")
    settle(bed, other)
    assert directory.dump() == before
    assert other.mutations() == []


def test_instance_ignores_objects_labelled_for_other_instances():
    bed = Bed()
    second = another_lldap()
    other = SecondOperatorBed(bed, "other", lldap=second, instance="other")
    bed.user("alice", "team-a")
    bed.user("bob", "team-a", **labelled("other"))
    bed.user("carol", "team-a", **labelled("third"))
    settle(bed, other)
    assert Directory(bed).has_user("alice")
    assert not Directory(bed).has_user("bob")
    assert Directory(other).has_user("bob")
    assert not Directory(other).has_user("alice")
    assert bed.get("LldapUser", "carol")["status"] == UNTOUCHED
    assert not any("bob" in path or "carol" in path for _, path in bed.api_writes())
    assert not any("alice" in path or "carol" in path for _, path in other.api_writes())


# --- two clusters on one lldap -----------------------------------------------------------------


@pytest.mark.parametrize("adoption", Adoption)
def test_second_cluster_sharing_lldap_cannot_adopt_or_delete_entries_of_first(adoption):
    one, apart = on_one_clock()
    two = SecondOperatorBed(one, "two", api=apart, cluster="cluster-2", adoption=adoption)
    directory = Directory(one)
    one.user("alice")
    one.group("devs")
    one.membership("alice", "devs")
    settle(one)
    before = directory.dump()
    two.user("alice", email="two@example.org")
    two.group("devs")
    two.user("bob")
    two.membership("bob", "devs")
    run(700, one, two)
    assert two.ready("LldapUser", "alice") == ("False", "Conflict")
    assert two.ready("LldapGroup", "devs") == ("False", "Conflict")
    assert two.ready("LldapUser", "bob") == ("True", "Verified")
    assert two.ready("LldapMembership", "bob-devs")[0] == "False"
    for kind, name in (
        ("LldapUser", "alice"),
        ("LldapGroup", "devs"),
        ("LldapMembership", "bob-devs"),
    ):
        two.delete(kind, name)
    run(60, one, two)
    after = directory.dump()
    assert {name: after[name] for name in before} == before
    assert one.ready("LldapUser", "alice") == ("True", "Verified")


# --- two operators of one instance on different lldaps ---------------------------------------


def test_operator_stops_writing_when_operator_of_another_lldap_takes_over_object():
    bed = Bed()
    bed.user("alice")
    settle(bed)
    second = another_lldap()
    other = SecondOperatorBed(bed, "other", lldap=second)
    settle(bed, other)
    assert Directory(other).has_user("alice")
    bed.clear_logs()
    other.clear_logs()
    bed.user("alice", displayName="Alice")
    run(1500, bed, other, step=20)
    # The second operator overwrote the status of the first, so the first operator stops writing.
    assert bed.mutations() == []
    assert [path for _, path in bed.api_writes() if "alice" in path] == []
    assert "Conflict" in bed.events.reasons()
    assert Directory(other).user("alice").columns["display_name"] == "Alice"
    bed.delete("LldapUser", "alice")
    run(60, bed, other)
    assert not bed.exists("LldapUser", "alice")
    assert Directory(bed).has_user("alice")


def test_restarted_operator_takes_object_back_from_operator_of_another_lldap():
    bed = Bed()
    bed.user("alice")
    settle(bed)
    other = SecondOperatorBed(bed, "other", lldap=another_lldap())
    settle(bed, other)
    # Restart the first operator. The second operator does not run from here on.
    bed.start()
    settle(bed)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    status = bed.get("LldapUser", "alice")["status"]
    assert status["uuid"] == Directory(bed).uuid("alice")


def test_stale_status_server_in_informer_cache_causes_no_conflict():
    """The object is reconciled again while the informer cache has the old `status.server`."""
    bed = Bed()
    bed.user("alice")
    bed.settle()
    bed.forge("LldapUser", "alice", {"server": "before"})
    bed.start()
    old = bed.get("LldapUser", "alice")
    bed.settle()
    stale = {
        **old,
        "metadata": {**old["metadata"], "labels": {"x": "y"}},
    }
    for reflector in bed.operator.informers["LldapUser"].reflectors:
        # Simulate a watch that lags behind the operator's own status write.
        reflector._target.upsert(stale)
    for registration in bed.operator.informers["LldapUser"].registrations:
        registration.step()
    bed.operator.pool.try_step()
    assert "Conflict" not in bed.events.reasons()
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


def test_deleting_objects_keeps_same_named_entries_in_reinstalled_lldap():
    """The ids in the status come from the old lldap, and may match unrelated new entries."""
    bed = Bed()
    bed.user("alice")
    bed.group("devs")
    bed.membership("alice", "devs")
    bed.settle()
    bed.lldap.reinstall()
    directory = Directory(bed)
    directory.make_user("alice")
    directory.make_group("devs", "alice")
    before = directory.dump()
    bed.start(settings={"adoption": Adoption.NEVER})
    for kind, name in (
        ("LldapMembership", "alice-devs"),
        ("LldapUser", "alice"),
        ("LldapGroup", "devs"),
    ):
        bed.delete(kind, name)
    bed.run(60)
    after = directory.dump()
    assert not bed.exists("LldapUser", "alice")
    assert {name: after[name] for name in before} == before


# --- label changes -----------------------------------------------------------------------------


@pytest.mark.parametrize("running", [True, False])
def test_changing_instance_label_keeps_old_entries_and_removes_owner_attribute(running):
    bed = Bed()
    other = SecondOperatorBed(bed, "other", lldap=another_lldap(), instance="other")
    bed.user("alice", deletionPolicy="Delete")
    bed.group("devs", deletionPolicy="Delete")
    bed.membership("alice", "devs")
    settle(bed, other)
    uuid = Directory(bed).uuid("alice")
    relabel(bed)
    if running:
        settle(bed, other)
    else:
        run(150, other)
        for kind, name in OBJECTS:
            assert bed.ready(kind, name) == ("False", "HeldByOtherInstance")
        assert "HeldByOtherInstance" in other.events.reasons()
        assert "kubectl lldap release" in bed.message("LldapUser", "alice")
        assert not Directory(other).has_user("alice")
        bed.start()
    run(60, bed, other)
    directory = Directory(bed)
    assert directory.uuid("alice") == uuid
    assert directory.owner_attr("alice") is None
    assert directory.group_owner_attr("devs") is None
    assert directory.members("devs") == {"alice"}
    for kind, name in OBJECTS:
        assert bed.ready(kind, name) == ("True", "Verified")
        assert bed.get(kind, name)["status"]["instance"] == "other"
    assert "Released" in bed.events.reasons()
    assert Directory(other).members("devs") == {"alice"}


OBJECTS = (("LldapUser", "alice"), ("LldapGroup", "devs"), ("LldapMembership", "alice-devs"))


def relabel(bed, instance="other"):
    for kind, name in OBJECTS:
        bed.merge(kind, name, {"metadata": {"labels": {INSTANCE_LABEL: instance}}})


def test_adding_and_removing_default_instance_label_changes_nothing_in_lldap():
    bed = Bed()
    bed.user("alice")
    bed.group("devs")
    bed.membership("alice", "devs")
    bed.settle()
    before = Directory(bed).dump()
    for label in ("default", None):
        relabel(bed, label)
        bed.settle()
        for kind, name in OBJECTS:
            assert bed.ready(kind, name) == ("True", "Verified")
    assert Directory(bed).dump() == before
    assert "Released" not in bed.events.reasons()


def test_changing_instance_label_releases_object_even_when_lldap_is_down():
    bed = Bed()
    bed.user("alice")
    bed.group("devs")
    bed.membership("alice", "devs")
    bed.settle()
    bed.lldap.hooks[:] = [refuse]
    relabel(bed)
    bed.settle()
    assert bed.get("LldapUser", "alice")["status"] == UNTOUCHED
    assert Directory(bed).owner_attr("alice") is not None
    bed.lldap.hooks.clear()
    # Move the objects back. The owner attribute still names this instance.
    relabel(bed, "default")
    bed.run(60)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert bed.get("LldapUser", "alice")["status"]["origin"] == "Created"


def test_instance_in_owner_attribute_reconciles_user_despite_other_instance_in_status():
    bed = Bed()
    bed.user("alice")
    bed.settle()
    bed.forge("LldapUser", "alice", {"instance": "other"})
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert bed.get("LldapUser", "alice")["status"]["instance"] == "default"


def test_user_is_not_ready_when_owner_attribute_and_status_name_other_instance():
    bed = Bed()
    bed.user("alice", **labelled("other"))
    alice = uid(bed, "LldapUser", "alice")
    Directory(bed).make_user("alice", owner_attr=owner_attr(alice, "alice", instance="other"))
    bed.forge("LldapUser", "alice", {"instance": "other"})
    bed.user("alice")
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("False", "HeldByOtherInstance")
