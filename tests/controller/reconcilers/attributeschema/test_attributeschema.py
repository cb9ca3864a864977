"""Tests that an LldapAttributeSchema creates its attribute, and never alters an existing one."""

from dataclasses import replace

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
from tests.support.setups import DEFAULTS, bed_for, with_both_setups
from tests.support.waiting import while_waiting

MISMATCH = ("False", "SchemaMismatch")
DRY_RUN = {"lldap-operator.lukidoescode.com/dry-run": "true"}


def ready(bed, name="s", namespace="team-a"):
    return bed.ready("LldapAttributeSchema", name, namespace)


def schema_changes(bed):
    """Return the operator's changes to lldap's schema, except for adding the owner attribute."""
    made = [op for op in bed.mutations() if op.endswith("Attribute")]
    for own in ("addUserAttribute", "addGroupAttribute"):
        if own in made:
            made.remove(own)
    return made


def test_schema_adds_attribute_to_lldap_once_with_its_type_and_flags():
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
def test_schema_reports_mismatch_and_keeps_attribute_with_different_type_or_flags(other):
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


def test_one_schema_reports_mismatch_when_user_and_group_schemas_disagree_on_type():
    bed = Bed()
    schema_named(bed, "s")
    schema_named(bed, "t", target="Group", attributeType="Integer")
    bed.run(30)
    assert sorted([ready(bed), ready(bed, "t")]) == sorted([VERIFIED, MISMATCH])


def with_two_types(setup):
    """Return a bed with Ready schemas for one name that lldap has with two types.

    lldap before 0.6.4 allows that. The sandbox refuses it, so write to its table.
    """
    bed = bed_for(setup)
    make_attribute(bed, "department", "INTEGER")
    with bed.lldap.database() as store:
        store.state.groups.stored["department"] = replace(
            store.state.users.stored["department"], kind="STRING"
        )
    bed.start()
    schema_named(bed, "s", attributeType="Integer")
    schema_named(bed, "t", target="Group")
    bed.settle()
    assert [ready(bed), ready(bed, "t")] == [VERIFIED, VERIFIED]
    return bed


@with_both_setups
def test_schemas_and_their_values_work_when_lldap_already_has_one_name_with_two_types(setup):
    bed = with_two_types(setup)
    bed.user("alice", attributes=[{"name": "department", "value": ["7"]}])
    bed.group("staff", attributes=[{"name": "department", "value": ["seven"]}])
    bed.annotate("LldapAttributeSchema", "s", "reconcile-at", "now", "team-a")
    bed.settle()
    assert ready(bed) == VERIFIED
    assert bed.ready("LldapUser", "alice") == bed.ready("LldapGroup", "staff") == VERIFIED


def test_schema_does_not_add_second_type_again_after_its_attribute_was_deleted_in_lldap():
    bed = with_two_types(DEFAULTS)
    bed.clear_logs()
    drop_attribute(bed, "department")
    bed.annotate("LldapAttributeSchema", "s", "reconcile-at", "now")
    bed.settle()
    assert [ready(bed), ready(bed, "t")] == [MISMATCH, VERIFIED]
    assert schema_changes(bed) == []


def test_schema_reports_mismatch_if_conflicting_type_appears_during_lock_wait(monkeypatch):
    """The reconcile locks the attribute name for both users and groups.

    Otherwise two threads could add the same name with different types at the same time.
    """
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


def test_editing_schema_spec_reports_mismatch_and_keeps_the_attribute():
    """The CRD normally rejects these edits, so the test turns its validation off."""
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


def test_attribute_deleted_in_lldap_is_recreated_with_values_from_group_spec():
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


# --- Competing LldapAttributeSchemas, lost requests and reserved names -----------------------


def test_schema_matching_lldap_wins_over_older_schema_with_different_type():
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


def test_dry_run_schema_previews_the_attribute_and_does_not_block_another_schema():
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
def test_attribute_is_created_despite_lost_request_or_response(fault):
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
def test_schema_with_reserved_attribute_name_is_rejected_without_calling_lldap(target, name):
    """The test turns CRD validation off to simulate an object stored before the rule existed."""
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
