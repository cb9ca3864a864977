"""An attribute goes only on an explicit word, while nobody uses it, and to nobody else's harm."""

import pytest

from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.groups import (
    CONFLICT,
    VERIFIED,
    attribute_names,
    make_attribute,
    schema_named,
)

IN_USE = ("False", "AttributeInUse")


def ready(bed, name="s", namespace="team-a"):
    return bed.ready("LldapAttributeSchema", name, namespace)


def delete(bed, name="s", namespace="team-a"):
    bed.delete("LldapAttributeSchema", name, namespace)


def bed_with_schema(policy="Delete"):
    bed = Bed()
    schema_named(bed, "s", **({} if policy is None else {"deletionPolicy": policy}))
    bed.settle()
    assert ready(bed) == VERIFIED
    bed.clear_logs()
    return bed


# --- while it is used ------------------------------------------------------------------------


def test_a_value_set_by_hand_right_before_holds_the_attribute():
    bed = bed_with_schema()
    Directory(bed).make_user("hand", department="42")
    delete(bed)
    bed.run(60)
    assert ready(bed) == IN_USE
    assert "hand" in bed.message("LldapAttributeSchema", "s")
    assert bed.mutations() == []
    Directory(bed).delete_user("hand")
    bed.run(700)
    assert not bed.exists("LldapAttributeSchema", "s")
    assert attribute_names(bed) == set()


@pytest.mark.parametrize(
    ("holders", "words"),
    [
        (1, "while user user0 of lldap has or names it"),
        (3, "user user1 of lldap and user user2 of lldap have or name it"),
        (9, "user user2 of lldap and 6 more have or name it"),
    ],
)
def test_many_holders_are_counted_not_listed(holders, words):
    bed = bed_with_schema()
    for number in range(holders):
        Directory(bed).make_user(f"user{number}", department="42")
    delete(bed)
    bed.settle()
    assert words in bed.message("LldapAttributeSchema", "s")


# --- whose it is -----------------------------------------------------------------------------


@pytest.mark.parametrize("namespace", ["team-a", "team-b"])
def test_the_attribute_is_handed_over_in_place(namespace):
    bed = bed_with_schema()
    Directory(bed).make_user("hand", department="42")
    bed.clock.advance(5)
    schema_named(bed, "heir", namespace)
    bed.settle()
    assert ready(bed, "heir", namespace) == CONFLICT
    delete(bed)
    bed.settle()
    assert not bed.exists("LldapAttributeSchema", "s")
    assert ready(bed, "heir", namespace) == VERIFIED
    assert bed.mutations() == []


def test_an_object_of_another_shape_inherits_nothing():
    bed = bed_with_schema()
    bed.clock.advance(5)
    schema_named(bed, "other", attributeType="Integer")
    bed.settle()
    delete(bed)
    bed.run(15)
    assert not bed.exists("LldapAttributeSchema", "s")
    assert ready(bed, "other") == VERIFIED
    assert bed.lldap.snapshot().users.stored["department"].kind == "INTEGER"


def test_what_was_never_its_own_stays_with_a_warning():
    bed = Bed()
    make_attribute(bed, "department", "INTEGER")
    schema_named(bed, "s", deletionPolicy="Delete")
    bed.settle()
    assert ready(bed) == ("False", "SchemaMismatch")
    delete(bed)
    bed.settle()
    assert not bed.exists("LldapAttributeSchema", "s")
    assert attribute_names(bed) == {"department"}
    notes = [note for _, _, reason, note in bed.events.seen if reason == "LeftAlone"]
    words = "attribute department of Users stays in lldap: this object never owned it"
    assert notes == [words]


def test_an_attribute_of_another_shape_stays_and_a_warning_says_so():
    bed = bed_with_schema()
    with bed.lldap.database() as store:
        store.state.users.delete_attribute("department")
    make_attribute(bed, "department", "INTEGER")
    Directory(bed).make_user("hand", department="42")
    bed.start()
    bed.settle()
    delete(bed)
    bed.settle()
    assert not bed.exists("LldapAttributeSchema", "s")
    assert attribute_names(bed) == {"department"}
    assert "LeftAlone" in bed.events.reasons()


# --- the world around it ---------------------------------------------------------------------


def test_a_dry_run_object_waits_while_its_attribute_is_there():
    bed = bed_with_schema()
    bed.annotate("LldapAttributeSchema", "s", "dry-run")
    delete(bed)
    bed.run(30)
    assert bed.exists("LldapAttributeSchema", "s")
    assert bed.mutations() == []
    bed.annotate("LldapAttributeSchema", "s", "dry-run", None)
    bed.run(5)
    assert not bed.exists("LldapAttributeSchema", "s")
