"""Tests that memberships follow the manifests through deletions, restores and outages."""

import pytest

from controller.api import DRY_RUN_ANNOTATION
from controller.configuration.values import Adoption
from sandbox.lldap.faults import refuse
from tests.support.access import delete_unseen, groups_of, joins, make_groups, wait_out
from tests.support.backups import restore
from tests.support.lifecycle import VIRTUAL, becomes, delete, goes


@pytest.fixture
def bed(installed_bed):
    return installed_bed


def two_ways_into_wifi(bed, **spec):
    """Add ada to wifi through spec.groups, and ben through an explicit LldapMembership."""
    joins(bed, "ada", ["wifi"], **spec)
    bed.user("ben", **spec)
    bed.membership("ben", "wifi")
    becomes(bed, "LldapMembership", "ben-wifi")


def test_adopted_users_leave_their_groups_when_their_objects_are_deleted(bed):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    directory = make_groups(bed, "wifi")
    directory.make_user("ada")
    directory.make_user("ben")
    two_ways_into_wifi(bed)
    bed.delete("LldapUser", "")
    delete(bed, "LldapMembership", "ben-wifi")
    bed.until(lambda: not bed.names("LldapUser", "team-a"))
    assert directory.members("wifi") == set()
    assert bed.login("ada", "ada's own password") == 200


@pytest.mark.parametrize("order", [1, -1], ids=["groups first", "users first"])
def test_deleting_all_objects_with_retain_policy_keeps_group_members(bed, order):
    directory = make_groups(bed, "wifi", deletionPolicy="Retain")
    for name in ("ada", "ben"):
        joins(bed, name, ["wifi"], deletionPolicy="Retain")
    kinds = ("LldapGroup", "LldapMembership", "LldapUser")[::order]
    for kind in kinds:
        bed.delete(kind, "")
        bed.settle()
    bed.until(lambda: not any(bed.names(kind, "team-a") for kind in kinds))
    wait_out(bed)
    assert directory.members("wifi") == {"ada", "ben"}
    assert "removeUserFromGroup" not in bed.operations()


def test_exact_members_removes_account_declared_only_by_dry_run_user(bed):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    directory = make_groups(bed, "safe", exactMembers=True)
    bed.user("ada", groups=["safe"], annotations={DRY_RUN_ANNOTATION: "true"})
    becomes(bed, "LldapUser", "ada", ("True", "DryRun"))
    directory.make_user("ada", "safe")
    directory.make_user("ben", "safe")
    bed.run(700, step=700)
    wait_out(bed)
    assert directory.members("safe") == set()


def test_new_user_with_same_name_inherits_no_groups_from_orphaned_memberships(bed):
    joins(bed, "ada", ["lldap_admin"], VIRTUAL)
    delete_unseen(bed, "ada", "orphan", VIRTUAL)
    bed.start()
    goes(bed, "LldapUser", "ada", VIRTUAL)
    bed.clear_logs()
    joins(bed, "ada", [], VIRTUAL)
    wait_out(bed)
    assert groups_of(bed, "ada") == set()
    assert "addUserToGroup" not in bed.operations()
    assert bed.names("LldapMembership", VIRTUAL) == []


def test_user_recreated_under_new_object_name_within_deletion_delay_keeps_account(bed):
    bed.start(settings={"deletion_delay_seconds": 300})
    directory = make_groups(bed, "wifi", "choir")
    joins(bed, "ada", ["wifi"])
    directory.add("ada", "choir")
    bed.lldap.set_password("ada", "chosen by ada")
    uuid = directory.uuid("ada")
    bed.delete("LldapUser", "ada", cascade="foreground")
    bed.run(10, step=10)
    bed.user("ada", object="ada-lovelace", groups=["wifi"])
    becomes(bed, "LldapUser", "ada-lovelace")
    goes(bed, "LldapUser", "ada")
    bed.run(400, step=200)
    assert (directory.uuid("ada"), groups_of(bed, "ada")) == (uuid, {"wifi", "choir"})
    assert bed.login("ada", "chosen by ada") == 200
    assert "removeUserFromGroup" not in bed.operations()


@pytest.mark.parametrize("seen", [True, False], ids=["edited later", "edited at once"])
def test_group_removed_from_spec_groups_after_cluster_restore_is_revoked(bed, seen):
    make_groups(bed, "wifi", "safe")
    joins(bed, "ada", ["wifi", "safe"])
    bed.stop()
    restore(bed)
    bed.start()
    if seen:
        becomes(bed, "LldapUser", "ada")
    bed.merge("LldapUser", "ada", {"spec": {"groups": ["wifi"]}})
    becomes(bed, "LldapUser", "ada")
    assert groups_of(bed, "ada") == {"wifi"}
    wait_out(bed)
    assert bed.operations().count("removeUserFromGroup") == 1
    (view,) = bed.admin.get(bed.path("LldapMembership"))["items"]
    (owner,) = view["metadata"]["ownerReferences"]
    assert owner["uid"] == bed.get("LldapUser", "ada")["metadata"]["uid"]


def test_group_removal_completes_after_lldap_outage_although_user_object_is_deleted(bed):
    directory = make_groups(bed, "wifi")
    two_ways_into_wifi(bed, deletionPolicy="Retain")
    bed.lldap.hooks.append(refuse)
    bed.merge("LldapUser", "ada", {"spec": {"groups": []}})
    bed.delete("LldapMembership", "ben-wifi")
    bed.run(3, step=3)
    bed.delete("LldapUser", "")
    wait_out(bed)
    bed.lldap.hooks.clear()
    wait_out(bed)
    bed.until(lambda: not bed.names("LldapUser", "") + bed.names("LldapMembership", ""))
    assert directory.members("wifi") == set()
    assert directory.has_user("ada")
