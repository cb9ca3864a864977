"""Tests deleting the namespace `people` by mistake, in the setup for a single admin."""

import pytest

from controller.configuration.values import Adoption
from tests.controller.reconcilers.recyclebin.helpers import USER, VERIFIED
from tests.support import accounts
from tests.support.access import generate, groups_of, password_in
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.lldap_session import ADMIN_PASSWORD

HERS = "a password of her own"
ONCE = {"passwordPolicy": "GenerateOnce"}


def create_namespace(bed):
    body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "people"}}
    bed.admin.post("/api/v1/namespaces", body)


def apply_people(bed, adopted):
    """Create the namespace `people` and apply all of its objects.

    alice, bob and the group family already exist in lldap, and `adopted` holds extra spec fields
    for them. alice and carol are admins.
    """
    create_namespace(bed)
    bed.schema("room", deletionPolicy="Delete")
    bed.group("family", **adopted)
    bed.group("media")
    bed.user("alice", email="alice@by-hand.example", groups=["family", "lldap_admin"], **adopted)
    bed.user("bob", email="bob@by-hand.example", groups=["family", "media"], **adopted)
    room = accounts.attributes(room=["7"])
    bed.user("carol", groups=["family", "media", "lldap_admin"], attributes=room, **ONCE)
    bed.user("wiki", groups=["lldap_strict_readonly"], **generate("wiki"))
    bed.membership("guest", "media")
    bed.run(150, step=50)


def move_in(adopted):
    bed = Bed(
        virtual_group_namespace="people",
        allow_unmanaged_references=True,
        deletion_delay_seconds=300,
        recycle_bin_seconds=7 * 86_400,
        adoption=Adoption.IF_UNPRIVILEGED,
    )
    bed.home, directory = "people", Directory(bed)
    directory.make_group("family")
    directory.make_user("alice", "family", "lldap_admin")
    directory.make_user("bob", "family")
    directory.make_user("guest")
    apply_people(bed, adopted)
    directory.make_user("aunt", "media")
    directory.make_group("club", "carol")
    bed.lldap.set_password("carol", HERS)
    bed.run(20, step=20)
    return bed


def everything(bed):
    """Return each account's uuid, address, attributes and groups."""
    return {
        name: (columns["uuid"], columns["mail"], attributes, groups_of(bed, name[5:]))
        for name, row in Directory(bed).kept().items()
        if isinstance(row, tuple) and name.startswith("user ")
        for columns, attributes, *_ in [row]
    }


@pytest.mark.parametrize("adopted", [{}, {"deletionPolicy": "Delete"}], ids=["export", "Delete"])
@pytest.mark.parametrize("seconds", [200, 3600], ids=["within the delay", "after the delay"])
def test_reapplying_deleted_namespace_restores_accounts_attributes_and_groups(seconds, adopted):
    bed = move_in(adopted)
    before = everything(bed)

    bed.delete_namespace("people")
    bed.run(20, step=10)
    bed.run(seconds, step=seconds / 4)
    assert bed.login("admin", ADMIN_PASSWORD) == 200
    assert bed.login("alice", "alice's own password") == 200
    assert "lldap_admin" in groups_of(bed, "alice") & groups_of(bed, "admin")

    apply_people(bed, adopted)
    assert everything(bed) == before
    assert {bed.ready(USER, name) for name in bed.names(USER, "people")} == {VERIFIED}
    assert bed.login("alice", "alice's own password") == 200
    assert bed.login("wiki", password_in(bed, "wiki")) == 200
    # After the deletion delay, the lock-out has replaced carol's own password. She then logs in
    # with the newly generated password from her Secret.
    carols = HERS if seconds < 300 else password_in(bed, "carol-password")
    assert bed.login("carol", carols) == 200
    assert (bed.login("bob", "bob's own password") == 200) == (seconds < 300 or not adopted)


@pytest.mark.parametrize("deleted", ["her object", "the namespace, which comes back without her"])
def test_adopted_admin_with_delete_policy_is_locked_out_when_not_reapplied(deleted):
    bed = move_in({"deletionPolicy": "Delete"})
    if deleted == "her object":
        bed.delete(USER, "alice")
    else:
        bed.delete_namespace("people")
        bed.run(400, step=100)
        create_namespace(bed)
    bed.run(1500, step=300)
    assert (bed.login("alice", "alice's own password"), groups_of(bed, "alice")) == (401, set())
