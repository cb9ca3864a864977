"""Tests group memberships in the whole operator across clusters, restores, moves and upgrades."""

from collections import Counter

import pytest

from controller.api import INSTANCE_LABEL
from controller.api.names import GRANTS_ATTRIBUTE
from controller.configuration.values import Adoption
from controller.dispatch.dispatch import Dispatcher
from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import answer, on
from tests.lldap.answer_bodies import DATABASE
from tests.support import accounts, backups, beds
from tests.support.access import generate, groups_of, wait_out, warnings
from tests.support.bed import Bed
from tests.support.directory import Directory, reason_values

OWN = "lldap-system"
ADMINS, READERS = "default--lldap-admin", "default--lldap-strict-readonly"
VERIFIED = ("True", "Verified")


def allow(bed, group, *namespaces):
    bed.settle()
    bed.merge("LldapGroup", group, {"spec": {"allowedNamespaces": list(namespaces)}}, OWN)


def resync(bed):
    bed.run(610, step=610)
    wait_out(bed)


def forget_authors(bed, user):
    """Rewrite the account's record of grants in the older format, which names no authors."""
    values = reason_values(Directory(bed).user(user).attributes[GRANTS_ATTRIBUTE])
    Directory(bed).set_attribute(user, GRANTS_ATTRIBUTE, *values)


# --- other operators -------------------------------------------------------------------------


@pytest.mark.parametrize("state", ["managed", "retained", "of an older release"])
def test_two_clusters_do_not_remove_each_others_members_from_built_in_group(state):
    one = Bed()
    allow(one, READERS, "team-a")
    one.user("auth", groups=["lldap_strict_readonly"], deletionPolicy="Retain")
    one.run(3)
    if state == "retained":
        one.delete("LldapUser", "auth")
    if state == "of an older release":
        one.annotate("LldapUser", "auth", "paused")
        forget_authors(one, "auth")
    two = beds.SecondOperatorBed(one, "second", api=Bed(seed=2), cluster="cluster-2")
    allow(two, READERS, "team-b")
    two.user("media", "team-b", groups=["lldap_strict_readonly"])
    beds.run(1400, one, two, step=100)
    assert Directory(one).members("lldap_strict_readonly") == {"auth", "media"}
    assert "removeUserFromGroup" not in one.mutations() + two.mutations()


def test_exact_members_removes_admin_despite_forged_membership_status():
    # This cluster lacks deploy/policies, which would reject the forged status below.
    bed = Bed()
    bed.settle()
    bed.merge("LldapGroup", ADMINS, {"spec": {"exactMembers": True}}, OWN)
    admins = bed.get("LldapGroup", ADMINS, OWN)["status"]
    spec = {"userName": "x", "groupName": "x"}
    bed.apply("LldapMembership", "x", spec, "team-b", labels={INSTANCE_LABEL: "nowhere"})
    status = {"server": admins["server"], "groupId": admins["groupId"], "userId": "eve"}
    bed.forge("LldapMembership", "x", status, "team-b")
    Directory(bed).make_user("eve", "lldap_admin")
    resync(bed)
    assert Directory(bed).members("lldap_admin") == {"admin"}


# --- restores --------------------------------------------------------------------------------


@pytest.mark.parametrize("restart", [False, True], ids=["running", "restarted"])
def test_revoked_memberships_are_removed_again_after_database_restore(restart):
    bed = Bed()
    allow(bed, ADMINS, "team-a")
    for name in ("payroll", "vpn", "wiki", "choir"):
        bed.group(name)
    bed.user("nora", groups=["vpn"])
    bed.membership("nora", "payroll")
    bed.membership("nora", "wiki")
    bed.membership("nora", "lldap_admin", name="afternoon", expiresAt="2040-06-30")
    bed.run(3)
    Directory(bed).add("nora", "choir")
    backup = bed.lldap.snapshot()
    bed.merge("LldapMembership", "afternoon", {"spec": {"expiresAt": "2020-06-30"}})
    bed.run(3)
    bed.delete("LldapMembership", "afternoon")
    bed.delete("LldapMembership", "nora-payroll")
    bed.user("nora", groups=[])
    bed.run(3)
    bed.lldap.restore(backup)
    assert len(groups_of(bed, "nora")) == 5
    if restart:
        bed.start()
    resync(bed)
    assert groups_of(bed, "nora") == {"wiki", "choir"}
    assert bed.ready("LldapUser", "nora") == VERIFIED
    # The operator trusts the record of grants again, so nora keeps wiki when the LldapMembership
    # disappears without its finalizer having run.
    backups.force_delete(bed, "LldapMembership", "nora-wiki")
    resync(bed)
    assert groups_of(bed, "nora") == {"wiki", "choir"}


