"""Tests the required behaviour of an LldapUser: apply, passwords, schemas, cleanup and errors."""

import hashlib
from functools import partial

import pytest

from controller.api import LLDAP_USER
from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import answer, refuse
from tests.acceptance.observations import event_reasons, retry_delays, status_patch_types
from tests.support.accounts import account, attributes, has_account, refused, with_password
from tests.support.bed import Bed
from tests.support.directory import Directory, invitation
from tests.support.groups import attribute_names, before, make_attribute
from tests.support.kubectl import APPLY
from tests.support.lifecycle import (
    POLICIES,
    VERIFIED,
    alice_in_devs,
    becomes,
    delete,
    goes,
)

pytestmark = pytest.mark.short

REFERENCE = {"name": "pw", "key": "password"}
WAITS = ("False", "DependencyNotReady")
NAME = "user-department"
KIND = "LldapAttributeSchema"


def columns(bed, name="alice"):
    return Directory(bed).user(name).columns


# --- apply ---


def test_new_user_gets_account_password_finalizer_and_status(bed):
    bed.secret("pw", b"first-password")
    bed.user("alice", passwordPolicy="Manage", passwordSecretRef=REFERENCE, displayName="Alice A.")
    becomes(bed, "LldapUser", "alice")
    found = bed.get("LldapUser", "alice")
    assert found["metadata"]["finalizers"] == [LLDAP_USER.finalizer]
    assert found["status"]["userId"] == "alice"
    assert found["status"]["uuid"] == Directory(bed).uuid("alice")
    assert columns(bed)["display_name"] == "Alice A."
    assert bed.login("alice", "first-password") == 200
    assert bed.login("alice", "another") == 401


def test_existing_account_is_left_alone_without_an_invitation(bed, directory):
    directory.make_user("alice")
    unchanged = directory.user("alice")
    bed.user("alice", displayName="Adopted")
    becomes(bed, "LldapUser", "alice", ("False", "NotAdopted"))
    delete(bed, "LldapUser", "alice")
    assert directory.user("alice") == unchanged


def test_invited_account_is_adopted_and_kept_after_lldapuser_is_deleted(bed, directory):
    directory.make_user("alice", owner_attr=invitation("alice"))
    uuid = directory.uuid("alice")
    bed.user("alice", displayName="Adopted")
    becomes(bed, "LldapUser", "alice")
    assert bed.get("LldapUser", "alice")["status"]["origin"] == "Adopted"
    assert columns(bed)["display_name"] == "Adopted"
    delete(bed, "LldapUser", "alice")
    assert directory.uuid("alice") == uuid
    assert bed.login("alice", "alice's own password") == 200


def test_invited_account_is_adopted_when_create_user_reports_duplicate(bed, directory):
    make_alice = partial(directory.make_user, "alice", owner_attr=invitation("alice"))
    bed.lldap.hooks.append(before("createUser", make_alice))
    bed.user("alice", displayName="Alice")
    becomes(bed, "LldapUser", "alice")
    assert bed.mutations().count("createUser") == 1
    assert bed.get("LldapUser", "alice")["status"]["origin"] == "Adopted"
    assert columns(bed)["display_name"] == "Alice"


def test_edited_spec_updates_account_in_place(bed):
    bed.user("alice", displayName="Alice")
    becomes(bed, "LldapUser", "alice")
    uuid = Directory(bed).uuid("alice")
    bed.user("alice", displayName="Alicia", email="alicia@example.org")
    becomes(bed, "LldapUser", "alice")
    assert columns(bed)["display_name"] == "Alicia"
    assert columns(bed)["mail"] == "alicia@example.org"
    assert Directory(bed).uuid("alice") == uuid


