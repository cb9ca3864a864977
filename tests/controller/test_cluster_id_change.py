"""Tests that objects keep their accounts and groups when the id of a running cluster changes.

The id changes when LLDAP_CLUSTER_ID is added, edited or removed. test_rebuild.py covers a new
cluster, whose objects have other uids.
"""

import re

import pytest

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
from tests.support.setups import DEFAULTS, ONE_ADMIN, bed_for, with_both_setups

# The default id is the uid of the namespace kube-system.
CLUSTER = "5b1d7c0e-3a52-4f69-9c1e-7d20a4e8b6f3"
NEW = {"cluster": "home"}
DECLARED = NEW | {"dead_clusters": frozenset({CLUSTER})}
VERIFIED = ("True", "Verified")
ALL_GROUPS = {"staff", "chess", "everybody"}


@pytest.fixture(params=[DEFAULTS, ONE_ADMIN])
def bed(request):
    """Return a bed in which bob is in one group by each of the three causes of a membership."""
    bed = bed_for(request.param, cluster=CLUSTER)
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


@pytest.mark.parametrize("settings", [NEW, DECLARED], ids=["alone", "with dead clusters"])
def test_new_cluster_id_rewrites_only_the_operators_attributes(bed, settings):
    before = Directory(bed).uuid("bob")
    restart(bed, settings)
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


def test_new_cluster_id_warns_until_dead_clusters_lists_the_former_id(bed):
    restart(bed, NEW)
    assert len(warnings(bed)) == 4
    assert all(f"Add {CLUSTER} to LLDAP_DEAD_CLUSTERS" in each for each in warnings(bed))
    restart(bed, {"dead_clusters": frozenset({"home"})})
    assert Directory(bed).owner_attr("bob").startswith(f"created {CLUSTER} ")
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
    assert Directory(bed).owner_attr("bob").startswith(f"created {CLUSTER} ")
    assert groups_of(bed, "bob") == ALL_GROUPS
    bed.annotate(USER, "bob", PAUSED_ANNOTATION, "false")
    wait(bed)
    assert Directory(bed).owner_attr("bob").startswith("created home ")


def test_dead_clusters_gives_back_an_account_that_was_retained_under_the_former_id(bed):
    bed.user("ann", deletionPolicy="Retain")
    wait(bed)
    bed.delete(USER, "ann")
    wait(bed)
    restart(bed, DECLARED | {"adoption": Adoption.NEVER})
    bed.user("ann")
    wait(bed)
    assert bed.ready(USER, "ann") == VERIFIED


def test_doctor_finds_no_conflict_after_the_new_cluster_id(bed):
    restart(bed, NEW)
    said = output_of(bed, "doctor")
    assert "can log in" in said
    assert "cluster id" not in said


@pytest.mark.parametrize("annotation", [None, PAUSED_ANNOTATION, DRY_RUN_ANNOTATION])
def test_doctor_only_notes_an_account_that_still_has_the_former_cluster_id(bed, annotation):
    """Without an annotation, `doctor` runs after the rollout and before the first reconcile."""
    if annotation:
        bed.annotate(USER, "bob", annotation)
        restart(bed, NEW)
    said = output_of(bed, "doctor")
    (found,) = (line for line in said.splitlines() if re.match(r"\w+ +cluster ", line))
    assert found.startswith("note    cluster id:")
    assert "user bob" in found
    assert f"LLDAP_DEAD_CLUSTERS={CLUSTER}" in said
    assert f"LLDAP_CLUSTER_ID={CLUSTER}" not in said
    assert CLUSTER not in output_of(bed, "doctor", LLDAP_DEAD_CLUSTERS=CLUSTER)


def start_with_default_id(setup):
    """Return a bed whose cluster id is the real uid of its namespace kube-system, and that id."""
    bed = bed_for(setup)
    uid = bed.admin.get(KUBE_SYSTEM)["metadata"]["uid"]
    restart(bed, {"cluster": uid, "dead_clusters": frozenset({bed.operator.settings.cluster})})
    return bed, uid


