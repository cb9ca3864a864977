"""An account is created whole, and changed only where it differs."""

import pytest

from controller.api import DRY_RUN_ANNOTATION, MARK_ATTRIBUTE
from tests.support.accounts import (
    account,
    attributes,
    reference,
    refused,
    secret_reads,
    sent_users,
    settled_user,
    status,
    touching,
    with_password,
)
from tests.support.directory import Directory

# --- creation ------------------------------------------------------------------------------


def test_one_call_creates_the_account_with_its_fields_attributes_and_mark(bed):
    bed.schema("department")
    bed.settle()
    bed.clear_logs()
    made = bed.user(
        "alice",
        email="Al@Example.org",
        displayName="Al",
        firstName="A",
        lastName="B",
        attributes=attributes(department=["it"]),
    )
    bed.settle()
    (sent,) = sent_users(bed, "createUser")
    record = f"none by={made['metadata']['uid']} key={bed.operator.directory.server_key.current}"
    assert sent["attributes"] == [
        {"name": "department", "value": ["it"]},
        {
            "name": MARK_ATTRIBUTE,
            "value": [f"created cluster-1 default team-a/alice {made['metadata']['uid']}"],
        },
        {"name": "kubernetes-password-state", "value": [record]},
    ]
    assert bed.mutations() == ["addUserAttribute", "createUser"]
    assert account(bed) == {
        "user_id": "alice",
        "mail": "Al@Example.org",
        "display_name": "Al",
        "first_name": ["A"],
        "last_name": ["B"],
        "department": ["it"],
    }


def test_creation_needs_three_calls_finalizer_createuser_and_status(bed):
    bed.user("first")  # so that the operator's attributes are there
    bed.settle()
    bed.clear_logs()
    bed.user("alice", displayName="Al")
    bed.settle()
    assert touching(bed) == [("PATCH", ""), ("PATCH", "/status")]
    assert bed.operations() == ["createUser"]


def test_the_status_says_whose_account_it_is(bed):
    bed.user("alice", username="Alice", displayName="Al")
    bed.settle()
    found = status(bed)
    directory = Directory(bed)
    assert found["userId"] == "alice"
    assert found["uuid"] == directory.uuid("alice")
    assert found["server"] == directory.group_uuid("lldap_admin")
    assert found["instance"] == "default"
    assert found["origin"] == "Created"
    assert found["managed"] == ["displayName", "email"]
    assert found["observedGeneration"] == 1
    assert bed.events.reasons() == ["Created"]


@pytest.mark.parametrize("field", ["displayName", "firstName", "lastName"])
@pytest.mark.parametrize("empty", ["", None])
def test_an_empty_or_null_field_is_an_absent_one(bed, field, empty):
    for value in ("Al", empty):
        spec = {field: value}
        settled_user(bed, policy="Ignore", **spec)
    assert account(bed) == {"user_id": "alice", "mail": "alice@example.org"}
    bed.run(1300, step=100)
    assert bed.mutations() == []


# --- changes -------------------------------------------------------------------------------


def test_an_update_sends_the_difference_alone(bed):
    settled_user(bed, policy="Ignore", displayName="Al", firstName="A", lastName="B")
    bed.user("alice", displayName="Al", firstName="Ann", lastName="B")
    bed.settle()
    assert sent_users(bed, "updateUser") == [{"id": "alice", "firstName": "Ann"}]
    assert bed.mutations() == ["updateUser"]
    assert bed.events.seen == [
        ("LldapUser alice", "Normal", "Updated", "user alice: set firstName")
    ]


def test_what_is_dropped_from_the_spec_is_cleared_in_one_call(bed):
    bed.schema("department")
    bed.settle()
    everything = {
        "displayName": "Alice",
        "firstName": "Al",
        "attributes": attributes(department=["it"]),
    }
    settled_user(bed, policy="Ignore", **everything)
    bed.user("alice")
    bed.settle()
    assert bed.mutations() == ["updateUser"]
    assert account(bed) == {"user_id": "alice", "mail": "alice@example.org"}
    assert status(bed)["managed"] == ["email"]
    assert touching(bed) == [("PATCH", "/status")]


def test_what_others_set_stays(bed):
    directory = Directory(bed)
    directory.make_attribute("phone")
    settled_user(bed, policy="Ignore", displayName="Al")
    with bed.lldap.database() as store:
        users = store.state.users
        found = {"phone": ["112"], "last_name": ["Theirs"]}
        store.update(users, "alice", columns={}, remove=[], insert=found)
    bed.run(1300, step=100)
    bed.user("alice", displayName="Ann")
    bed.settle()
    bed.user("alice")
    bed.settle()
    assert account(bed) == {
        "user_id": "alice",
        "mail": "alice@example.org",
        "phone": ["112"],
        "last_name": ["Theirs"],
    }


# --- e-mail --------------------------------------------------------------------------------


@pytest.mark.parametrize("there", [False, True], ids=["new", "there"])
def test_what_the_database_alone_takes_for_equal_is_a_conflict_and_no_retry(bed, there):
    """Databases fold letters that lldap does not: no equal name is found."""
    if there:
        settled_user(bed, policy="Ignore")
    text = "Database error: `Execution Error: error returned from database: (code: 2067) "
    text += "UNIQUE constraint failed: users.lowercase_email`"
    bed.lldap.hooks.append(refused("updateUser" if there else "createUser", text))
    bed.user("alice", email="straße@example.org")
    bed.run(60)
    assert bed.ready("LldapUser", "alice") == ("False", "Conflict")
    assert len(bed.mutations()) <= 4  # three of them made the operator's attributes


# --- dry run -------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("spec", "plan"),
    [
        ({}, "nothing"),
        ({"displayName": "Ann"}, "set displayName"),
        ({"attributes": attributes(department=["it"])}, "wait for a schema of department"),
        ({"passwordSecretRef": reference("other")}, "report SecretNotFound"),
    ],
)
def test_a_dry_run_says_what_would_be_done_and_changes_nothing(bed, spec, plan):
    settled_user(bed, displayName="Al")
    dry = {DRY_RUN_ANNOTATION: "true"}
    with_password(bed, annotations=dry, **{"displayName": "Al", **spec})
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("True", "DryRun")
    assert f"would do: {plan}" in bed.message("LldapUser", "alice")
    assert bed.mutations() == []
    assert bool(secret_reads(bed)) is ("passwordSecretRef" in spec)
