"""Tests that a namespace can reclaim retained entries, and that former owners are recorded."""

import pytest

from controller.api.names import FORMER_OWNER_ATTRIBUTE
from controller.configuration.values import Adoption
from tests.support.bed import CLUSTER, Bed
from tests.support.directory import Directory, owner_attr

KINDS = ("LldapUser", "LldapGroup")


def apply_both(bed, namespace="team-a", **spec):
    bed.apply("LldapGroup", "x", {"displayName": "staff", **spec}, namespace)
    bed.user("dana", namespace, object="x", groups=["staff"], **spec)
    bed.settle()


def delete_both(bed):
    for kind in KINDS:
        bed.delete(kind, "x")
    bed.settle()


def taken_from(bed):
    status = bed.get("LldapUser", "dana", "team-b")["status"]
    owner = bed.operator.ownership.owner(user := bed.operator.mirror.user("dana"))
    assert bed.operator.ownership.taken_from(owner, user) == status.get("takenFrom")
    return status.get("takenFrom")


@pytest.mark.parametrize("adoption", [Adoption.IF_UNPRIVILEGED, Adoption.NEVER])
def test_reapplied_objects_reclaim_retained_account_and_group_unchanged(adoption):
    bed = Bed(deletion_delay_seconds=300, adoption=adoption)
    apply_both(bed)
    before = Directory(bed).kept()
    delete_both(bed)
    for kind in KINDS:
        bed.merge(kind, "x", {"spec": {"deletionPolicy": "Retain"}})
    bed.settle()
    # The owner attribute is removed, so that an older release can adopt the account too.
    assert Directory(bed).owner_attr("dana") is None
    apply_both(bed)
    for kind in KINDS:
        assert bed.ready(kind, "x") == ("True", "Verified")
        assert bed.get(kind, "x")["status"]["origin"] == "Created"
    assert Directory(bed).kept() == before
    assert FORMER_OWNER_ATTRIBUTE not in Directory(bed).user("dana").attributes


def test_retained_group_with_members_is_not_adopted_from_another_namespace(bed):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    apply_both(bed, deletionPolicy="Retain")
    delete_both(bed)
    bed.group("staff", "team-b")
    bed.settle()
    assert bed.ready("LldapGroup", "staff", "team-b") == ("False", "NotAdopted")


@pytest.mark.parametrize("how", ["retained", "finalizer removed"])
def test_status_taken_from_names_former_namespace_of_adopted_account(bed, directory, how):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    bed.user("dana", deletionPolicy="Retain")
    bed.settle()
    if how == "finalizer removed":
        bed.merge("LldapUser", "dana", {"metadata": {"finalizers": None}})
    bed.delete("LldapUser", "dana")
    bed.settle()
    bed.user("dana", "team-b")
    bed.settle()
    assert bed.get("LldapUser", "dana", "team-b")["status"]["origin"] == "Adopted"
    assert taken_from(bed) == "team-a"

    # lldap lets a person who is logged in to the account remove this attribute.
    with bed.lldap.database() as store:
        store.state.users.row("dana").attributes.pop(FORMER_OWNER_ATTRIBUTE)
    bed.start()
    bed.settle()
    assert taken_from(bed) == "team-a"

    bed.delete("LldapUser", "dana", "team-b")
    bed.settle()
    bed.user("dana", "team-b")
    bed.settle()
    assert taken_from(bed) == "team-a"

    directory.set_owner_attr("dana", "invite default team-b/dana")
    bed.start()
    bed.settle()
    assert taken_from(bed) is None


def retain_account(bed, former_owner):
    """Leave the account dana without an owner, as if `former_owner` had retained it."""
    Directory(bed).set_owner_attr("dana", None)
    with bed.lldap.database() as store:
        store.state.users.row("dana").attributes[FORMER_OWNER_ATTRIBUTE] = [former_owner]