def test_unchanged_user_causes_no_write(bed):
    alice_in_devs(bed)
    bed.settle()
    version = bed.get("LldapUser", "alice")["metadata"]["resourceVersion"]
    bed.clear_logs()
    bed.annotate("LldapGroup", "devs", "nothing", "of interest")
    bed.settle()
    assert bed.mutations() == []
    assert bed.api_writes() == []
    assert bed.get("LldapUser", "alice")["metadata"]["resourceVersion"] == version


def test_user_status_is_written_by_server_side_apply(bed):
    bed.user("alice")
    becomes(bed, "LldapUser", "alice")
    found = bed.get("LldapUser", "alice")
    assert found["status"]["observedGeneration"] == found["metadata"]["generation"]
    assert found["metadata"]["finalizers"] == ["lldap-operator.lukidoescode.com/user-cleanup"]
    assert status_patch_types(bed, "alice") == {APPLY}


def test_user_changes_and_errors_emit_events(bed):
    for display_name in ("Alice", "Alicia"):
        bed.user("alice", displayName=display_name)
        becomes(bed, "LldapUser", "alice")
    with_password(bed)
    becomes(bed, "LldapUser", "alice", ("False", "SecretNotFound"))
    bed.until(lambda: "SecretNotFound" in event_reasons(bed, "LldapUser alice"), 120)
    delete(bed, "LldapUser", "alice")
    assert event_reasons(bed, "LldapUser alice") >= {"Created", "Updated", "Deleted"}


# --- passwords ---


def test_password_policy_manage_sets_new_password_when_secret_changes(bed):
    bed.secret("pw", b"first-password")
    with_password(bed, policy="Manage")
    becomes(bed, "LldapUser", "alice")
    bed.secret("pw", b"second-password")
    bed.until(lambda: bed.login("alice", "second-password") == 200)
    bed.settle()
    assert bed.login("alice", "first-password") == 401
    assert bed.current("LldapUser", "alice") == VERIFIED


def test_password_is_not_set_again_when_only_secret_labels_change(bed):
    bed.secret("pw", b"first-password")
    with_password(bed, policy="Manage")
    becomes(bed, "LldapUser", "alice")
    bed.settle()
    bed.clear_logs()
    path = "/api/v1/namespaces/team-a/secrets/pw"
    change = {"metadata": {"labels": {"team": "blue"}}}
    bed.admin.patch(path, change, content_type="application/merge-patch+json")
    bed.settle()
    assert bed.mutations() == []


def test_password_hash_is_sha256_without_hash_key():
    bed = Bed()
    bed.start(hash_key=None)
    for password in (b"first-password", b"second-password"):
        bed.secret("pw", password)
        with_password(bed)
        bed.run(3)
        stored = bed.get("LldapUser", "alice")["status"]["passwordHash"]
        assert stored.endswith(hashlib.sha256(password).hexdigest())


def test_password_policy_initial_only_sets_password_once(bed):
    bed.secret("pw", b"first-password")
    with_password(bed, policy="InitialOnly")
    becomes(bed, "LldapUser", "alice")
    assert bed.login("alice", "first-password") == 200
    bed.lldap.set_password("alice", "their own password")
    bed.secret("pw", b"second-password")
    bed.settle()
    assert bed.login("alice", "their own password") == 200
    bed.admin.delete("/api/v1/namespaces/team-a/secrets/pw")
    bed.settle()
    assert bed.current("LldapUser", "alice") == VERIFIED


def test_password_policy_ignore_leaves_password_unchanged(bed):
    bed.secret("pw", b"first-password")
    with_password(bed, policy="Ignore")
    becomes(bed, "LldapUser", "alice")
    bed.lldap.set_password("alice", "their own password")
    bed.secret("pw", b"second-password")
    bed.settle()
    assert bed.login("alice", "their own password") == 200


# --- attribute schemas ---


def test_user_waits_for_schema_of_custom_attribute(bed):
    bed.user("alice", attributes=attributes(department=["42"]))
    becomes(bed, "LldapUser", "alice", ("False", "DependencyNotReady"))
    bed.schema("department")
    becomes(bed, KIND, NAME)
    becomes(bed, "LldapUser", "alice")
    row = bed.lldap.snapshot().users.rows["alice"]
    assert row.attributes["department"] == ["42"]