def test_admin_stays_in_lldap_admin_while_new_install_adopts_account_in_other_namespace():
    bed = Bed(adoption=Adoption.ALWAYS)
    allow(bed, ADMINS, "team-b")
    bed.user("nils", "team-b", groups=["lldap_admin"], deletionPolicy="Retain")
    bed.run(3)
    bed.delete("LldapUser", "nils", "team-b")
    bed.settle()
    bed.delete("LldapGroup", ADMINS, OWN)
    resync(bed)
    allow(bed, ADMINS, "team-a")
    bed.run(20, step=10)
    bed.user("nils", groups=["lldap_admin"])
    resync(bed)
    assert groups_of(bed, "nils") == {"lldap_admin"}
    assert "removeUserFromGroup" not in bed.mutations()


# --- moves and upgrades ----------------------------------------------------------------------


def move_payroll(bed):
    bed.group("payroll", exactMembers=True)
    bed.annotate("LldapGroup", "payroll", "successor", "team-a/payroll", "team-b")
    bed.run(3)
    bed.delete("LldapGroup", "payroll", "team-b")


@pytest.fixture
def payroll():
    bed = Bed()
    bed.group("payroll", "team-b")
    bed.user("bob", "team-b", groups=["payroll"])
    bed.run(3)
    return bed


def test_group_moved_to_other_namespace_loses_members_of_former_namespace(payroll):
    move_payroll(payroll)
    wait_out(payroll)
    assert payroll.ready("LldapGroup", "payroll") == VERIFIED
    assert Directory(payroll).members("payroll") == set()


def test_group_moved_before_upgrade_keeps_members_until_spec_changes(payroll):
    bed = payroll
    move_payroll(bed)
    bed.settle()
    forget_authors(bed, "bob")
    bed.start()
    resync(bed)
    assert Directory(bed).members("payroll") == {"bob"}
    (warning,) = warnings(bed, "MembersKept")
    assert "bob" in warning
    assert "bob" in bed.message("LldapGroup", "payroll")
    bed.group("payroll", exactMembers=False)
    bed.settle()
    assert Directory(bed).members("payroll") == set()


def test_retained_user_keeps_retained_group_when_both_move_to_other_namespace(payroll):
    bed = payroll
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    for kind, name in (("LldapUser", "bob"), ("LldapGroup", "payroll")):
        bed.merge(kind, name, {"spec": {"deletionPolicy": "Retain"}}, "team-b")
        bed.delete(kind, name, "team-b")
    bed.run(3)
    bed.user("bob", groups=["payroll"])
    bed.run(3)
    assert bed.ready("LldapUser", "bob") == VERIFIED
    Directory(bed).set_group_owner_attr("payroll", "invite default team-a/payroll")
    bed.group("payroll")
    resync(bed)
    assert bed.condition("LldapUser", "bob", "GroupsReady")["status"] == "True"
    assert "removeUserFromGroup" not in bed.mutations()


def test_user_reports_protected_account_when_namespace_can_no_longer_revoke_admin():
    bed = Bed()
    bed.user("carol", OWN, groups=["lldap_admin"])
    bed.run(3)
    bed.start(settings={"virtual_group_namespace": "team-b"})
    bed.user("carol", OWN, groups=[])
    resync(bed)
    assert groups_of(bed, "carol") == {"lldap_admin"}
    assert bed.ready("LldapUser", "carol", OWN) == ("False", "ProtectedAccount")
    Directory(bed).remove("carol", "lldap_admin")
    resync(bed)
    assert bed.ready("LldapUser", "carol", OWN) == VERIFIED


