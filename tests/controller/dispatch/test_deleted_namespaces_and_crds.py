"""Tests for the effect on lldap of deleting a namespace or the operator's CRDs."""

import pytest

from controller.api import KINDS
from controller.configuration.values import Adoption
from tests.support.directory import Directory
from tests.support.lifecycle import CRDS, VIRTUAL, alice_in_devs, becomes, delete, served


@pytest.fixture
def bed(installed_bed):
    return installed_bed


def test_deleting_namespace_applies_deletion_policy_of_each_object(bed):
    bed.configure(recycle_bin_seconds=0)
    directory = alice_in_devs(bed)
    bed.user("bob", deletionPolicy="Retain", groups=["devs"])
    bed.until(lambda: directory.members("devs") == {"alice", "bob"})
    bed.delete_namespace("team-a")
    bed.until(lambda: not any(bed.names(kind.kind, "team-a") for kind in KINDS))
    assert not directory.has_user("alice")
    assert not directory.has_group("devs")
    assert directory.has_user("bob")


def test_deleted_objects_keep_lldap_entries_while_operator_namespace_is_terminating(bed):
    directory = alice_in_devs(bed)
    # An object with a third-party finalizer keeps the namespace Terminating, as a Pod would.
    metadata = {"finalizers": ["example.org/audit"]}
    bed.apply("LldapUser", "keeper", {**KEEPER}, VIRTUAL, **metadata)
    bed.delete_namespace(VIRTUAL)
    delete(bed, "LldapUser", "alice")
    delete(bed, "LldapGroup", "devs")
    assert bed.login("alice", "first-password") == 200
    assert directory.members("devs") == {"alice"}


KEEPER = {"username": "keeper", "email": "keeper@example.org", "passwordPolicy": "Ignore"}


def test_deleting_crds_keeps_accounts_groups_and_attributes_in_lldap(bed, caplog):
    directory = alice_in_devs(bed)
    bed.schema("costcenter", deletionPolicy="Delete")
    becomes(bed, "LldapAttributeSchema", "user-costcenter")
    bed.user("bob", groups=["devs"])
    bed.until(lambda: directory.members("devs") == {"alice", "bob"})
    for kind in KINDS:
        bed.admin.delete(f"{CRDS}/{kind.crd_name}")
    bed.until(lambda: not any(served(bed, kind.crd_name) for kind in KINDS))
    assert bed.login("alice", "first-password") == 200
    assert directory.members("devs") == {"alice", "bob"}
    assert "user attribute costcenter" in directory.dump()
    assert "default--lldap-admin is tried again" not in caplog.text
    # Reinstall the CRDs, and let the operator adopt the entries that stayed in lldap.
    bed.install_definitions()
    bed.start(settings={"adoption": Adoption.ALWAYS})
    alice_in_devs(bed)
    assert bed.login("alice", "first-password") == 200
    assert Directory(bed).members("devs") == {"alice", "bob"}
