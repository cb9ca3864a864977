"""Tests what a new LldapUser with the former name may do to an admin from the web UI."""

import pytest

from controller.api import LLDAP_USER
from controller.api.names import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION, RESET_PASSWORD_ANNOTATION
from tests.controller.reconcilers.massdeletion.helpers import stall
from tests.support import backups
from tests.support.access import groups_of
from tests.support.accounts import reference
from tests.support.bed import Bed
from tests.support.directory import Directory, invitation, owner_attr
from tests.support.leavers import OWN, deliver_events, logged_in
from tests.support.sshkeys import key

USER = "LldapUser"
ADMINS = "lldap_admin"
PROTECTED = ("False", "ProtectedAccount")
TEAMS = "the password that the team has chosen"
PEOPLE = ("ann", "bob", "cid")


def with_admin(**options):
    """Return a bed on which ann of team-a has the password OWN, and was promoted in lldap."""
    bed = Bed(**options)
    for name in PEOPLE:
        bed.user(name)
    bed.run(1)
    Directory(bed).add("ann", ADMINS)
    logged_in(bed, ["ann"])
    return bed


def without_object(**options):
    bed = with_admin(**options)
    backups.force_delete(bed, USER, "ann")
    bed.run(1)
    return bed


def add_finalizer(bed, name):
    """Give the object its finalizer before any reconcile, as a restore from a backup does."""
    bed.merge(USER, name, {"metadata": {"finalizers": [LLDAP_USER.finalizer]}})


def is_admin(bed):
    return bed.login("ann", OWN) == 200 and ADMINS in groups_of(bed, "ann")


def prune(bed):
    for name in PEOPLE:
        bed.delete(USER, name)
    bed.run(5)
    assert not bed.exists(USER, "ann")


def rebuild_with_new_id(bed):
    former = bed.operator.settings.cluster
    backups.rebuild_cluster(bed, cluster="rebuilt", dead_clusters=frozenset({former}))


@pytest.mark.parametrize(
    "lose", [prune, backups.restore, backups.rebuild_cluster, rebuild_with_new_id]
)
@pytest.mark.parametrize("end", [{"disabled": True}, {"expiresAt": "2001-01-01T00:00:00Z"}])
def test_new_object_locks_the_admin_out(lose, end):
    bed = with_admin()
    lose(bed)
    bed.user("ann")
    bed.run(3)
    assert (bed.ready(USER, "ann"), is_admin(bed)) == (("True", "Verified"), True)
    bed.user("ann", **end)
    bed.run(3)
    assert (bed.login("ann", OWN), groups_of(bed, "ann")) == (401, set())


def test_undoing_a_prune_gives_the_admin_the_declared_groups_back():
    bed = with_admin()
    bed.group("staff")
    bed.user("ann", groups=["staff"])
    bed.run(3)
    prune(bed)
    assert groups_of(bed, "ann") == {ADMINS}
    bed.user("ann", groups=["staff"])
    bed.run(3)
    assert (groups_of(bed, "ann"), is_admin(bed)) == ({ADMINS, "staff"}, True)


RESET = {"annotations": {RESET_PASSWORD_ANNOTATION: "now"}}
TAKEOVERS = {
    "Manage": {"passwordPolicy": "Manage", "passwordSecretRef": reference()},
    "InitialOnly": {"passwordPolicy": "InitialOnly", "passwordSecretRef": reference(), **RESET},
    "Generate": {"passwordPolicy": "Generate"},
    "GenerateOnce": {"passwordPolicy": "GenerateOnce", **RESET},
    "address": {"email": "team@example.org"},
    "SSH key": {"attributes": [{"name": "sshpublickey", "value": [key("team")]}]},
}


@pytest.mark.parametrize("change", TAKEOVERS)
def test_new_object_changes_neither_password_nor_address_nor_keys(change):
    bed = without_object()
    bed.schema("sshpublickey", isList=True)
    bed.secret("pw", TEAMS)
    bed.user("ann", **TAKEOVERS[change])
    bed.run(90, step=10)
    bed.annotate(USER, "ann", RESET_PASSWORD_ANNOTATION, "again")
    bed.run(3)
    row = Directory(bed).user("ann")
    assert (bed.ready(USER, "ann"), is_admin(bed)) == (PROTECTED, True)
    assert (row.columns["mail"], "sshpublickey" in row.attributes) == ("ann@example.org", False)


def test_new_object_does_not_enable_a_locked_out_account_that_is_an_admin():
    bed = with_admin()
    bed.user("ann", disabled=True)
    bed.run(3)
    backups.force_delete(bed, USER, "ann")
    Directory(bed).add("ann", ADMINS)
    bed.secret("pw", TEAMS)
    bed.user("ann", disabled=False, **TAKEOVERS["Manage"])
    bed.run(30, step=5)
    assert (bed.ready(USER, "ann"), bed.login("ann", TEAMS)) == (PROTECTED, 401)
    assert Directory(bed).user("ann").columns["mail"].endswith(".invalid")


