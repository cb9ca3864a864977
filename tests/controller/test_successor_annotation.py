"""Tests the successor annotation, including one that a moved or renamed file still has."""

import pytest

from controller.api import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION
from controller.api.names import SUCCESSOR_ANNOTATION
from controller.configuration.values import Adoption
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
    assert Directory(bed).uuid("carol") != uuid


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
def test_named_successor_is_told_that_it_gets_the_account(annotates_first):
    bed = Bed()
    carol(bed, "team-a/carol", "team-b/carol" if annotates_first else None)
    carol(bed, "team-b/carol")
    carol(bed, "team-a/carol", "team-b/carol")
    assert bed.message(USER, "carol", "team-b").startswith(
        "user carol belongs to LldapUser team-a/carol: team-b/carol changes nothing. This object "
        "is the named successor, and gets the account when team-a/carol is deleted"
    )
    assert "team-b" not in bed.message(USER, "carol")
