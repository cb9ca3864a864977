"""Tests that disabled and deleted accounts stay that way when their LldapUser is recreated.

The operator stores this state in lldap, so the manifests and lldap's database are enough to rebuild
a cluster. The last tests cover the cluster id and Secrets after a rebuild.
"""

import datetime
from dataclasses import asdict

import pytest

from controller.api import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION
from controller.api.names import FORMER_OWNER_ATTRIBUTE, PASSWORD_ATTRIBUTE
from controller.ownership.notes import MAX_NOTES, find_deleted, with_deleted
from controller.ownership.recyclestate import format_time
from lldap import Group
from tests.support import beds
from tests.support.access import groups_of, password_in
from tests.support.backups import rebuild_cluster
from tests.support.bed import CLUSTER
from tests.support.directory import Directory
from tests.support.oneadmin import PAST_THE_DELAY, USER, command, one_admin_bed, restart, wait

VERIFIED, DISABLED = ("True", "Verified"), ("True", "Disabled")
DELETED, CONFLICT = ("False", "DeletedInLldap"), ("False", "Conflict")
UNGUARDED = {"LLDAP_RECREATE_DELETED_ACCOUNTS": "true"}


def apply(bed, name="bob", **spec):
    person = {"username": "bob", "email": "bob@example.org", "passwordPolicy": "GenerateOnce"}
    bed.group("staff")
    bed.user(name, **person | {"groups": ["staff"]} | spec)
    wait(bed)


def said(bed, reason):
    return [note for _, kind, why, note in bed.events.seen if (kind, why) == ("Warning", reason)]


def notes(bed):
    return Directory(bed).group("lldap_admin").attributes.get(FORMER_OWNER_ATTRIBUTE, [])


@pytest.fixture
def bed():
    bed = one_admin_bed()
    apply(bed)
    return bed


def prune(bed):
    bed.delete(USER, "bob")
    wait(bed, PAST_THE_DELAY)


def retain(bed):
    bed.merge(USER, "bob", {"spec": {"deletionPolicy": "Retain"}})
    prune(bed)


def rebuild_without_the_guard(bed):
    rebuild_cluster(bed, None, recreate_deleted_accounts=True)


LOSSES = [prune, retain, rebuild_cluster, rebuild_without_the_guard]


# --- Disabled accounts ----------------------------------------------------------------------------


@pytest.mark.parametrize("lose", LOSSES)
def test_account_stays_disabled_under_recreated_user_until_spec_disabled_is_false(bed, lose):
    apply(bed, disabled=True)
    for _ in range(2):
        lose(bed)
        bed.clear_logs()
        apply(bed)
        assert bed.ready(USER, "bob") == DISABLED
        assert "addUserToGroup" not in bed.mutations()
    assert "an earlier object disabled it" in bed.message(USER, "bob")
    for value in (False, None):
        apply(bed, disabled=value)
        assert (bed.ready(USER, "bob"), groups_of(bed, "bob")) == (VERIFIED, {"staff"})
    assert bed.login("bob", password_in(bed, "bob-password")) == 200


@pytest.mark.parametrize("lose", LOSSES)
def test_removing_spec_disabled_enables_account_after_user_was_recreated_as_disabled(bed, lose):
    apply(bed, disabled=True)
    lose(bed)
    apply(bed, disabled=True)
    apply(bed, disabled=None)
    assert bed.ready(USER, "bob") == VERIFIED


@pytest.mark.parametrize("cause", ["expiry", "expiry after disabled", "bin", "no guard"])
def test_recreated_user_unlocks_account_that_was_expired_recycled_or_not_guarded(bed, cause):
    if cause == "no guard":
        restart(bed, **UNGUARDED)
    if cause in {"no guard", "expiry after disabled"}:
        apply(bed, disabled=True)
    if "expiry" in cause:
        apply(bed, disabled=None, expiresAt=format_time(bed.clock.now() - datetime.timedelta(1)))
    prune(bed)
    apply(bed)
    assert (bed.ready(USER, "bob"), groups_of(bed, "bob")) == (VERIFIED, {"staff"})


def test_disabled_account_stays_locked_after_rebuild_when_open_session_sets_password(bed):
    apply(bed, disabled=True)
    rebuild_cluster(bed)
    apply(bed)
    with bed.lldap.database() as store:
        del store.state.users.row("bob").attributes[PASSWORD_ATTRIBUTE]
    Directory(bed).edit("bob", mail="bob@elsewhere.example")
    bed.lldap.set_password("bob", "set by the session")
    wait(bed)
    assert "somebody set the password of the disabled account" in said(bed, "ChangeUndone")[0]
    rebuild_cluster(bed)
    apply(bed)
    assert (bed.ready(USER, "bob"), bed.login("bob", "set by the session")) == (DISABLED, 401)


def test_retained_account_enabled_by_admin_keeps_new_password_when_user_is_reapplied(bed):
    apply(bed, disabled=True)
    retain(bed)
    Directory(bed).edit("bob", mail="bob@example.org")
    bed.lldap.set_password("bob", "set by the admin")
    wait(bed)
    apply(bed)
    assert (bed.ready(USER, "bob"), bed.login("bob", "set by the admin")) == (VERIFIED, 200)


# --- Accounts that were deleted in lldap ----------------------------------------------------------


def delete_in_lldap(bed):
    Directory(bed).delete_user("bob")
    wait(bed)


