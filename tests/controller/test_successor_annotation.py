"""Tests the successor annotation, including one that a moved or renamed file still has."""

import pytest

from controller.api import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION
from controller.api.names import OWNER_ATTRIBUTE, SUCCESSOR_ANNOTATION
from controller.configuration.values import Adoption
from sandbox.lldap import faults
from tests.support.bed import Bed
from tests.support.directory import Directory

USER = "LldapUser"
VERIFIED = ("True", "Verified")
OWN_PASSWORD = "carol's own password"
SAFEGUARDS = {"deletion_delay_seconds": 30, "recycle_bin_seconds": 3600}


def carol(bed, key, successor=None, annotations=None, **spec):
    """Apply the LldapUser `key` for the account carol, and let the operator work."""
    namespace, name = key.split("/")
    spec = {"username": "carol", "email": "carol@example.org", "passwordPolicy": "Ignore"} | spec
    named = {SUCCESSOR_ANNOTATION: successor} if successor else {}
    bed.apply(USER, name, spec, namespace, annotations=named | (annotations or {}))
    bed.run(2)


def delete(bed, key):
    namespace, name = key.split("/")
    bed.delete(USER, name, namespace)
    bed.run(80, step=20)
    assert not bed.exists(USER, name, namespace)


def owner(bed):
    """Return the key in carol's owner attribute."""
    return Directory(bed).owner_attr("carol").split()[3]


@pytest.mark.parametrize("settings", [{}, SAFEGUARDS], ids=["plain", "safeguards"])
@pytest.mark.parametrize("policy", ["Delete", "Retain"])
def test_renames_keep_the_account_although_the_moved_file_keeps_its_annotation(policy, settings):
    """After the move the annotation names its own object, and after a rename a deleted object."""
    bed = Bed(adoption=Adoption.NEVER, **settings)
    old = "team-a/carol"
    carol(bed, old, "team-b/carol", deletionPolicy=policy)
    bed.lldap.set_password("carol", OWN_PASSWORD)
    for new in ("team-b/carol", "team-b/carol-2", "team-b/carol-3"):
        carol(bed, new, "team-b/carol", deletionPolicy=policy)
        delete(bed, old)
        assert owner(bed) == new
        assert bed.login("carol", OWN_PASSWORD) == 200
        old = new


@pytest.mark.parametrize("itself", ["team-b/carol", "carol"])
def test_retained_account_gets_no_invitation_for_its_own_deleted_object(itself):
    bed = Bed(adoption=Adoption.NEVER)
    carol(bed, "team-b/carol", itself, deletionPolicy="Retain")
    delete(bed, "team-b/carol")
    carol(bed, "team-b/carol-2")
    assert owner(bed) == "team-b/carol-2"


@pytest.mark.parametrize("adoption", [Adoption.NEVER, Adoption.IF_UNPRIVILEGED])
@pytest.mark.parametrize("stale", ["team-a/carol", "team-a/gone", "team-b/gone", "/", "a/b/c"])
def test_stale_annotation_gives_the_account_to_no_object_of_another_namespace(stale, adoption):
    bed = Bed(adoption=adoption)
    carol(bed, "team-a/carol", stale)
    uuid = Directory(bed).uuid("carol")
    carol(bed, "team-b/carol")
    delete(bed, "team-a/carol")
    assert (owner(bed), Directory(bed).uuid("carol")) == ("team-a/carol", uuid)
    assert bed.ready(USER, "carol", "team-b") == ("False", "Conflict")


def test_named_successor_is_preferred_to_an_older_object_of_the_same_namespace():
    bed = Bed()
    carol(bed, "team-a/carol", "team-b/carol")
    carol(bed, "team-a/carol-2")
    carol(bed, "team-b/carol")
    delete(bed, "team-a/carol")
    assert owner(bed) == "team-b/carol"