def take_account(bed, namespace, cluster):
    """Let team-b/dana adopt an account that was retained in the given namespace and cluster."""
    bed.user("dana", deletionPolicy="Retain")
    bed.settle()
    bed.delete("LldapUser", "dana")
    bed.settle()
    retain_account(bed, owner_attr("uid-1st", "dana", namespace, cluster=cluster))
    bed.start()
    bed.user("dana", "team-b")
    bed.settle()
    assert taken_from(bed) == namespace


@pytest.mark.parametrize(
    ("source", "backup_cluster", "is_retained"),
    [
        (("team-a", CLUSTER), CLUSTER, False),
        (("team-a", CLUSTER), CLUSTER, True),
        (("team-a", CLUSTER), "dead", False),
        (("team-b", "other"), CLUSTER, False),
    ],
)
def test_status_taken_from_survives_backup_with_former_owner_in_own_namespace(
    source, backup_cluster, is_retained
):
    bed = Bed(dead_clusters=frozenset({"dead"}), adoption=Adoption.IF_UNPRIVILEGED)
    take_account(bed, *source)
    directory = Directory(bed)
    current = directory.owner_attr("dana")
    older = owner_attr("uid-0", "before", "team-b", cluster=backup_cluster)
    if is_retained:
        retain_account(bed, older)
    else:
        directory.set_owner_attr("dana", older)
        with bed.lldap.database() as store:
            store.state.users.row("dana").attributes.pop(FORMER_OWNER_ATTRIBUTE)
    bed.start()
    bed.settle()
    assert directory.owner_attr("dana") == current
    assert taken_from(bed) == source[0]


def test_status_taken_from_is_cleared_once_former_cluster_is_listed_as_dead(bed):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    take_account(bed, "team-b", "other")
    bed.start(settings={"dead_clusters": frozenset({"other"})})
    bed.settle()
    assert taken_from(bed) is None


@pytest.mark.parametrize("successor_exists", [True, False])
def test_status_taken_from_is_unset_for_named_successor(bed, successor_exists):
    bed.user("dana", deletionPolicy="Retain")
    bed.annotate("LldapUser", "dana", "successor", "team-b/dana")
    bed.settle()
    if successor_exists:
        bed.user("dana", "team-b")
    bed.delete("LldapUser", "dana")
    bed.settle()
    bed.user("dana", "team-b")
    bed.settle()
    assert taken_from(bed) is None


def test_outdated_owner_attribute_is_overwritten_by_current_owner():
    bed = Bed(adoption=Adoption.NEVER)
    directory = Directory(bed)
    apply_both(bed)
    marks = directory.owner_attr("dana"), directory.group_owner_attr("staff")
    older = owner_attr("uid-0", "before", "team-b", origin="adopted")
    directory.set_owner_attr("dana", older)
    directory.set_group_owner_attr("staff", older)
    bed.run(700, step=350)
    assert [bed.ready(kind, "x") for kind in KINDS] == [("True", "Verified")] * 2
    assert (directory.owner_attr("dana"), directory.group_owner_attr("staff")) == marks
    assert directory.members("staff") == {"dana"}
    assert "takenFrom" not in bed.get("LldapUser", "x")["status"]


@pytest.mark.parametrize("unmarked", [False, True])
def test_conflict_loses_stalled_condition_once_owner_is_being_deleted(unmarked):
    bed = Bed(adoption=Adoption.IF_UNPRIVILEGED)
    bed.user("dana")
    bed.settle()
    bed.annotate("LldapUser", "dana", "paused")
    if unmarked:
        Directory(bed).set_owner_attr("dana", None)
    bed.user("dana", object="new")
    bed.settle()
    assert bed.condition("LldapUser", "new", "Stalled")
    bed.delete("LldapUser", "dana")
    bed.settle()
    assert bed.ready("LldapUser", "new") == ("False", "Conflict")
    assert bed.condition("LldapUser", "new", "Stalled") is None
