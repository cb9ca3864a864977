"""Attribute schemas: made once, never changed, and only of the declared shape Ready."""

import pytest

from controller.api import LLDAP_ATTRIBUTE_SCHEMA
from sandbox.lldap.faults import lose_answer, lose_request, on
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.groups import (
    CONFLICT,
    VERIFIED,
    attribute_names,
    drift_of,
    drop_attribute,
    lift_admission,
    make_attribute,
    schema_named,
)
from tests.support.waiting import while_waiting

MISMATCH = ("False", "SchemaMismatch")
DRY_RUN = {"lldap-operator.lukidoescode.com/dry-run": "true"}


def ready(bed, name="s", namespace="team-a"):
    return bed.ready("LldapAttributeSchema", name, namespace)


def schema_changes(bed):
    """The operator's changes of lldap's schema, the mark's own attribute aside."""
    made = [op for op in bed.mutations() if op.endswith("Attribute")]
    for own in ("addUserAttribute", "addGroupAttribute"):
        if own in made:
            made.remove(own)
    return made


def test_an_attribute_is_added_once_with_every_flag():
    bed = Bed()
    schema_named(bed, "s", isList=True, isVisible=True, isEditable=True, attributeType="Integer")
    bed.run(700)
    assert ready(bed) == VERIFIED
    assert schema_changes(bed) == ["addUserAttribute"]
    added = bed.lldap.snapshot().users.stored["department"]
    assert (added.kind, added.is_list, added.is_visible, added.is_editable) == (
        "INTEGER",
        True,
        True,
        True,
    )
    status = bed.get("LldapAttributeSchema", "s")["status"]
    assert status["instance"] == "default"
    assert status["server"] == Directory(bed).group_uuid("lldap_admin")
    bed.clear_logs()
    bed.merge("LldapAttributeSchema", "s", {"spec": {"deletionPolicy": "Delete"}})
    bed.settle()
    assert bed.operations() == [], "what is there as declared takes no call"
    bed.annotate("LldapAttributeSchema", "s", "reconcile-at", "now")
    bed.settle()
    assert bed.operations() == ["schema"]


@pytest.mark.parametrize(
    "other",
    [
        {"attributeType": "Integer"},
        {"isList": True},
        {"isVisible": True},
        {"isEditable": True},
    ],
)
def test_another_shape_is_a_mismatch_and_is_left_alone(other):
    bed = Bed()
    make_attribute(bed, "department")
    Directory(bed).make_user("hand", department="42")
    schema_named(bed, "s", deletionPolicy="Delete", **other)
    bed.run(60)
    assert ready(bed) == MISMATCH
    flag = next(iter(other))
    assert flag in bed.message("LldapAttributeSchema", "s")
    bed.delete("LldapAttributeSchema", "s")
    bed.run(15)
    assert not bed.exists("LldapAttributeSchema", "s")
    assert Directory(bed).user("hand").attributes["department"] == ["42"]
    assert schema_changes(bed) == []


def test_another_type_on_the_other_target_is_a_mismatch_for_two_made_at_once():
    bed = Bed()
    schema_named(bed, "s")
    schema_named(bed, "t", target="Group", attributeType="Integer")
    bed.run(30)
    assert sorted([ready(bed), ready(bed, "t")]) == sorted([VERIFIED, MISMATCH])


def test_another_type_that_came_while_it_waited_for_its_locks_is_a_mismatch(monkeypatch):
    """It holds the name on both targets: two threads cannot add two types at once."""
    bed = Bed()
    bed.group("any")
    bed.settle()
    bed.clear_logs()
    waits = while_waiting(
        monkeypatch, bed, lambda: make_attribute(bed, "department", "INTEGER", group=True)
    )
    schema_named(bed, "s")
    bed.settle()
    assert ready(bed) == MISMATCH
    assert bed.mutations() == []
    assert waits.locks == [(("attribute", "Group/department"), ("attribute", "User/department"))]


def test_an_edited_spec_never_deletes_the_attribute():
    """The CRD refuses the edit; here it does not."""
    bed = Bed()
    lift_admission(bed, LLDAP_ATTRIBUTE_SCHEMA)
    schema_named(bed, "s")
    bed.settle()
    Directory(bed).make_user("hand", department="42")
    bed.clear_logs()
    for edit in ({"attributeType": "Integer"}, {"isList": True}):
        schema_named(bed, "s", **edit)
        bed.run(700)
        assert ready(bed) == MISMATCH
    assert Directory(bed).user("hand").attributes["department"] == ["42"]
    assert bed.mutations() == []


def test_drift_of_a_deleted_attribute_is_repaired_with_the_values_of_our_objects():
    bed = Bed()
    bed.schema("department", "Group")
    bed.group("Team", attributes=[{"name": "department", "value": ["42"]}])
    bed.settle()
    drop_attribute(bed, "department", group=True)
    bed.run(1300)
    assert drift_of(bed, "LldapAttributeSchema") == (1, 1)
    assert ready(bed, "group-department") == VERIFIED
    assert bed.ready("LldapGroup", "team") == VERIFIED
    assert Directory(bed).group("Team").attributes["department"] == ["42"]


# --- whose it is -----------------------------------------------------------------------------


def test_who_declares_what_lldap_has_comes_before_an_older_object_of_another_shape():
    bed = Bed()
    make_attribute(bed, "department")
    schema_named(bed, "s", attributeType="Integer")
    bed.settle()
    assert ready(bed) == MISMATCH
    bed.clock.advance(5)
    schema_named(bed, "t", "team-b")
    bed.run(700)
    assert ready(bed, "t", "team-b") == VERIFIED
    assert ready(bed) == CONFLICT


def test_an_object_in_dry_run_claims_nothing_and_says_what_it_would_add():
    bed = Bed()
    spec = {"attributeName": "department", "attributeType": "Integer", "target": "User"}
    bed.apply("LldapAttributeSchema", "s", spec, annotations=DRY_RUN)
    bed.settle()
    assert "add the attribute department" in bed.message("LldapAttributeSchema", "s")
    bed.clock.advance(5)
    schema_named(bed, "t")
    bed.settle()
    assert ready(bed, "t") == VERIFIED
    assert schema_changes(bed) == ["addUserAttribute"]


@pytest.mark.parametrize("fault", [lose_answer, lose_request])
def test_C03_a_lost_answer_ends_with_the_attribute(fault):
    bed = Bed()
    bed.group("any")
    bed.settle()
    bed.lldap.hooks.append(on("addUserAttribute", fault))
    schema_named(bed, "s")
    bed.run(30)
    assert ready(bed) == VERIFIED
    assert attribute_names(bed) == {"department"}


@pytest.mark.parametrize(
    ("target", "name"),
    [
        ("User", "Avatar"),
        ("Group", "uuid"),
        ("Group", "Kubernetes-Owner"),
    ],
)
def test_A13_a_built_in_name_is_never_lldaps_business(target, name):
    """The CRD refuses it; here it is an object that is older than the rule."""
    bed = Bed()
    lift_admission(bed, LLDAP_ATTRIBUTE_SCHEMA)
    bed.settle()
    before = Directory(bed).dump()
    bed.clear_logs()
    schema_named(bed, "s", attributeName=name, target=target, deletionPolicy="Delete")
    bed.run(30)
    assert ready(bed)[1] in {"InvalidSpec", "Conflict"}
    bed.delete("LldapAttributeSchema", "s")
    bed.run(15)
    assert not bed.exists("LldapAttributeSchema", "s")
    assert Directory(bed).dump() == before
    assert bed.operations() == []
