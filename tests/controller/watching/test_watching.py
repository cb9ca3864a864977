"""Tests which objects the informer event handlers enqueue for each event, and at which priority."""

import pytest

from controller.api import (
    DRY_RUN_ANNOTATION,
    INSTANCE_LABEL,
    LLDAP_ATTRIBUTE_SCHEMA,
    LLDAP_GROUP,
    LLDAP_MEMBERSHIP,
    LLDAP_USER,
    PAUSED_ANNOTATION,
    RECONCILE_AT_ANNOTATION,
)
from controller.watching.queues import (
    PRIORITY_CHANGED,
    PRIORITY_DELETED,
    PRIORITY_LISTED,
    PRIORITY_WAITED,
)
from tests.support.watched import Watched, new, ready

NOW = "2030-01-01T00:00:00Z"
DRY_RUN = {DRY_RUN_ANNOTATION: "true"}


@pytest.fixture
def watched():
    return Watched()


# --- the object itself ---------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("initial", "priority"), [(True, PRIORITY_LISTED), (False, PRIORITY_CHANGED)]
)
def test_added_object_is_enqueued_with_high_priority_unless_from_initial_list(
    watched, initial, priority
):
    watched.put(LLDAP_USER, new(LLDAP_USER, "alice", "a", {"username": "alice"}), initial=initial)
    assert watched.told() == {("User", "a/alice"): priority}


ASKED = {
    "its spec": {"spec": {"displayName": "Al"}},
    "its deletion": {"metadata": {"deletionTimestamp": NOW, "generation": 2}},
    "a dry run": {"metadata": {"annotations": DRY_RUN}},
    "a pause": {"metadata": {"annotations": {PAUSED_ANNOTATION: "true"}}},
    "a full pass": {"metadata": {"annotations": {RECONCILE_AT_ANNOTATION: "now"}}},
}


@pytest.mark.parametrize("echo", [False, True])
@pytest.mark.parametrize("parts", ASKED.values(), ids=ASKED)
def test_spec_change_deletion_or_control_annotation_enqueues_with_high_priority(
    watched, parts, echo
):
    """This also holds when a relist delivers the change together with the operator's own write."""
    alice = watched.user("alice")
    watched.told()
    watched.change(LLDAP_USER, alice, echo=echo, **parts)
    is_deletion = parts is ASKED["its deletion"]
    assert watched.told()["User", "a/alice"] == (
        PRIORITY_DELETED if is_deletion else PRIORITY_CHANGED
    )


WRITTEN = {
    "its status": {"status": {"userId": "mallory"}},
    "its finalizers": {"metadata": {"finalizers": ["example.org/x"]}},
}


@pytest.mark.parametrize("parts", WRITTEN.values(), ids=WRITTEN)
def test_status_or_finalizer_write_by_other_client_enqueues_with_low_priority(watched, parts):
    alice = watched.user("alice")
    watched.told()
    watched.change(LLDAP_USER, alice, **parts)
    assert watched.told() == {("User", "a/alice"): PRIORITY_LISTED}


@pytest.mark.parametrize("parts", WRITTEN.values(), ids=WRITTEN)
def test_operators_own_status_or_finalizer_write_enqueues_nothing(watched, parts):
    alice = watched.user("alice")
    watched.told()
    watched.change(LLDAP_USER, alice, echo=True, **parts)
    assert watched.told() == {}


OTHER_METADATA = {
    "the label that says the same": {"metadata": {"labels": {INSTANCE_LABEL: "default"}}},
    "an annotation of somebody else": {"metadata": {"annotations": {"argocd.io/x": "y"}}},
    "who manages which field": {"metadata": {"managedFields": [{"manager": "kubectl"}]}},
    "an owner": {"metadata": {"ownerReferences": [{"name": "x"}]}},
}


@pytest.mark.parametrize("parts", OTHER_METADATA.values(), ids=OTHER_METADATA)
@pytest.mark.parametrize(
    ("conditions", "expected"),
    [
        (ready(), {}),
        (ready("False"), {("User", "a/alice"): PRIORITY_WAITED}),
        ([ready("False")[0] | {"reason": "Drifted"}], {}),
    ],
    ids=["ready", "unready", "drifted"],
)
def test_change_of_other_metadata_enqueues_only_an_unready_object(
    watched, parts, conditions, expected
):
    alice = watched.change(LLDAP_USER, watched.user("alice"), status={"conditions": conditions})
    watched.told()
    watched.change(LLDAP_USER, alice, **parts)
    assert watched.told() == expected