def test_deleted_schema_blocks_only_users_that_have_no_value_yet(bed):
    bed.schema("department", deletionPolicy="Delete")
    bed.user("alice", attributes=attributes(department=["42"]))
    becomes(bed, "LldapUser", "alice")
    bed.delete(KIND, NAME)
    bed.until(lambda: bed.ready(KIND, NAME) == ("False", "AttributeInUse"))

    bed.user("bob", attributes=attributes(department=["42"]))
    becomes(bed, "LldapUser", "bob", WAITS)
    assert f"team-a/{NAME} is being deleted" in bed.message("LldapUser", "bob")
    assert not has_account(bed, "bob")

    bed.user("alice", displayName="Alice", attributes=attributes(department=["42"]))
    becomes(bed, "LldapUser", "alice")
    bed.user("alice", attributes=attributes(department=["43"]))
    becomes(bed, "LldapUser", "alice")
    assert account(bed)["department"] == ["43"]
    bed.user("alice", attributes=attributes(department=[""]))
    becomes(bed, "LldapUser", "alice")
    assert "department" not in account(bed)


def test_user_with_initial_only_profile_stays_ready_when_schema_is_deleted():
    bed = Bed()
    bed.schema("department", deletionPolicy="Delete", isEditable=True, isVisible=True)
    bed.user("alice", profilePolicy="InitialOnly", attributes=attributes(department=["42"]))
    becomes(bed, "LldapUser", "alice")
    Directory(bed).set_attribute("alice", "department", "her own value")
    bed.delete(KIND, NAME)
    bed.run(700, step=70)
    assert bed.ready(KIND, NAME) == ("False", "AttributeInUse")
    assert bed.ready("LldapUser", "alice") == VERIFIED


def test_user_message_explains_that_attribute_schema_targets_groups(bed):
    bed.schema("department", target="Group")
    becomes(bed, KIND, "group-department")
    bed.user("alice", attributes=attributes(department=["42"]))
    becomes(bed, "LldapUser", "alice", WAITS)
    advice = "team-a/group-department has target Group: create another one with target User"
    assert advice in bed.message("LldapUser", "alice")
    bed.schema("department")
    becomes(bed, "LldapUser", "alice")


def test_schema_cleanup_deletes_attribute_only_with_policy_delete(bed):
    for name, spec in POLICIES.items():
        bed.schema(name, **spec)
        becomes(bed, KIND, f"user-{name}")
        delete(bed, KIND, f"user-{name}")
    assert attribute_names(bed) == {"retained", "silent"}


def test_schema_deletion_waits_while_attribute_is_in_use(bed):
    bed.schema("department", deletionPolicy="Delete")
    bed.user("alice", attributes=attributes(department=["42"]))
    becomes(bed, "LldapUser", "alice")
    bed.delete(KIND, NAME)
    bed.until(lambda: bed.ready(KIND, NAME) == ("False", "AttributeInUse"))
    assert "LldapUser team-a/alice" in bed.message(KIND, NAME)
    bed.merge("LldapUser", "alice", {"spec": {"attributes": None}})
    bed.settle()
    # The blocked deletion of the schema is retried every ten seconds.
    bed.clock.advance(11.0)
    goes(bed, KIND, NAME)
    assert "department" not in attribute_names(bed)
    becomes(bed, "LldapUser", "alice")


def test_schema_reports_mismatch_when_attribute_type_differs_in_lldap(bed):
    make_attribute(bed, "department", "INTEGER")
    bed.schema("department")
    becomes(bed, KIND, NAME, ("False", "SchemaMismatch"))
    bed.annotate(KIND, NAME, "dry-run")
    bed.until(lambda: "it would fail: SchemaMismatch" in bed.message(KIND, NAME))