def follow_doctors_advice(bed):
    """Restart with the setting that `doctor` advises for ann, and check that the finding ends."""
    said = output_of(bed, "doctor")
    advice = re.search(r"ACTION  cluster id: .*user ann(?s:.*?)LLDAP_DEAD_CLUSTERS=([\w-]+)", said)
    assert advice, said
    assert "rebuild" not in said
    restart(bed, NEW | {"dead_clusters": frozenset({advice[1]})})
    assert "cluster id" not in output_of(bed, "doctor", LLDAP_DEAD_CLUSTERS=advice[1])


@with_both_setups
def test_doctors_advice_gives_back_an_account_that_was_retained_under_the_default_id(setup):
    bed, uid = start_with_default_id(setup)
    bed.user("ann", deletionPolicy="Retain")
    wait(bed)
    bed.delete(USER, "ann")
    wait(bed)
    restart(bed, NEW | {"adoption": Adoption.NEVER})
    assert f"note    cluster id: this cluster's id has changed from {uid}" in output_of(
        bed, "doctor"
    )
    bed.user("ann")
    wait(bed)
    assert bed.ready(USER, "ann") != VERIFIED
    follow_doctors_advice(bed)
    assert bed.ready(USER, "ann") == VERIFIED


def test_doctors_advice_locks_out_an_account_that_was_deleted_under_the_default_id():
    bed, _ = start_with_default_id(ONE_ADMIN)
    bed.user("ann")
    wait(bed)
    bed.lldap.set_password("ann", "ann's password")
    bed.delete(USER, "ann")
    wait(bed)
    restart(bed, NEW)
    wait(bed, PAST_THE_DELAY)
    assert bed.login("ann", "ann's password") == 200
    follow_doctors_advice(bed)
    wait(bed, PAST_THE_DELAY)
    assert bed.login("ann", "ann's password") == 401


def test_doctor_reports_a_fault_when_a_chosen_cluster_id_is_replaced(bed):
    restart(bed, DECLARED)
    assert "WRONG   cluster id" in output_of(bed, "doctor", LLDAP_CLUSTER_ID="office")


def test_doctor_reports_a_fault_in_a_rebuild_of_a_cluster_that_had_the_default_id(bed):
    rebuild_cluster(bed, **NEW)
    bed.user("bob")
    wait(bed)
    assert "WRONG   cluster id" in output_of(bed, "doctor")


@pytest.mark.parametrize("command", [["export", "--undeclared"], ["access"]], ids=" ".join)
def test_command_does_not_take_the_former_cluster_id_for_another_cluster(bed, command):
    assert output_of(bed, *command) == output_of(bed, *command, LLDAP_CLUSTER_ID=CLUSTER)


def test_object_of_the_same_name_in_another_cluster_still_reports_conflict(bed):
    api = bed_for(DEFAULTS, seed=2)
    api.admin.post("/api/v1/namespaces", {"metadata": {"name": "people"}})
    api.user("bob", bed.home)
    other = beds.SecondOperatorBed(bed, "other", api=api, **NEW)
    beds.run(100, other, bed, step=20)
    assert other.ready(USER, "bob", bed.home) == ("False", "Conflict")
    assert Directory(bed).owner_attr("bob").startswith(f"created {CLUSTER} ")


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
    restart(bed, DECLARED)
    restart(bed, {"cluster": "copy"})
    assert bed.ready(USER, "bob") == ("False", "Conflict")
    assert "of cluster home" in bed.message(USER, "bob")
    assert bed.mutations() == []
    bed.delete(USER, "bob")
    wait(bed, PAST_THE_DELAY)
    assert Directory(bed).owner_attr("bob").startswith("created home ")
    assert bed.login("bob", "bob's password") == 200
    assert groups_of(bed, "bob") == ALL_GROUPS


def test_chosen_cluster_id_is_replaced_once_dead_clusters_lists_it(bed):
    restart(bed, DECLARED)
    restart(bed, {"cluster": "office", "dead_clusters": frozenset({CLUSTER, "home"})})
    assert bed.ready(USER, "bob") == VERIFIED
    assert Directory(bed).owner_attr("bob").startswith("created office ")
    assert bed.login("bob", "bob's password") == 200
    assert groups_of(bed, "bob") == ALL_GROUPS