def test_deleted_object_is_reported_as_gone_and_not_enqueued(watched):
    alice = watched.user("alice")
    watched.told()
    watched.delete(LLDAP_USER, alice)
    assert watched.told() == {}
    assert [gone["metadata"]["uid"] for gone in watched.gone] == [alice["metadata"]["uid"]]


# --- other instances -----------------------------------------------------------------------------


def test_events_for_objects_of_other_instances_enqueue_nothing(watched):
    foreign = new(LLDAP_USER, "alice", "a", {"username": "alice"})
    foreign["metadata"]["labels"] = {INSTANCE_LABEL: "other"}
    watched.membership("alice", "Team")
    watched.user("alice", "b")
    watched.told()
    watched.put(LLDAP_USER, foreign)
    changed = watched.change(LLDAP_USER, foreign, spec={"displayName": "Al"})
    watched.delete(LLDAP_USER, changed)
    assert watched.told() == {}


def test_changing_instance_label_enqueues_user_its_competitor_and_memberships(watched):
    alice = new(LLDAP_USER, "alice", "a", {"username": "alice"})
    alice["metadata"]["labels"] = {INSTANCE_LABEL: "other"}
    watched.put(LLDAP_USER, alice)
    watched.membership("alice", "Team")
    rival = watched.user("alice", "b")
    watched.told()
    labels = {"labels": {INSTANCE_LABEL: "default"}}
    alice = watched.change(LLDAP_USER, alice, metadata=labels)
    assert watched.woken() == {"User a/alice", "User b/alice", "Membership a/alice-team"}
    alice = watched.change(LLDAP_USER, alice, echo=True, status={"instance": "default"})
    assert watched.woken() == set()
    alice = watched.change(LLDAP_USER, alice, metadata={"labels": {INSTANCE_LABEL: "other"}})
    assert watched.woken() == {"User a/alice", "User b/alice", "Membership a/alice-team"}
    alice = watched.change(LLDAP_USER, alice, echo=True, status={"instance": None})
    # The owner attribute is removed only when the object is released, so the competing LldapUser
    # must be enqueued again now.
    assert "User b/alice" in watched.woken()
    watched.change(LLDAP_USER, alice, metadata=labels)
    assert watched.woken() == {"User a/alice", "User b/alice", "Membership a/alice-team"}
    watched.delete(LLDAP_USER, rival)
    assert watched.woken() == {"User a/alice", "Membership a/alice-team"}


# --- Objects that compete for the same name in lldap ----------------------------------------------


def test_starting_deletion_of_user_enqueues_user_with_same_username(watched):
    """A terminating object does not compete for an account that has no owner yet."""
    holder = watched.user("alice", "a")
    watched.user("alice", "b")
    watched.told()
    holder = watched.change(LLDAP_USER, holder, metadata={"deletionTimestamp": NOW})
    assert watched.woken() == {"User a/alice", "User b/alice"}
    watched.delete(LLDAP_USER, holder)
    assert watched.woken() == {"User b/alice"}


def test_renaming_group_enqueues_groups_and_memberships_of_old_and_new_name(watched):
    team = watched.group("Team")
    watched.group("team", "b")
    watched.group("Crew", "b")
    watched.membership("alice", "Team")
    watched.membership("alice", "Crew")
    watched.membership("alice", "Other")
    watched.told()
    watched.change(LLDAP_GROUP, team, spec={"displayName": "Crew"})
    assert watched.woken() == {
        "Group a/team",
        "Group b/team",
        "Group b/crew",
        "Membership a/alice-team",
        "Membership a/alice-crew",
    }


@pytest.mark.parametrize(
    "parts",
    [
        {"spec": {"email": "new@example.org"}},
        {"metadata": {"labels": {"team": "blue"}}},
    ],
)
def test_email_or_label_change_does_not_enqueue_user_with_same_username(watched, parts):
    holder = watched.user("alice", "a")
    watched.user("alice", "b")
    watched.told()
    watched.change(LLDAP_USER, holder, **parts)
    assert "User b/alice" not in watched.woken()


def test_deleting_membership_enqueues_duplicate_for_same_user_and_group(watched):
    first = watched.membership("alice", "Team")
    watched.membership("Alice", "TEAM", name="second")
    watched.membership("alice", "Crew")
    watched.told()
    watched.delete(LLDAP_MEMBERSHIP, first)
    assert watched.woken() == {"Membership a/second"}


# --- memberships of users and groups -------------------------------------------------------------