# --- cleanup ---


def test_cleanup_deletes_account_unless_policy_is_retain(bed):
    for name, spec in POLICIES.items():
        bed.user(name, **spec)
        becomes(bed, "LldapUser", name)
        delete(bed, "LldapUser", name)
        assert Directory(bed).has_user(name) is (name == "retained")
        assert Directory(bed).owner_attr(name) is None


def test_mass_deletion_keeps_accounts_in_recycle_bin_until_they_are_applied_again(bed, directory):
    names = ("alice", "bob", "carol")
    for name in names:
        bed.user(name)
        becomes(bed, "LldapUser", name)
    uuids = [directory.uuid(name) for name in names]
    bed.lldap.set_password("alice", "her own password")
    bed.delete("LldapUser", "")
    for name in names:
        goes(bed, "LldapUser", name)
    assert "Recycled" in event_reasons(bed, "LldapUser alice")
    bed.user("alice")
    becomes(bed, "LldapUser", "alice")
    assert [directory.uuid(name) for name in names] == uuids
    assert bed.login("alice", "her own password") == 200


def test_cleanup_succeeds_when_lldap_reports_user_not_found(bed, directory):
    bed.user("alice")
    becomes(bed, "LldapUser", "alice")
    bed.lldap.hooks.append(before("deleteUser", lambda: directory.delete_user("alice")))
    delete(bed, "LldapUser", "alice")
    assert bed.mutations().count("deleteUser") == 1
    assert [each for each in bed.events.seen if each[1] == "Warning"] == []


# --- errors ---


def test_user_reports_secret_not_found_until_password_secret_exists(bed):
    with_password(bed, policy="Manage")
    becomes(bed, "LldapUser", "alice", ("False", "SecretNotFound"))
    assert "Secret team-a/pw" in bed.message("LldapUser", "alice")
    bed.secret("pw", b"another-password", key="other")
    becomes(bed, "LldapUser", "alice", ("False", "SecretKeyNotFound"))
    bed.secret("pw", b"first-password")
    becomes(bed, "LldapUser", "alice")
    assert bed.login("alice", "first-password") == 200


def test_missing_secret_is_retried_after_30_seconds():
    bed = Bed()
    with_password(bed)
    becomes(bed, "LldapUser", "alice", ("False", "SecretNotFound"))
    assert retry_delays(bed, "LldapUser") == [30, 30]


def test_permanent_error_is_retried_after_10_minutes():
    bed = Bed()
    bed.start(resync_seconds=0.0)
    bed.schema("number", kind="Integer")
    bed.user("alice", attributes=attributes(number=["many"]))
    becomes(bed, "LldapUser", "alice", ("False", "InvalidValue"))
    bed.run(15)
    assert retry_delays(bed, "LldapUser", step=60) == [600, 600]


@pytest.mark.parametrize(
    "fault", [refuse, answer(Response.of_json(503, {}))], ids=["network", "503"]
)
def test_user_creation_waits_during_lldap_outage_and_resumes_afterwards(fault):
    bed = Bed()
    bed.settle()
    bed.lldap.hooks.append(fault)
    bed.user("alice")
    becomes(bed, "LldapUser", "alice", ("False", "LldapUnavailable"))
    bed.clear_logs()
    bed.run(20)
    assert "createUser" not in bed.operations()
    bed.lldap.hooks.remove(fault)
    bed.run(1)
    assert bed.ready("LldapUser", "alice") == VERIFIED


def test_failed_call_is_retried_with_exponential_back_off():
    bed = Bed()
    bed.lldap.hooks.append(refused("createUser", "an error that the operator does not know"))
    bed.user("alice")
    becomes(bed, "LldapUser", "alice", ("False", "Refused"))
    bed.run(15)
    first, second = retry_delays(bed, "LldapUser")
    assert first > 5
    assert second == pytest.approx(2 * first, abs=2)
