"""Tests that objects keep their accounts and groups when the id of a running cluster changes.

The id changes when LLDAP_CLUSTER_ID is added, edited or removed. test_rebuild.py covers a new
cluster, whose objects have other uids.
"""

import re

import pytest

from controller.access.grants import stored_values
from controller.api import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION
from controller.configuration.values import Adoption
from controller.kubernetes.cluster import KUBE_SYSTEM
from tests.support import beds
from tests.support.access import groups_of
from tests.support.backups import rebuild_cluster
from tests.support.bed import HASH_KEY
from tests.support.commandline import run_on, settings_of
from tests.support.directory import Directory
from tests.support.oneadmin import GROUP, PAST_THE_DELAY, USER, wait
from tests.support.setups import DEFAULTS, ONE_ADMIN, bed_for

NEW = {"cluster": "home"}
MEMBERSHIP = "LldapMembership"
VERIFIED = ("True", "Verified")
ALL_GROUPS = {"staff", "chess", "everybody"}


def default_id(bed):
    return bed.admin.get(KUBE_SYSTEM)["metadata"]["uid"]


def with_default_id(setup, **settings):
    """Return a bed whose cluster id is the uid of its namespace kube-system."""
    uid = default_id(bed_for(setup))
    bed = bed_for(setup, cluster=uid, default_cluster=uid, **settings)
    assert default_id(bed) == uid
    return bed


@pytest.fixture(params=[DEFAULTS, ONE_ADMIN])
def bed(request):
    """Return a bed in which bob is in one group by each of the three causes of a membership."""
    bed = with_default_id(request.param)
    bed.group("staff")
    bed.group("chess")
    bed.group("everybody", includeGroups=["staff"])
    bed.secret("bob", b"bob's password")
    reference = {"name": "bob"}
    bed.user("bob", groups=["staff"], passwordPolicy="Manage", passwordSecretRef=reference)
    bed.membership("bob", "chess", name="bob-chess")
    wait(bed, 100)
    assert groups_of(bed, "bob") == ALL_GROUPS
    return bed


def restart(bed, settings, **options):
    bed.clear_logs()
    bed.start(settings=settings, **options)
    wait(bed, 100)


def output_of(bed, *command, **settings):
    """Run a command with the new cluster id, and return its output."""
    environ = settings_of(bed) | {"LLDAP_CLUSTER_ID": "home"} | settings
    return run_on(bed, *command, environ=environ).said


def warnings(bed):
    return [note for _, kind, _, note in bed.events.seen if kind == "Warning"]


@pytest.mark.parametrize("is_listed", [False, True], ids=["alone", "with dead clusters"])
def test_new_cluster_id_rewrites_only_the_operators_attributes(bed, is_listed):
    before = Directory(bed).uuid("bob")
    restart(bed, NEW | {"dead_clusters": frozenset([default_id(bed)] * is_listed)})
    assert warnings(bed) == []
    assert bed.ready(USER, "bob") == VERIFIED
    assert bed.ready(GROUP, "staff") == VERIFIED
    assert bed.ready("LldapMembership", "bob-chess") == VERIFIED
    assert set(bed.mutations()) == {"updateUser", "updateGroup"}
    assert Directory(bed).owner_attr("bob").startswith("created home ")
    assert Directory(bed).group_owner_attr("staff").startswith("created home ")
    assert Directory(bed).uuid("bob") == before
    assert bed.login("bob", "bob's password") == 200
    bed.clear_logs()
    wait(bed, 700)
    assert bed.mutations() == []


def test_chosen_cluster_id_can_be_removed_once_dead_clusters_lists_it(bed):
    restart(bed, NEW)
    restart(bed, {"dead_clusters": frozenset({"home"})})
    assert Directory(bed).owner_attr("bob").startswith(f"created {default_id(bed)} ")
    assert warnings(bed) == []


