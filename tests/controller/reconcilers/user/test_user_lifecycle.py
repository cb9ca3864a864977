"""The life of an LldapUser."""

import json

import pytest

from controller.api import INSTANCE_LABEL, LLDAP_USER, UNTOUCHED
from controller.harness.conditions import ready_of
from tests.support.directory import Directory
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


def test_it_can_have_any_name_that_lldap_takes_and_be_a_member(bed):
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


def test_one_account_can_be_without_an_email_address(bed):
    client_of(bed).update_user("admin", email="admin@example.org")  # lldap makes it without one
    bed.user("alice", email="")
    becomes(bed, "LldapUser", "alice")
    assert columns(bed)["mail"] == ""
    bed.user("bob", email="")
    becomes(bed, "LldapUser", "bob", ("False", "EmailConflict"))
    message = bed.get("LldapUser", "bob")["status"]["conditions"][0]["message"]
    assert "can have an empty e-mail address, and alice has it" in message


def test_the_username_cannot_be_changed(bed):
    bed.user("alice")
    becomes(bed, "LldapUser", "alice")
    change = {"spec": {"username": "bob"}}
    assert refusal(bed, "LldapUser", "alice", change) == "spec.username"


def test_a_finalizer_of_somebody_else_keeps_the_object_and_not_the_account(bed):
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


# --- whose account it is ---------------------------------------------------------------------


def test_of_two_objects_the_older_has_the_account_and_hands_it_over(bed):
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


def test_an_administrators_account_is_adopted_in_the_operators_namespace_only(bed):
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


def test_an_email_address_of_another_account_is_waited_for(bed):
    bed.user("alice")
    becomes(bed, "LldapUser", "alice")
    bed.user("bob", email="alice@example.org")
    becomes(bed, "LldapUser", "bob", ("False", "EmailConflict"))
    bed.user("alice", email="new@example.org")
    becomes(bed, "LldapUser", "bob")


def test_with_another_label_it_is_let_go_and_the_account_stays(bed_without_policies):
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


def test_while_it_is_paused_nothing_is_done_for_it_not_even_its_deletion(bed):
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


def test_in_dry_run_it_says_what_would_be_done(bed):
    bed.user("alice", annotations={"lldap-operator.lukidoescode.com/dry-run": "true"})
    becomes(bed, "LldapUser", "alice", ("True", "DryRun"))
    assert "create" in bed.message("LldapUser", "alice")
    assert not Directory(bed).has_user("alice")
    bed.annotate("LldapUser", "alice", "dry-run", None)
    becomes(bed, "LldapUser", "alice")
    assert Directory(bed).has_user("alice")


def test_what_was_changed_in_lldap_is_put_right_when_somebody_asks(bed):
    alice_in_devs(bed)
    bed.lldap.set_password("alice", "set by hand")
    assert bed.login("alice", "first-password") == 401
    bed.annotate("LldapUser", "alice", "reconcile-at", "now")
    bed.until(lambda: bed.get("LldapUser", "alice")["status"].get("reconcileAt") == "now")
    assert bed.login("alice", "first-password") == 200
    assert bed.current("LldapUser", "alice") == VERIFIED


def test_no_status_lacks_ready_which_flux_would_take_for_healthy(bed):
    Directory(bed).make_user("bob")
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
