"""Tests the creation, ownership, annotations and deletion of an LldapUser."""

import json

import pytest

from controller.api import INSTANCE_LABEL, LLDAP_USER, UNTOUCHED
from controller.configuration.values import Adoption
from controller.harness.conditions import ready_of
from tests.support.directory import Directory, invitation
from tests.support.lifecycle import (
    VERIFIED,
    VIRTUAL,
    alice_in_devs,
    becomes,
    delete,
    goes,
    refusal,
)
from tests.support.migration import client_of

REFERENCE = {"name": "pw", "key": "password"}


@pytest.fixture
def bed(installed_bed):
    return installed_bed


def columns(bed, name="alice"):
    return Directory(bed).user(name).columns


# --- create, update, delete ------------------------------------------------------------------


def test_user_with_special_characters_in_username_can_log_in_and_join_a_group(bed):
    bed.secret("pw", b"first-password")
    bed.group("devs")
    secret = {"passwordPolicy": "Manage", "passwordSecretRef": REFERENCE}
    for number, name in enumerate(("Pat+home@Example.org", "John Doe", "jörg", "o'neill")):
        somebody, email = f"somebody-{number}", f"backup-{number}@service-account"
        bed.user(name, object=somebody, email=email, **secret)
        bed.membership(name, "devs", name=somebody)
        becomes(bed, "LldapUser", somebody)
        becomes(bed, "LldapMembership", somebody)
        assert bed.login(name, "first-password") == 200
        delete(bed, "LldapUser", somebody)
        assert not Directory(bed).has_user(name)


def test_only_one_account_can_have_an_empty_email_address(bed):
    # lldap creates its admin with an empty e-mail address, which only one account can have.
    client_of(bed).update_user("admin", email="admin@example.org")
    bed.user("alice", email="")
    becomes(bed, "LldapUser", "alice")
    assert columns(bed)["mail"] == ""
    bed.user("bob", email="")
    becomes(bed, "LldapUser", "bob", ("False", "EmailConflict"))
    message = bed.get("LldapUser", "bob")["status"]["conditions"][0]["message"]
    assert "can have an empty e-mail address, and alice has it" in message


def test_api_server_rejects_change_of_username(bed):
    bed.user("alice")
    becomes(bed, "LldapUser", "alice")
    change = {"spec": {"username": "bob"}}
    assert refusal(bed, "LldapUser", "alice", change) == "spec.username"


def test_foreign_finalizer_keeps_the_object_but_account_is_still_deleted(bed):
    bed.user("alice", deletionPolicy="Delete")
    becomes(bed, "LldapUser", "alice")
    bed.merge(
        "LldapUser",
        "alice",
        {"metadata": {"finalizers": [LLDAP_USER.finalizer, "example.org/audit"]}},
    )
    bed.delete("LldapUser", "alice")
    bed.until(lambda: not Directory(bed).has_user("alice"))
    bed.settle()
    metadata = bed.get("LldapUser", "alice")["metadata"]
    assert metadata["finalizers"] == ["example.org/audit"]
    bed.merge("LldapUser", "alice", {"metadata": {"finalizers": None}})
    goes(bed, "LldapUser", "alice")


# --- Ownership of the account ----------------------------------------------------------------


def test_older_of_two_users_with_same_username_owns_the_account_until_deleted(bed):
    directory = alice_in_devs(bed)
    uuid = directory.uuid("alice")
    spec = {"username": "alice", "email": "b@example.org", "passwordPolicy": "Ignore"}
    bed.apply("LldapUser", "second", spec)
    becomes(bed, "LldapUser", "second", ("False", "Conflict"))
    assert "LldapUser team-a/alice" in bed.message("LldapUser", "second")
    delete(bed, "LldapUser", "alice")
    becomes(bed, "LldapUser", "second")
    assert directory.uuid("alice") == uuid
    assert bed.login("alice", "first-password") == 200
    assert directory.members("devs") == {"alice"}