@pytest.mark.parametrize("lose", LOSSES)
def test_account_deleted_in_lldap_stays_deleted_until_recreate_command(bed, lose):
    first = password_in(bed, "bob-password")
    delete_in_lldap(bed)
    apply(bed, email="robert@example.org")
    assert [each for each in notes(bed) if "ob" not in each] == notes(bed) != []
    lose(bed)
    apply(bed, email="Robert@example.org")
    assert (bed.ready(USER, "bob"), Directory(bed).has_user("bob")) == (DELETED, False)
    assert command(bed, "recreate", "bob")[0] == 0
    assert bed.login("bob", password_in(bed, "bob-password")) == 200
    assert (bed.login("bob", first), notes(bed)) == (401, [])
    assert "restored" not in str(bed.get(USER, "bob")["status"].get("undoneChanges"))


@pytest.mark.parametrize("annotation", [DRY_RUN_ANNOTATION, PAUSED_ANNOTATION])
def test_account_deletion_is_recorded_in_lldap_only_after_pause_or_dry_run_ends(bed, annotation):
    bed.annotate(USER, "bob", annotation, "true")
    delete_in_lldap(bed)
    assert notes(bed) == []
    bed.annotate(USER, "bob", annotation, None)
    wait(bed)
    assert len(notes(bed)) == 1


@pytest.mark.parametrize("seconds", [0, 30], ids=["between two polls", "later"])
def test_user_does_not_adopt_new_account_with_username_of_its_deleted_account(bed, seconds):
    Directory(bed).delete_user("bob")
    wait(bed, seconds)
    Directory(bed).make_user("bob")
    before = Directory(bed).dump()["user bob"]
    for event in (wait, rebuild_cluster):
        event(bed)
        apply(bed)
        assert (bed.ready(USER, "bob"), Directory(bed).dump()["user bob"]) == (CONFLICT, before)
    # Follow the advice in the Conflict message, and give the account the email of the spec.
    Directory(bed).edit("bob", mail="bob@example.org")
    wait(bed)
    assert (groups_of(bed, "bob"), notes(bed)) == ({"staff"}, [])


def test_lldapuser_does_not_take_over_another_persons_recycled_account_with_same_username(bed):
    delete_in_lldap(bed)
    Directory(bed).make_user("bob")
    apply(bed, "other", email="bob@by-hand.example", groups=[], deletionPolicy="Delete")
    assert bed.ready(USER, "other") == VERIFIED
    bed.delete(USER, "other")
    wait(bed, PAST_THE_DELAY)
    assert (bed.ready(USER, "bob"), bed.login("bob", "bob's own password")) == (CONFLICT, 401)


def test_username_of_deleted_account_can_be_reused_with_different_email(bed):
    delete_in_lldap(bed)
    prune(bed)
    apply(bed, email="another.bob@example.org")
    assert bed.ready(USER, "bob") == VERIFIED


def test_deleted_account_records_evict_oldest_and_stay_within_mariadb_size_limit():
    admins = Group(1, "lldap_admin", "", "", {})
    for number in range(MAX_NOTES + 1):
        values = with_deleted(admins, "default", f"u{number}", "", f"{number:036}")
        admins = Group(1, "lldap_admin", "", "", {FORMER_OWNER_ATTRIBUTE: values})
    assert [find_deleted(admins, "default", name, "") for name in ("u0", "u1")] == ["", f"{1:036}"]
    assert find_deleted(admins, "other", "u1", "") == ""
    assert sum(len(each) + 8 for each in values) < 60_000


# --- The cluster id and Secrets after a rebuild ---------------------------------------------------


def test_restoring_old_cluster_id_resolves_conflict_and_allows_admin_membership(bed):
    retain(bed)
    rebuild_cluster(bed, cluster="interim")
    apply(bed, groups=["lldap_admin"])
    assert groups_of(bed, "bob") == set()
    assert "`kubectl lldap doctor` says what to set" in bed.message("LldapGroup", "staff")
    ids = {"cluster": CLUSTER, "dead_clusters": frozenset({"interim"})}
    bed.start(settings=asdict(bed.operator.settings) | ids)
    wait(bed)
    assert groups_of(bed, "bob") == {"lldap_admin"}
    assert bed.ready("LldapGroup", "staff") == VERIFIED


def test_password_replaced_warning_is_emitted_after_rebuild_but_not_after_rotation(bed):
    apply(bed, passwordPolicy="Generate")
    bed.delete("Secret", "bob-password")
    wait(bed)
    retain(bed)
    apply(bed, passwordPolicy="Generate")
    assert said(bed, "PasswordReplaced") == []
    rebuild_cluster(bed)
    apply(bed, passwordPolicy="Generate")
    (warning,) = said(bed, "PasswordReplaced")
    assert "Secret people/bob-password" in warning
    assert bed.get(USER, "bob")["status"]["passwordReplacedAt"]


def test_two_operators_sharing_a_cluster_id_warn_and_back_off(bed):
    apply(bed, passwordPolicy="Generate")
    old = beds.SecondOperatorBed(bed, "old", **asdict(bed.operator.settings))
    old.settle()
    rebuild_cluster(bed)
    apply(bed, passwordPolicy="Generate")
    beds.run(1800, old, bed, step=15)
    assert all("LLDAP_CLUSTER_ID" in said(each, "ClusterIdShared")[0] for each in (old, bed))
    bed.clear_logs()
    beds.run(600, old, bed, step=15)
    assert sum(each.endswith("register/finish") for each in bed.mutations()) <= 2