@pytest.mark.parametrize("hash_key", [HASH_KEY, None], ids=["hash key", "no hash key"])
def test_memberships_from_before_the_new_cluster_id_can_be_revoked(bed, hash_key):
    restart(bed, NEW, hash_key=hash_key)
    assert Directory(bed).owner_attr("bob").startswith("created home ")
    assert groups_of(bed, "bob") == ALL_GROUPS
    bed.merge(USER, "bob", {"spec": {"groups": []}})
    bed.delete("LldapMembership", "bob-chess")
    wait(bed, 100)
    assert groups_of(bed, "bob") == set()


@pytest.mark.parametrize("how", ["disabled", "deleted"])
def test_lock_out_that_arrives_together_with_the_new_cluster_id_takes_effect(bed, how):
    if how == "disabled":
        bed.merge(USER, "bob", {"spec": {"disabled": True}})
    else:
        bed.delete(USER, "bob")
    restart(bed, NEW)
    wait(bed, PAST_THE_DELAY)
    assert bed.login("bob", "bob's password") == 401
    assert Directory(bed).members("staff") == set()


def test_paused_user_gets_the_new_cluster_id_only_when_it_is_resumed(bed):
    bed.annotate(USER, "bob", PAUSED_ANNOTATION)
    restart(bed, NEW)
    assert Directory(bed).owner_attr("bob").startswith(f"created {default_id(bed)} ")
    assert groups_of(bed, "bob") == ALL_GROUPS
    bed.annotate(USER, "bob", PAUSED_ANNOTATION, "false")
    wait(bed)
    assert Directory(bed).owner_attr("bob").startswith("created home ")


def test_account_that_was_retained_under_the_default_id_is_taken_back(bed):
    bed.user("ann", deletionPolicy="Retain")
    wait(bed)
    bed.delete(USER, "ann")
    wait(bed)
    restart(bed, NEW | {"adoption": Adoption.NEVER})
    bed.user("ann")
    wait(bed)
    assert bed.ready(USER, "ann") == VERIFIED


@pytest.mark.parametrize("annotation", [None, PAUSED_ANNOTATION, DRY_RUN_ANNOTATION])
def test_doctor_has_no_finding_about_an_account_that_still_has_the_default_id(bed, annotation):
    """Without an annotation, `doctor` runs after the rollout and before the first reconcile."""
    if annotation:
        bed.annotate(USER, "bob", annotation)
        restart(bed, NEW)
    said = output_of(bed, "doctor")
    assert "can log in" in said
    assert not re.search(r"^\w+ +cluster ", said, re.MULTILINE)


def test_account_that_was_deleted_under_the_default_id_is_locked_out_and_can_be_restored():
    bed = with_default_id(ONE_ADMIN)
    bed.user("ann")
    wait(bed)
    bed.lldap.set_password("ann", "ann's password")
    uuid = Directory(bed).uuid("ann")
    bed.delete(USER, "ann")
    wait(bed)
    restart(bed, NEW)
    wait(bed, PAST_THE_DELAY)
    assert bed.login("ann", "ann's password") == 401
    bed.user("ann")
    wait(bed)
    assert bed.ready(USER, "ann") == VERIFIED
    assert Directory(bed).uuid("ann") == uuid


def test_release_removes_an_owner_attribute_that_still_has_the_default_id(bed):
    output_of(bed, "release", "--namespace", bed.home)
    assert not Directory(bed).owner_attr("bob")


# --- A membership of an account that has no LldapUser ---


def with_guest(*, has_group_object, cluster=None, **spec):
    """Return a bed in which an LldapMembership has added the hand-made account guest to wiki."""
    bed = with_default_id(DEFAULTS, allow_unmanaged_references=True)
    if cluster:
        restart(bed, {"cluster": cluster})
    Directory(bed).make_user("guest")
    if has_group_object:
        bed.group("wiki")
    else:
        Directory(bed).make_group("wiki")
    bed.membership("guest", "wiki", **spec)
    wait(bed, 100)
    assert groups_of(bed, "guest") == {"wiki"}
    return bed


with_and_without_group_object = pytest.mark.parametrize("has_group_object", [True, False])
OFFICE = {"cluster": "office"}
OFFICE_AFTER_HOME = OFFICE | {"dead_clusters": frozenset({"home"})}


