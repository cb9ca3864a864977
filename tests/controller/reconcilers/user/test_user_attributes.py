"""Custom attributes of an account: values compared as values, schemas that must be Ready."""

import pytest

from controller.kubernetes.conditions import find
from sandbox.lldap.tables import Attribute
from tests.support.accounts import (
    account,
    attributes,
    has_account,
    resync,
    settled_user,
    status,
)
from tests.support.bed import Bed
from tests.support.directory import Directory


@pytest.fixture
def bed():
    bed = Bed()
    bed.schema("text")
    bed.schema("number", kind="Integer")
    bed.schema("moment", kind="DateTime")
    bed.schema("texts", isList=True)
    bed.schema("numbers", kind="Integer", isList=True)
    bed.settle()
    return bed


def apply(bed, **values):
    bed.user("alice", attributes=attributes(**values))
    bed.settle()


# --- values --------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("name", "value", "stored"),
    [
        ("moment", "2024-05-01T12:00:00+02:00", "2024-05-01T10:00:00+00:00"),
        ("number", "+05", "5"),
        ("text", " ß İ K \u0301 ", " ß İ K \u0301 "),
    ],
)
@pytest.mark.parametrize("there", [False, True], ids=["created", "updated"])
def test_a_value_that_lldap_prints_anew_is_written_once(bed, name, value, stored, there):
    if there:
        apply(bed)
    bed.clear_logs()
    apply(bed, **{name: [value]})
    resync(bed, 5)
    assert bed.mutations() == (["updateUser"] if there else ["addUserAttribute", "createUser"])
    assert account(bed)[name] == [stored]
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("moment", ["2024-05-01"]),
        ("text", ["a", "b"]),
        ("numbers", ["1", "x"]),
    ],
    ids=str,
)
@pytest.mark.parametrize("there", [False, True], ids=["new", "there"])
def test_a_wrong_value_is_refused_before_any_call_and_as_a_whole(bed, name, value, there):
    if there:
        settled_user(bed, policy="Ignore", displayName="Al")
    bed.clear_logs()
    bed.user("alice", displayName="Ann", attributes=attributes(**{name: value}))
    bed.run(300, step=10)
    assert bed.operations() == []
    assert bed.ready("LldapUser", "alice") == ("False", "InvalidValue")
    assert f"attribute {name}" in bed.message("LldapUser", "alice")
    assert find(status(bed), "Stalled") is not None
    assert has_account(bed) is there
    apply(bed, text=["right"])
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert account(bed)["text"] == ["right"]


def test_the_message_about_a_wrong_value_does_not_quote_it(bed):
    apply(bed, number=["a-canary"])
    assert "canary" not in str(bed.get("LldapUser", "alice")["status"])
    assert "canary" not in str(bed.events.seen)


@pytest.mark.parametrize("name", ["number", "texts"])
@pytest.mark.parametrize("there", [False, True], ids=["created", "updated"])
def test_one_empty_value_means_no_value(bed, name, there):
    if there:
        apply(bed, **{name: ["1"]})
        assert name in account(bed)
    bed.clear_logs()
    apply(bed, **{name: [""]})
    resync(bed, 5)
    assert bed.mutations() == (["updateUser"] if there else ["addUserAttribute", "createUser"])
    assert name not in account(bed)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


def test_names_of_attributes_have_no_letter_case(bed):
    apply(bed, TEXT=["a"])
    bed.clear_logs()
    apply(bed, Text=["a"])
    resync(bed, 2)
    assert bed.mutations() == []
    assert status(bed)["managed"] == ["email", "text"]
    apply(bed)
    assert "text" not in account(bed)


# --- schemas -------------------------------------------------------------------------------


def test_an_account_that_is_there_waits_with_that_attribute_alone(bed):
    settled_user(bed, policy="Ignore", displayName="Al")
    bed.secret("pw", b"the password")
    bed.user(
        "alice",
        displayName="Ann",
        attributes=attributes(department=["it"], text=["a"]),
        passwordPolicy="Manage",
        passwordSecretRef={"name": "pw", "key": "password"},
    )
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("False", "DependencyNotReady")
    found = account(bed)
    assert (found["display_name"], found["text"]) == ("Ann", ["a"])
    assert bed.login("alice", "the password") == 200
    bed.schema("department")
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert account(bed)["department"] == ["it"]


def test_a_value_stays_ours_while_its_schema_is_away(bed):
    settled_user(bed, policy="Ignore", attributes=attributes(text=["a"]))
    bed.delete("LldapAttributeSchema", "user-text")  # Retain: the attribute stays in lldap
    bed.settle()
    resync(bed)
    assert bed.ready("LldapUser", "alice") == ("False", "DependencyNotReady")
    assert account(bed)["text"] == ["a"]
    assert status(bed)["managed"] == ["email", "text"]
    apply(bed)
    assert "text" not in account(bed)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


def test_an_attribute_of_another_shape_than_declared_does_not_count(bed):
    flags = {"is_visible": False, "is_editable": True}
    with bed.lldap.database() as store:
        users, groups = store.state.users, store.state.groups
        users.add_attribute(Attribute("department", **flags), groups)
    resync(bed)
    bed.schema("department")
    bed.user("alice", attributes=attributes(department=["1"]))
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("False", "DependencyNotReady")
    assert not has_account(bed)


def test_an_attribute_made_by_hand_counts_only_where_no_schema_is_required():
    for required, state in ((True, "DependencyNotReady"), (False, "Verified")):
        bed = Bed(require_attribute_schema=required)
        bed.settle()
        Directory(bed).make_attribute("department")  # the mirror does not know it
        bed.user("alice", attributes=attributes(department=["it"]))
        bed.settle()
        assert bed.ready("LldapUser", "alice")[1] == state


def test_without_a_required_schema_a_missing_attribute_is_looked_for_again():
    bed = Bed(require_attribute_schema=False)
    bed.user("alice", attributes=attributes(department=["it"]))
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("False", "DependencyNotReady")
    Directory(bed).make_attribute("department")
    bed.run(31)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


@pytest.mark.parametrize("there", [False, True], ids=["new", "there"])
def test_an_unknown_attribute_has_the_schema_read_again_before_giving_up(bed, there):
    if there:
        settled_user(bed, policy="Ignore")
    bed.clear_logs()
    with bed.lldap.database() as store:
        store.state.users.delete_attribute("text")  # by hand: the mirror still has it
    bed.user("alice", displayName="Ann", attributes=attributes(text=["a"]))
    bed.settle()
    assert "schema" in bed.operations()
    assert bed.ready("LldapUser", "alice") == ("False", "DependencyNotReady")
    assert "LldapAttributeSchema" in bed.message("LldapUser", "alice")
    if there:
        assert account(bed)["display_name"] == "Ann"
    resync(bed)
    bed.run(31)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert account(bed)["text"] == ["a"]