# --- limits on other namespaces --------------------------------------------------------------


def test_include_groups_adds_admins_only_while_lldap_admin_allows_namespace():
    bed = Bed()
    Directory(bed).make_user("boss", "lldap_admin")
    bed.group("ops", allowedNamespaces=["*"], includeGroups=["lldap_admin"])
    bed.run(3)
    assert Directory(bed).members("ops") == set()
    assert f'[team-a]" to the spec of LldapGroup {OWN}/{ADMINS}' in bed.message("LldapGroup", "ops")
    allow(bed, ADMINS, "team-a")
    bed.run(3)
    assert Directory(bed).members("ops") == {"boss"}
    allow(bed, ADMINS, "team-b")
    bed.run(3)
    assert Directory(bed).members("ops") == set()


def test_admins_included_before_upgrade_stay_in_group_until_spec_changes():
    bed = Bed()
    Directory(bed).make_user("boss", "lldap_admin")
    allow(bed, ADMINS, "team-a")
    bed.group("ops", allowedNamespaces=["*"], includeGroups=["lldap_admin"])
    bed.run(3)
    forget_authors(bed, "boss")
    bed.merge("LldapGroup", ADMINS, {"spec": {"allowedNamespaces": None}}, OWN)
    bed.start()
    resync(bed)
    assert Directory(bed).members("ops") == {"boss"}
    assert {"boss" in each for each in warnings(bed, "MembersKept")} == {True}
    assert bed.ready("LldapGroup", "ops") == VERIFIED
    bed.merge("LldapGroup", "ops", {"spec": {"exactMembers": False}})
    bed.settle()
    assert Directory(bed).members("ops") == set()


def lose_record(bed, user):
    with bed.lldap.database() as store:
        store.update(store.state.users, user, columns={}, remove=[GRANTS_ATTRIBUTE], insert={})


@pytest.mark.parametrize(("is_old", "members"), [(False, set()), (True, {"boss"})])
def test_included_admin_with_grant_recovered_from_status_stays_only_if_kept_since_upgrade(
    is_old, members
):
    bed = Bed()
    allow(bed, ADMINS, "team-a")
    bed.user("boss", OWN, groups=["lldap_admin"])
    bed.group("ops", allowedNamespaces=["*"], includeGroups=["lldap_admin"])
    bed.run(3)
    assert Directory(bed).members("ops") == {"boss"}
    bed.merge("LldapGroup", ADMINS, {"spec": {"allowedNamespaces": ["team-b"]}}, OWN)
    if is_old:
        forget_authors(bed, "boss")
        bed.start()
        resync(bed)
    lose_record(bed, "boss")
    bed.start()
    resync(bed)
    assert Directory(bed).members("ops") == members


def test_moved_group_loses_member_of_former_namespace_whose_grant_is_recovered_from_status(payroll):
    move_payroll(payroll)
    payroll.settle()
    assert Directory(payroll).members("payroll") == {"bob"}
    lose_record(payroll, "bob")
    payroll.start()
    resync(payroll)
    assert Directory(payroll).members("payroll") == set()


def test_group_of_other_namespace_gets_no_members_by_reusing_name_of_renamed_group():
    bed = Bed()
    bed.group("devs")
    bed.user("alice", groups=["devs"])
    bed.user("bob")
    bed.membership("bob", "devs")
    bed.group("wiki", includeGroups=["devs"], allowedNamespaces=["*"])
    bed.run(3)
    bed.group("devs", displayName="engineers")
    bed.run(3)
    bed.group("devs", "team-b", allowedNamespaces=["*"])
    resync(bed)
    assert groups_of(bed, "alice") == groups_of(bed, "bob") == {"engineers", "wiki"}
    groups_ready = bed.condition("LldapUser", "alice", "GroupsReady")
    assert groups_ready["message"].startswith("renamed: devs to engineers.")
    assert "renamed group" in bed.message("LldapMembership", "bob-devs")


# --- adopted accounts -------------------------------------------------------------------------