@pytest.mark.parametrize("disabled", [False, True])
@pytest.mark.parametrize("is_reconciled", [False, True])
def test_deleting_the_new_object_deletes_the_account_only_after_a_lock_out(is_reconciled, disabled):
    bed = without_object()
    bed.user("ann", disabled=disabled)
    if is_reconciled:
        bed.run(3)
    else:
        add_finalizer(bed, "ann")
    bed.delete(USER, "ann")
    deliver_events(bed)
    bed.run(10)
    assert Directory(bed).has_user("ann") is not disabled
    assert disabled or (bed.ready(USER, "ann"), is_admin(bed)) == (PROTECTED, True)


@pytest.mark.parametrize("annotation", [PAUSED_ANNOTATION, DRY_RUN_ANNOTATION])
def test_new_object_changes_nothing_while_it_is_paused_or_in_dry_run(annotation):
    bed = without_object()
    bed.user("ann", disabled=True, annotations={annotation: "true"})
    bed.run(3)
    assert bed.mutations() == []


def test_dry_run_of_the_new_objects_deletion_shows_that_it_deletes_the_account():
    bed = without_object()
    bed.user("ann", disabled=True, annotations={DRY_RUN_ANNOTATION: "true"})
    add_finalizer(bed, "ann")
    bed.delete(USER, "ann")
    bed.run(5)
    assert ("delete user ann" in bed.message(USER, "ann"), bed.mutations()) == (True, [])


@pytest.mark.parametrize(("name", "namespace"), [("other", "team-a"), ("ann", "team-b")])
def test_object_with_another_name_or_namespace_changes_nothing(name, namespace):
    bed = without_object()
    bed.user("ann", namespace, object=name, disabled=True)
    bed.run(3)
    assert (bed.mutations(), is_admin(bed)) == ([], True)


def test_deleted_object_does_not_take_back_the_operators_own_account():
    bed = with_admin()
    Directory(bed).set_owner_attr("admin", former := owner_attr("old-uid", "admin"))
    bed.run(20, step=10)
    bed.user("admin", disabled=True)
    add_finalizer(bed, "admin")
    bed.delete(USER, "admin")
    bed.run(10)
    assert (Directory(bed).owner_attr("admin"), bed.mutations()) == (former, [])


def test_account_that_was_retained_before_its_promotion_stays_out_of_reach():
    bed = with_admin()
    bed.user("bob", deletionPolicy="Retain")
    bed.delete(USER, "bob")
    bed.run(5)
    Directory(bed).add("bob", ADMINS)
    bed.user("bob", disabled=True)
    bed.run(30, step=5)
    assert (bed.ready(USER, "bob"), groups_of(bed, "bob")) == (PROTECTED, {ADMINS})


@pytest.mark.parametrize("start", [with_admin, without_object])
def test_invitation_for_another_namespace_takes_the_account_from_the_team_for_good(start):
    """These are the steps of "Take an account from a team" in docs/guides/admins.md."""
    bed = start()
    Directory(bed).set_owner_attr("ann", invitation("ann", "lldap-system"))
    bed.user("ann", disabled=True)
    bed.run(30, step=5)
    assert (bed.ready(USER, "ann"), is_admin(bed)) == (("False", "Conflict"), True)
    bed.user("ann", "lldap-system", groups=[ADMINS])
    bed.run(3)
    assert bed.ready(USER, "ann", "lldap-system") == ("True", "Verified")
    bed.delete(USER, "ann")
    bed.run(10)
    bed.user("ann", disabled=True)
    bed.run(3)
    assert is_admin(bed)


def test_restored_object_with_a_new_address_deletes_an_account_that_is_not_protected():
    bed = with_admin()
    backups.force_delete(bed, USER, "bob")
    bed.run(1)
    bed.user("bob", email="robert@example.org")
    add_finalizer(bed, "bob")
    bed.delete(USER, "bob")
    deliver_events(bed)
    bed.run(10)
    assert not Directory(bed).has_user("bob")


def test_restored_object_whose_finalizer_was_just_removed_takes_nothing_back(monkeypatch):
    bed = without_object()
    bed.user("ann", disabled=True)
    add_finalizer(bed, "ann")
    bed.delete(USER, "ann")
    deliver_events(bed)
    stall(bed, USER, monkeypatch)
    backups.force_delete(bed, USER, "ann")
    bed.clear_logs()
    bed.run(10)
    assert (bed.mutations(), is_admin(bed)) == ([], True)