@with_and_without_group_object
def test_membership_from_under_the_default_id_ends_without_a_second_setting(has_group_object):
    bed = with_guest(has_group_object=has_group_object)
    restart(bed, NEW)
    bed.delete(MEMBERSHIP, "guest-wiki")
    wait(bed)
    assert groups_of(bed, "guest") == set()
    assert warnings(bed) == []


@with_and_without_group_object
def test_deleted_membership_of_a_chosen_id_is_reported_and_ends_once_listed(has_group_object):
    bed = with_guest(has_group_object=has_group_object, cluster="home")
    restart(bed, OFFICE)
    assert "guest in wiki" in output_of(bed, "doctor", LLDAP_CLUSTER_ID="office")
    bed.delete(MEMBERSHIP, "guest-wiki")
    wait(bed)
    assert groups_of(bed, "guest") == {"wiki"}
    assert any(re.search("stays .* id home.* LLDAP_DEAD_CLUSTERS", each) for each in warnings(bed))
    said = output_of(bed, "doctor", LLDAP_CLUSTER_ID="office")
    assert re.search("ACTION  cluster home: .*guest in wiki", said)
    assert "LLDAP_DEAD_CLUSTERS=home" in said
    restart(bed, OFFICE_AFTER_HOME)
    assert groups_of(bed, "guest") == set()
    bed.clear_logs()
    wait(bed, 700)
    assert bed.mutations() == []


@with_and_without_group_object
def test_expired_membership_of_a_chosen_id_is_reported_and_ends_once_listed(has_group_object):
    bed = with_guest(has_group_object=has_group_object, cluster="home")
    restart(bed, OFFICE)
    bed.merge(MEMBERSHIP, "guest-wiki", {"spec": {"expiresAt": "2001-01-01T00:00:00Z"}})
    wait(bed)
    assert "LLDAP_DEAD_CLUSTERS" in bed.message(MEMBERSHIP, "guest-wiki")
    restart(bed, OFFICE_AFTER_HOME)
    assert groups_of(bed, "guest") == set()


def test_retained_membership_of_a_chosen_id_stays_once_the_id_is_listed():
    bed = with_guest(has_group_object=False, cluster="home", deletionPolicy="Retain")
    restart(bed, OFFICE)
    bed.delete(MEMBERSHIP, "guest-wiki")
    wait(bed)
    restart(bed, OFFICE_AFTER_HOME)
    assert groups_of(bed, "guest") == {"wiki"}


def test_membership_of_a_user_in_conflict_ends_once_the_chosen_id_is_listed(bed):
    restart(bed, NEW)
    restart(bed, OFFICE)
    bed.delete(MEMBERSHIP, "bob-chess")
    wait(bed)
    restart(bed, OFFICE_AFTER_HOME)
    assert groups_of(bed, "bob") == ALL_GROUPS - {"chess"}


def test_deleting_a_membership_in_one_cluster_leaves_the_same_one_of_another_intact():
    bed = with_guest(has_group_object=False, cluster="home")
    before = stored_values(bed.operator.mirror.user("guest"))
    other = beds.SecondOperatorBed(
        bed, "other", api=bed_for(DEFAULTS, seed=2), allow_unmanaged_references=True, **OFFICE
    )
    other.membership("guest", "wiki")
    beds.run(100, other, bed, step=20)
    assert other.ready(MEMBERSHIP, "guest-wiki") == VERIFIED
    other.delete(MEMBERSHIP, "guest-wiki")
    beds.run(100, other, bed, step=20)
    assert groups_of(bed, "guest") == {"wiki"}
    assert set(before) <= set(stored_values(bed.operator.mirror.user("guest")))


# --- Other clusters ---


def test_doctor_reports_a_fault_when_a_chosen_cluster_id_is_replaced(bed):
    restart(bed, NEW)
    assert "WRONG   cluster id" in output_of(bed, "doctor", LLDAP_CLUSTER_ID="office")