def former_carol(namespace):
    """Return a test bed with the account carol, retained from an LldapUser in `namespace`."""
    bed = Bed(adoption=Adoption.IF_UNPRIVILEGED)
    allow(bed, ADMINS, "team-a")
    bed.group("payroll")
    bed.group("wiki", includeGroups=["payroll"])
    bed.user("carol", namespace, deletionPolicy="Retain")
    bed.run(3)
    bed.delete("LldapUser", "carol", namespace)
    bed.run(3)
    return bed


def test_adopted_account_joins_no_group_until_password_is_replaced():
    bed = former_carol("team-a")
    secret = {"passwordPolicy": "Manage", "passwordSecretRef": {"name": "later"}}
    bed.user("carol", groups=["lldap_admin"], **secret)
    bed.membership("carol", "payroll")
    resync(bed)
    assert groups_of(bed, "carol") == set()
    assert "new password" in bed.message("LldapMembership", "carol-payroll")
    bed.secret("later", "the new password")
    bed.run(3)
    assert groups_of(bed, "carol") == {"lldap_admin", "payroll", "wiki"}


def test_account_adopted_from_other_namespace_becomes_admin_only_after_invitation():
    bed = former_carol("team-b")
    bed.user("carol", groups=["lldap_admin", "payroll"], **generate("carol"))
    resync(bed)
    assert groups_of(bed, "carol") == {"payroll", "wiki"}
    assert "another namespace" in bed.condition("LldapUser", "carol", "GroupsReady")["message"]
    Directory(bed).set_owner_attr("carol", "invite default team-a/carol")
    resync(bed)
    assert "lldap_admin" in groups_of(bed, "carol")


def test_parent_group_loses_members_of_deleted_included_group_after_deletion_delay():
    bed = Bed(recycle_bin_seconds=3600, deletion_delay_seconds=30)
    bed.group("team")
    bed.group("vpn", includeGroups=["team"])
    bed.user("ana", groups=["team"])
    bed.run(3)
    bed.delete("LldapGroup", "team")
    bed.run(20, step=10)
    assert groups_of(bed, "ana") == {"team", "vpn"}
    bed.run(20, step=10)
    assert Directory(bed).members("vpn") == set()


# --- memberships -----------------------------------------------------------------------------


def test_user_leaves_group_when_replacement_membership_is_deleted_before_reconcile():
    bed = Bed()
    bed.group("staff")
    bed.user("alice")
    bed.membership("alice", "staff", name="first")
    bed.run(30, step=15)
    bed.delete("LldapMembership", "first")
    bed.membership("alice", "staff", name="second")
    # Let the informers receive the changes, but keep the workers from reconciling them.
    bed.has_looked = lambda: False
    bed.settle()
    del bed.has_looked
    while bed.exists("LldapMembership", "first"):
        assert bed.operator.pool.try_step()
    assert groups_of(bed, "alice") == {"staff"}
    bed.delete("LldapMembership", "second")
    bed.run(3)
    assert groups_of(bed, "alice") == set()


def test_retained_user_keeps_spec_group_when_namespace_with_membership_is_deleted():
    bed = Bed()
    bed.group("red", "team-b", allowedNamespaces=["*"])
    bed.user("cyd", groups=["red"], deletionPolicy="Retain")
    bed.membership("cyd", "red")
    bed.run(3)
    bed.delete_namespace("team-a")
    resync(bed)
    assert not bed.exists("LldapUser", "cyd")
    assert groups_of(bed, "cyd") == {"red"}


def test_membership_keeps_unmanaged_account_in_exact_members_group_and_is_ready():
    bed = Bed()
    bed.group("crew")
    bed.settle()
    Directory(bed).make_user("mona", "crew")
    bed.group("crew", exactMembers=True)
    bed.membership("mona", "crew")
    wait_out(bed)
    assert bed.ready("LldapMembership", "mona-crew") == VERIFIED
    assert groups_of(bed, "mona") == {"crew"}


