"""Git and lldap's database are enough: a new object knows who is out."""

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


# --- disabled ------------------------------------------------------------------------------------


@pytest.mark.parametrize("lose", LOSSES)
def test_a_lock_out_outlasts_its_object_until_one_says_false(bed, lose):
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
def test_a_new_object_that_says_disabled_ends_that_by_removing_the_field(bed, lose):
    apply(bed, disabled=True)
    lose(bed)
    apply(bed, disabled=True)
    apply(bed, disabled=None)
    assert bed.ready(USER, "bob") == VERIFIED


@pytest.mark.parametrize("cause", ["expiry", "expiry after disabled", "bin", "no guard"])
def test_other_lock_outs_end_with_a_new_object(bed, cause):
    if cause == "no guard":
        restart(bed, **UNGUARDED)
    if cause in {"no guard", "expiry after disabled"}:
        apply(bed, disabled=True)
    if "expiry" in cause:
        apply(bed, disabled=None, expiresAt=format_time(bed.clock.now() - datetime.timedelta(1)))
    prune(bed)
    apply(bed)
    assert (bed.ready(USER, "bob"), groups_of(bed, "bob")) == (VERIFIED, {"staff"})


def test_an_open_session_cannot_end_a_kept_lock_out(bed):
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


def test_a_retained_account_that_an_admin_has_enabled_keeps_its_new_password(bed):
    apply(bed, disabled=True)
    retain(bed)
    Directory(bed).edit("bob", mail="bob@example.org")
    bed.lldap.set_password("bob", "set by the admin")
    wait(bed)
    apply(bed)
    assert (bed.ready(USER, "bob"), bed.login("bob", "set by the admin")) == (VERIFIED, 200)


# --- deleted in lldap ----------------------------------------------------------------------------


def delete_in_lldap(bed):
    Directory(bed).delete_user("bob")
    wait(bed)


@pytest.mark.parametrize("lose", LOSSES)
def test_a_deleted_person_stays_deleted_until_recreate(bed, lose):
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
def test_a_suspended_object_writes_its_note_afterwards(bed, annotation):
    bed.annotate(USER, "bob", annotation, "true")
    delete_in_lldap(bed)
    assert notes(bed) == []
    bed.annotate(USER, "bob", annotation, None)
    wait(bed)
    assert len(notes(bed)) == 1


@pytest.mark.parametrize("seconds", [0, 30], ids=["between two polls", "later"])
def test_a_leavers_object_does_not_adopt_a_namesake(bed, seconds):
    Directory(bed).delete_user("bob")
    wait(bed, seconds)
    Directory(bed).make_user("bob")
    before = Directory(bed).dump()["user bob"]
    for event in (wait, rebuild_cluster):
        event(bed)
        apply(bed)
        assert (bed.ready(USER, "bob"), Directory(bed).dump()["user bob"]) == (CONFLICT, before)
    Directory(bed).edit("bob", mail="bob@example.org")  # The message advises that.
    wait(bed)
    assert (groups_of(bed, "bob"), notes(bed)) == ({"staff"}, [])


def test_nor_does_it_inherit_or_restore_the_namesakes_account(bed):
    delete_in_lldap(bed)
    Directory(bed).make_user("bob")
    apply(bed, "other", email="bob@by-hand.example", groups=[], deletionPolicy="Delete")
    assert bed.ready(USER, "other") == VERIFIED
    bed.delete(USER, "other")
    wait(bed, PAST_THE_DELAY)
    assert (bed.ready(USER, "bob"), bed.login("bob", "bob's own password")) == (CONFLICT, 401)


def test_a_new_person_may_have_a_leavers_username(bed):
    delete_in_lldap(bed)
    prune(bed)
    apply(bed, email="another.bob@example.org")
    assert bed.ready(USER, "bob") == VERIFIED


def test_the_oldest_note_makes_room_and_all_fit_into_mariadb():
    admins = Group(1, "lldap_admin", "", "", {})
    for number in range(MAX_NOTES + 1):
        values = with_deleted(admins, "default", f"u{number}", "", f"{number:036}")
        admins = Group(1, "lldap_admin", "", "", {FORMER_OWNER_ATTRIBUTE: values})
    assert [find_deleted(admins, "default", name, "") for name in ("u0", "u1")] == ["", f"{1:036}"]
    assert find_deleted(admins, "other", "u1", "") == ""
    assert sum(len(each) + 8 for each in values) < 60_000


# --- the cluster's id ----------------------------------------------------------------------------


def test_the_conflict_names_doctor_and_taking_the_old_id_leaves_no_restriction(bed):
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


def test_a_warning_names_an_application_whose_secret_was_lost_but_not_a_rotated_one(bed):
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


def test_two_operators_with_one_id_back_off_and_name_the_cause(bed):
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