def test_operators_own_status_write_enqueues_memberships_without_overtaking(watched):
    watched.membership("alice", "team")
    alice = watched.user("alice")
    assert watched.quietly == set()
    alice = watched.change(LLDAP_USER, alice, echo=True, status={"uuid": "one"})
    assert watched.quietly == {"a/alice-team"}
    watched.quietly.clear()
    watched.change(LLDAP_USER, alice, metadata={"annotations": DRY_RUN})
    watched.delete(LLDAP_USER, alice)
    assert watched.quietly == set()


@pytest.mark.parametrize(("kind", "name"), [(LLDAP_USER, "alice"), (LLDAP_GROUP, "team")])
def test_memberships_are_enqueued_when_their_user_or_group_appears_changes_or_goes(
    watched, kind, name
):
    watched.membership("alice", "team")
    watched.membership("bob", "crew")
    field = "username" if kind is LLDAP_USER else "displayName"
    waits, own = "Membership a/alice-team", f"{kind.kind.removeprefix('Lldap')} a/{name}"
    watched.told()
    end = watched.put(kind, new(kind, name, "a", {field: name}))
    assert watched.woken() == {waits, own}
    end = watched.change(kind, end, echo=True, status={"uuid": "one"})
    assert watched.woken() == {waits}
    end = watched.change(kind, end, echo=True, status={"conditions": ready()})
    assert watched.woken() == {waits}
    end = watched.change(kind, end, echo=True, status={"managed": ["email"]})
    assert watched.woken() == set()
    end = watched.change(kind, end, echo=True, status={"uuid": "two"})
    assert watched.woken() == {waits}
    end = watched.change(kind, end, metadata={"annotations": DRY_RUN})
    assert watched.woken() == {waits, own}
    end = watched.change(kind, end, metadata={"annotations": {}})
    assert watched.woken() == {waits, own}
    watched.delete(kind, end)
    assert watched.woken() == ({waits} if kind is LLDAP_USER else {waits, own})


# --- attribute schemas ---------------------------------------------------------------------------


def names(*attributes):
    return [{"name": name, "value": ["x"]} for name in attributes]


def test_schema_creation_readiness_and_deletion_enqueue_users_with_that_attribute(watched):
    watched.user("alice", attributes=names("Phone"))
    watched.user("bob", attributes=names("fax"))
    watched.group("Team", attributes=names("phone"))
    watched.told()
    schema = watched.schema("phone")
    assert watched.woken() == {"AttributeSchema a/user-phone", "User a/alice"}
    schema = watched.change(
        LLDAP_ATTRIBUTE_SCHEMA, schema, echo=True, status={"conditions": ready()}
    )
    assert watched.woken() == {"User a/alice"}
    schema = watched.change(LLDAP_ATTRIBUTE_SCHEMA, schema, echo=True, status={"server": "s"})
    assert watched.woken() == set()
    watched.delete(LLDAP_ATTRIBUTE_SCHEMA, schema)
    assert watched.woken() == {"User a/alice"}


def test_adding_attribute_to_user_spec_does_not_enqueue_schema(watched):
    alice = watched.user("alice")
    watched.schema("phone")
    watched.membership("alice", "Team")
    watched.told()
    watched.change(LLDAP_USER, alice, spec={"attributes": names("phone")})
    assert watched.woken() == {"User a/alice"}


def test_deleting_schema_enqueues_user_and_group_schemas_with_same_attribute_name(watched):
    first = watched.schema("phone")
    watched.schema("Phone", namespace="b")
    watched.schema("phone", target="Group")
    watched.schema("fax")
    watched.told()
    watched.delete(LLDAP_ATTRIBUTE_SCHEMA, first)
    assert watched.woken() == {"AttributeSchema b/user-phone", "AttributeSchema a/group-phone"}


# --- Secrets -------------------------------------------------------------------------------------


def test_secret_event_enqueues_only_users_that_take_their_password_from_it(watched):
    watched.user("alice", passwordSecretRef={"name": "s", "key": "k"})
    watched.user("bob", passwordSecretRef={"name": "other", "key": "k"})
    watched.user("carol", "b", passwordSecretRef={"name": "s", "key": "k"})
    watched.user("dave", passwordPolicy="Ignore", passwordSecretRef={"name": "s", "key": "k"})
    watched.told()
    for act in (watched.secret, watched.secret, watched.delete_secret):
        act("s")
        assert watched.told() == {("User", "a/alice"): PRIORITY_CHANGED}


def test_secret_in_initial_list_enqueues_no_user(watched):
    watched.user("alice", passwordSecretRef={"name": "s", "key": "k"})
    watched.told()
    watched.secret("s", initial=True)
    assert watched.told() == {}