def test_named_successor_that_the_informer_cache_lacks_is_still_preferred(monkeypatch):
    bed = Bed()
    carol(bed, "team-a/carol", "team-b/carol")
    carol(bed, "team-a/carol-2")
    cached = bed.operator.cache.by_lldap_name

    def lagging(kind, name):
        return [each for each in cached(kind, name) if each.namespace != "team-b"]

    with monkeypatch.context() as patch:
        patch.setattr(bed.operator.cache, "by_lldap_name", lagging)
        carol(bed, "team-b/carol")
        bed.delete(USER, "carol")
        bed.run(2)
        assert "kept for LldapUser team-b/carol" in bed.message(USER, "carol")
    bed.run(60, step=20)
    assert owner(bed) == "team-b/carol"


def test_object_in_dry_run_does_not_hold_up_a_deletion_with_a_stale_annotation():
    bed = Bed()
    carol(bed, "team-a/carol", "team-a/gone")
    carol(bed, "team-a/carol-2", annotations={DRY_RUN_ANNOTATION: "true"})
    delete(bed, "team-a/carol")


@pytest.mark.parametrize("policy", ["Delete", "Retain"])
@pytest.mark.parametrize(
    ("named", "paused"), [("team-a/gone", "team-a/carol-2"), ("team-b/carol", "team-b/carol")]
)
def test_paused_object_that_is_next_in_line_gets_the_account_when_resumed(named, paused, policy):
    bed = Bed(adoption=Adoption.NEVER)
    carol(bed, "team-a/carol", named, deletionPolicy=policy)
    bed.lldap.set_password("carol", OWN_PASSWORD)
    carol(bed, paused, annotations={PAUSED_ANNOTATION: "true"})
    bed.delete(USER, "carol")
    bed.run(2)
    carol(bed, paused, annotations={PAUSED_ANNOTATION: "false"})
    bed.run(60, step=20)
    assert owner(bed) == paused
    assert bed.login("carol", OWN_PASSWORD) == 200


def test_retained_account_waits_for_a_late_successor_which_says_that_it_would_keep_it():
    bed = Bed(adoption=Adoption.IF_UNPRIVILEGED)
    carol(bed, "team-a/carol", "team-b/carol", deletionPolicy="Retain")
    bed.lldap.set_password("carol", OWN_PASSWORD)
    carol(bed, "team-b/other")
    delete(bed, "team-a/carol")
    assert Directory(bed).owner_attr("carol") == "invite default team-b/carol"
    carol(bed, "team-b/carol")
    assert bed.ready(USER, "carol", "team-b") == VERIFIED
    assert "Deleting this object keeps the adopted account" in bed.message(USER, "carol", "team-b")
    carol(bed, "team-b/carol", deletionPolicy="Delete")
    assert "Deleting" not in bed.message(USER, "carol", "team-b")


@pytest.mark.parametrize("annotates_first", [True, False])
def test_named_successor_is_told_that_it_is_next_in_line(annotates_first):
    bed = Bed()
    carol(bed, "team-a/carol", "team-b/carol" if annotates_first else None)
    carol(bed, "team-b/carol")
    carol(bed, "team-a/carol", "team-b/carol")
    assert bed.message(USER, "carol", "team-b").startswith(
        "user carol belongs to LldapUser team-a/carol: team-b/carol changes nothing. This object "
        "is the named successor, and is next in line for the account when team-a/carol is deleted"
    )
    assert "team-b" not in bed.message(USER, "carol")


@pytest.mark.parametrize("successor", ["team-b/carol", None])
@pytest.mark.parametrize("paused", ["false", "true"])
def test_deleting_a_copy_that_inherited_a_retained_account_keeps_the_account(paused, successor):
    bed = Bed(adoption=Adoption.IF_UNPRIVILEGED)
    carol(bed, "team-a/carol", successor, deletionPolicy="Retain")
    bed.lldap.set_password("carol", OWN_PASSWORD)
    carol(bed, "team-a/copy", annotations={PAUSED_ANNOTATION: paused})
    delete(bed, "team-a/carol")
    carol(bed, "team-a/copy", annotations={PAUSED_ANNOTATION: "false"})
    assert owner(bed) == "team-a/copy"
    assert "Deleting this object keeps the adopted account" in bed.message(USER, "copy")
    carol(bed, "team-b/carol")
    delete(bed, "team-a/copy")
    assert bed.login("carol", OWN_PASSWORD) == 200


