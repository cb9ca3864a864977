"""What a namespace retained it can take back, and an account remembers where it came from."""

import pytest

from controller.api.names import FORMER_OWNER_ATTRIBUTE
from controller.configuration.values import Adoption
from tests.support.bed import Bed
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
def test_the_undo_of_a_deletion_by_retain_leaves_all_as_it_was(adoption):
    bed = Bed(deletion_delay_seconds=300, adoption=adoption)
    apply_both(bed)
    before = Directory(bed).kept()
    delete_both(bed)
    for kind in KINDS:
        bed.merge(kind, "x", {"spec": {"deletionPolicy": "Retain"}})
    bed.settle()
    assert Directory(bed).owner_attr("dana") is None  # So an older release can adopt it.
    apply_both(bed)
    for kind in KINDS:
        assert bed.ready(kind, "x") == ("True", "Verified")
        assert bed.get(kind, "x")["status"]["origin"] == "Created"
    assert Directory(bed).kept() == before
    assert FORMER_OWNER_ATTRIBUTE not in Directory(bed).user("dana").attributes


def test_another_namespace_gains_nothing_by_the_note(bed):
    apply_both(bed, deletionPolicy="Retain")
    delete_both(bed)
    bed.group("staff", "team-b")
    bed.settle()
    assert bed.ready("LldapGroup", "staff", "team-b") == ("False", "NotAdopted")


@pytest.mark.parametrize("how", ["retained", "finalizer removed"])
def test_an_account_remembers_that_it_was_taken_from_another_namespace(bed, directory, how):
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

    with bed.lldap.database() as store:  # lldap lets the former holder do that.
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


@pytest.mark.parametrize("successor_exists", [True, False])
def test_a_named_successor_has_taken_nothing(bed, successor_exists):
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


def test_an_older_owner_attribute_costs_no_object_its_own_entry():
    bed = Bed(adoption=Adoption.NEVER)
    directory = Directory(bed)
    apply_both(bed)
    marks = directory.owner_attr("dana"), directory.group_owner_attr("staff")
    older = owner_attr("uid-0", "before", "team-b", origin="adopted")
    directory.set_owner_attr("dana", older)
    directory.set_group_mark("staff", older)
    bed.run(700, step=350)
    assert [bed.ready(kind, "x") for kind in KINDS] == [("True", "Verified")] * 2
    assert (directory.owner_attr("dana"), directory.group_owner_attr("staff")) == marks
    assert directory.members("staff") == {"dana"}
    assert "takenFrom" not in bed.get("LldapUser", "x")["status"]


@pytest.mark.parametrize("unmarked", [False, True])
def test_a_conflict_with_an_owner_that_is_being_deleted_is_not_stalled(unmarked):
    bed = Bed()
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