def test_expiring_membership_warns_in_advance_when_spec_groups_also_names_group():
    bed = Bed()
    bed.group("vpn")
    bed.user("alice", groups=["vpn"])
    bed.user("bob")
    for user in ("alice", "bob"):
        bed.membership(user, "vpn", expiresAt="2040-01-01")
    resync(bed)
    (warning,) = warnings(bed, "ExpiryBlocked")
    assert warning.startswith("alice in vpn: It has an expiry, but the user will stay after that")


def test_dry_run_of_exact_members_names_member_just_added_in_lldap():
    bed = Bed()
    bed.settle()
    Directory(bed).make_user("eve", "lldap_admin")
    bed.annotate("LldapGroup", ADMINS, "dry-run", "true", OWN)
    bed.merge("LldapGroup", ADMINS, {"spec": {"exactMembers": True}}, OWN)
    bed.settle()
    assert "would do: take eve out of lldap_admin" in bed.message("LldapGroup", ADMINS, OWN)
    assert bed.mutations() == []


# --- cost and limits -------------------------------------------------------------------------


def test_removing_group_from_spec_groups_reconciles_user_membership_and_group_once(monkeypatch):
    passes, reconcile = Counter(), Dispatcher.reconcile

    def counted(self, kind, key):
        passes[kind.kind] += 1
        return reconcile(self, kind, key)

    monkeypatch.setattr(Dispatcher, "reconcile", counted)
    bed = Bed()
    for name in "abc":
        bed.group(name)
    bed.user("alice", groups=list("abc"))
    bed.run(60, step=20)
    passes.clear()
    bed.user("alice", groups=list("ab"))
    bed.run(60, step=20)
    assert groups_of(bed, "alice") == set("ab")
    assert passes == {"LldapUser": 1, "LldapMembership": 1, "LldapGroup": 1}


def test_group_member_count_is_written_once_when_many_users_join():
    bed = Bed()
    bed.group("staff")
    bed.settle()
    bed.clear_logs()
    for number in range(8):
        bed.user(f"user{number}", groups=["staff"])
        bed.run(1)
    bed.run(20, step=10)
    assert bed.get("LldapGroup", "staff")["status"]["memberCount"] == 8
    assert sum("/lldapgroups/" in path for _, path in bed.api_writes()) == 1
    bed.delete("LldapUser", "user0")
    bed.run(20, step=10)
    assert bed.get("LldapGroup", "staff")["status"]["memberCount"] == 7


def test_per_account_memory_is_bounded_by_existing_objects_and_accounts():
    bed, names = Bed(), [f"n{number}" for number in range(6)]
    bed.group("staff", allowedNamespaces=["*"])
    bed.group("vpn", allowedNamespaces=["*"])
    for name in names:
        bed.admin.post("/api/v1/namespaces", {"metadata": {"name": name}})
    for groups in (["staff", "vpn"], ["vpn"]):
        for name in names:
            bed.user(name, name, groups=groups, deletionPolicy="Retain")
        bed.run(3)
    members = bed.operator.reconcilers.user.groups.members
    # One item is kept for each of the six LldapUsers and five LldapGroups.
    assert len(members.confirmation._known) == len(names) + 5
    for name in names:
        bed.delete("LldapUser", name, name)
        bed.settle()
        Directory(bed).delete_user(name)
    accounts.resync(bed)
    assert members.records._last_seen == {}


def test_user_reports_too_many_groups_when_grant_record_exceeds_database_limit(monkeypatch):
    monkeypatch.setattr("controller.reconcilers.membership.writer.MARIADB_ATTRIBUTE_BYTES", 100)
    bed = Bed()
    bed.group("staff")
    bed.user("alice")
    bed.settle()
    words = f"{DATABASE}1406 (22001): Data too long for column 'user_attribute_value' at row 1`"
    refusal = {"data": None, "errors": [{"message": words, "path": ["updateUser"]}]}
    bed.lldap.hooks.append(on("updateUser", answer(Response.of_json(200, refusal)), times=9))
    bed.user("alice", groups=["staff"])
    bed.settle()
    assert "user alice is in too many groups" in bed.message("LldapUser", "alice")
    assert groups_of(bed, "alice") == set()