def test_deleting_a_copy_that_inherited_a_retained_group_keeps_the_group():
    bed = Bed()
    bed.group("staff", deletionPolicy="Retain")
    bed.settle()
    uuid = Directory(bed).group_uuid("staff")
    bed.apply("LldapGroup", "copy", {"displayName": "staff"})
    for name in ("staff", "copy"):
        bed.run(2)
        bed.delete("LldapGroup", name)
    bed.run(2)
    assert not bed.exists("LldapGroup", "copy")
    assert Directory(bed).group_uuid("staff") == uuid


@pytest.mark.parametrize(
    ("successor", "old", "new"),
    [
        ("team-a/heir", {"deletionPolicy": "Retain"}, {}),
        (None, {"deletionPolicy": "Retain"}, {"deletionPolicy": "Retain"}),
        (None, {}, {}),
    ],
    ids=["named", "both retain", "neither retains"],
)
def test_account_still_counts_as_created_if_heir_is_named_or_has_same_policy(successor, old, new):
    bed = Bed()
    carol(bed, "team-a/carol", successor, **old)
    carol(bed, "team-a/heir", **new)
    delete(bed, "team-a/carol")
    assert bed.get(USER, "heir")["status"]["origin"] == "Created"


def retained_for_a_former_object():
    """Return a test bed in which the deleted team-b/new has left an invitation for team-b/carol."""
    bed = Bed(adoption=Adoption.NEVER)
    carol(bed, "team-b/new", "team-b/carol", deletionPolicy="Retain")
    bed.lldap.set_password("carol", OWN_PASSWORD)
    delete(bed, "team-b/new")
    return bed


def test_manifest_with_a_stale_annotation_can_disable_the_account_that_it_retained():
    bed = retained_for_a_former_object()
    carol(bed, "team-b/new", "team-b/carol", deletionPolicy="Retain", disabled=True)
    assert owner(bed) == "team-b/new"
    assert bed.login("carol", OWN_PASSWORD) == 401


@pytest.mark.parametrize(
    ("key", "successor", "spec"),
    [
        ("team-b/other", "team-b/carol", {}),
        ("team-a/new", "team-b/carol", {}),
        ("team-b/new", "team-b/third", {}),
        ("team-b/new", "team-b/carol", {"email": "another.carol@example.org"}),
    ],
    ids=["name", "namespace", "successor", "person"],
)
def test_invitation_excludes_a_manifest_that_differs_from_the_deleted_one(key, successor, spec):
    bed = retained_for_a_former_object()
    carol(bed, key, successor, **spec)
    namespace, name = key.split("/")
    assert bed.ready(USER, name, namespace) == ("False", "Conflict")
    assert Directory(bed).owner_attr("carol") == "invite default team-b/carol"


def test_former_owner_cannot_override_an_admins_invitation_by_naming_it_as_successor():
    bed = Bed(adoption=Adoption.NEVER)
    carol(bed, "team-a/carol", deletionPolicy="Retain")
    delete(bed, "team-a/carol")
    invitation = {OWNER_ATTRIBUTE: ["invite default team-b/carol"]}
    with bed.lldap.database() as store:
        store.update(store.state.users, "carol", columns={}, remove=[], insert=invitation)
    bed.run(20, step=20)
    carol(bed, "team-a/carol", "team-b/carol")
    assert bed.ready(USER, "carol") == ("False", "Conflict")


def test_copy_inherits_a_retained_account_as_adopted_although_lldap_was_down_at_the_deletion():
    bed = Bed()
    bed.user("dirk", deletionPolicy="Retain")
    bed.run(2)
    bed.user("dirk", object="dirk-copy")
    bed.run(2)
    bed.lldap.hooks.append(faults.refuse)
    bed.delete("LldapUser", "dirk")
    bed.run(20)
    bed.lldap.hooks.clear()
    bed.run(20)
    assert bed.ready("LldapUser", "dirk-copy") == ("True", "Verified")
    bed.delete("LldapUser", "dirk-copy")
    bed.run(20)
    assert Directory(bed).has_user("dirk")