def test_doctor_reports_a_fault_in_a_rebuild_of_a_cluster_that_had_the_default_id(bed):
    rebuild_cluster(bed, **NEW, default_cluster=None)
    bed.user("bob")
    wait(bed)
    assert "WRONG   cluster id" in output_of(bed, "doctor")


@pytest.mark.parametrize("command", [["export", "--undeclared"], ["access"]], ids=" ".join)
def test_command_does_not_take_the_former_cluster_id_for_another_cluster(bed, command):
    before = output_of(bed, *command, LLDAP_CLUSTER_ID=default_id(bed))
    assert output_of(bed, *command) == before


def test_object_of_the_same_name_in_another_cluster_still_reports_conflict(bed):
    api = bed_for(DEFAULTS, seed=2)
    api.admin.post("/api/v1/namespaces", {"metadata": {"name": "people"}})
    api.user("bob", bed.home)
    other = beds.SecondOperatorBed(bed, "other", api=api, **NEW)
    beds.run(100, other, bed, step=20)
    assert other.ready(USER, "bob", bed.home) == ("False", "Conflict")
    assert Directory(bed).owner_attr("bob").startswith(f"created {default_id(bed)} ")


def test_account_in_a_built_in_group_gets_the_new_cluster_id_and_can_leave_groups(bed):
    """An admin has added a team's account to a built-in group that does not allow the team."""
    bed.group("wiki", "team-b")
    bed.user("app", "team-b", groups=["wiki"])
    wait(bed)
    Directory(bed).add("app", "lldap_strict_readonly")
    restart(bed, NEW)
    assert bed.ready(USER, "app", "team-b") == VERIFIED
    assert Directory(bed).owner_attr("app").startswith("created home ")
    bed.merge(USER, "app", {"spec": {"groups": [], "email": "new@example.org"}}, "team-b")
    wait(bed)
    assert groups_of(bed, "app") == {"lldap_strict_readonly"}
    assert bed.ready(USER, "app", "team-b") == ("False", "ProtectedAccount")


def test_copy_of_a_cluster_with_another_chosen_id_cannot_delete_the_originals_account(bed):
    """A copy from an etcd snapshot has the same objects with the same uids."""
    restart(bed, NEW)
    restart(bed, {"cluster": "copy"})
    assert bed.ready(USER, "bob") == ("False", "Conflict")
    assert "of cluster home" in bed.message(USER, "bob")
    assert bed.mutations() == []
    bed.delete(USER, "bob")
    wait(bed, PAST_THE_DELAY)
    assert Directory(bed).owner_attr("bob").startswith("created home ")
    assert bed.login("bob", "bob's password") == 200
    assert groups_of(bed, "bob") == ALL_GROUPS


def test_membership_that_a_copy_has_deleted_stays_in_the_original_and_loses_its_mark(bed):
    """The copy marks the original's grant as ended, because it may be its own former grant."""
    restart(bed, NEW)
    before = stored_values(bed.operator.mirror.user("bob"))
    snapshot = bed.get(MEMBERSHIP, "bob-chess")
    restart(bed, {"cluster": "copy"})
    bed.delete(MEMBERSHIP, "bob-chess")
    wait(bed)
    assert groups_of(bed, "bob") == ALL_GROUPS
    assert stored_values(bed.operator.mirror.user("bob")) != before
    bed.apply(MEMBERSHIP, "bob-chess", snapshot["spec"], bed.home)
    restart(bed, NEW)
    assert groups_of(bed, "bob") == ALL_GROUPS
    assert set(before) - {"revision 1"} <= set(stored_values(bed.operator.mirror.user("bob")))


def test_chosen_cluster_id_is_replaced_once_dead_clusters_lists_it(bed):
    restart(bed, NEW)
    restart(bed, {"cluster": "office", "dead_clusters": frozenset({"home"})})
    assert bed.ready(USER, "bob") == VERIFIED
    assert Directory(bed).owner_attr("bob").startswith("created office ")
    assert bed.login("bob", "bob's password") == 200
    assert groups_of(bed, "bob") == ALL_GROUPS