def test_admin_account_is_adopted_only_from_the_operator_namespace(bed):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    directory = Directory(bed)
    directory.make_user("boss", "lldap_admin")
    before = directory.user("boss")
    bed.user("boss")
    becomes(bed, "LldapUser", "boss", ("False", "NotAdopted"))
    assert directory.user("boss") == before
    delete(bed, "LldapUser", "boss")
    assert directory.user("boss") == before
    bed.user("boss", VIRTUAL)
    becomes(bed, "LldapUser", "boss", namespace=VIRTUAL)


def test_user_reports_email_conflict_until_the_address_is_free(bed):
    bed.user("alice")
    becomes(bed, "LldapUser", "alice")
    bed.user("bob", email="alice@example.org")
    becomes(bed, "LldapUser", "bob", ("False", "EmailConflict"))
    bed.user("alice", email="new@example.org")
    becomes(bed, "LldapUser", "bob")


def test_changing_instance_label_releases_the_user_and_keeps_the_account(bed_without_policies):
    bed = bed_without_policies
    directory = alice_in_devs(bed)
    for kind, name in (("LldapUser", "alice"), ("LldapMembership", "alice-devs")):
        bed.merge(kind, name, {"metadata": {"labels": {INSTANCE_LABEL: "other"}}})
        bed.until(lambda kind=kind, name=name: bed.get(kind, name)["status"] == UNTOUCHED)
        assert "finalizers" not in bed.get(kind, name)["metadata"]
    assert directory.owner_attr("alice") is None
    assert directory.members("devs") == {"alice"}
    assert bed.login("alice", "first-password") == 200


# --- annotations -----------------------------------------------------------------------------


def test_paused_user_is_neither_updated_nor_deleted_until_resumed(bed):
    bed.user("alice", deletionPolicy="Delete", displayName="Before")
    becomes(bed, "LldapUser", "alice")
    bed.annotate("LldapUser", "alice", "paused", "true")
    becomes(bed, "LldapUser", "alice", ("True", "Paused"))
    bed.user("alice", deletionPolicy="Delete", displayName="After")
    bed.delete("LldapUser", "alice")
    bed.settle()
    assert columns(bed)["display_name"] == "Before"
    bed.annotate("LldapUser", "alice", "paused", None)
    goes(bed, "LldapUser", "alice")
    assert not Directory(bed).has_user("alice")


def test_dry_run_user_previews_creation_without_creating_the_account(bed):
    bed.user("alice", annotations={"lldap-operator.lukidoescode.com/dry-run": "true"})
    becomes(bed, "LldapUser", "alice", ("True", "DryRun"))
    assert "create" in bed.message("LldapUser", "alice")
    assert not Directory(bed).has_user("alice")
    bed.annotate("LldapUser", "alice", "dry-run", None)
    becomes(bed, "LldapUser", "alice")
    assert Directory(bed).has_user("alice")


def test_reconcile_at_annotation_restores_password_changed_in_lldap(bed):
    alice_in_devs(bed)
    bed.lldap.set_password("alice", "set by hand")
    assert bed.login("alice", "first-password") == 401
    bed.annotate("LldapUser", "alice", "reconcile-at", "now")
    bed.until(lambda: bed.get("LldapUser", "alice")["status"].get("reconcileAt") == "now")
    assert bed.login("alice", "first-password") == 200
    assert bed.current("LldapUser", "alice") == VERIFIED


def test_every_status_write_includes_the_ready_condition(bed):
    """Flux would treat a status without a Ready condition as healthy."""
    Directory(bed).make_user("bob", owner_attr=invitation("bob"))
    bed.start()
    bed.user("alice", passwordPolicy="GenerateOnce", passwordSecretRef={"name": "alice"})
    bed.user("bob")
    becomes(bed, "LldapUser", "alice")
    becomes(bed, "LldapUser", "bob")
    calls = [each.call for each in bed.api_transport.calls]
    for name in ("alice", "bob"):
        written = [json.loads(c.body) for c in calls if c.path.endswith(f"/{name}/status")]
        ready = [ready_of(each["status"]).get("status") for each in written]
        assert (ready[0], set(ready[1:])) == ("Unknown", {"True"})
