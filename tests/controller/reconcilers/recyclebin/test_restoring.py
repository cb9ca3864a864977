"""Tests restoring accounts and groups from the recycle bin.

A restore has the same result as editing the object would have had. After the deletion delay, an
account is normally restored only for an LldapUser with the same e-mail address.
"""

import itertools

import pytest

from controller.api import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION
from controller.ownership.recyclestate import format_time
from tests.controller.reconcilers.massdeletion.helpers import fates
from tests.controller.reconcilers.recyclebin.helpers import (
    CONFLICT,
    DELAY,
    GROUP,
    USER,
    VERIFIED,
    bed_with_bin,
    is_disabled,
    lock_out,
    pass_the_delay,
    pass_the_period,
    purge,
    resync,
)
from tests.support import accounts, beds
from tests.support.access import groups_of, warnings
from tests.support.bed import CLUSTER, Bed
from tests.support.directory import Directory
from tests.support.oneadmin import in_bin

DRY_RUN = {DRY_RUN_ANNOTATION: "true"}
NEW = "another@example.org"


@pytest.fixture
def bed():
    bed = bed_with_bin()
    bed.group("staff")
    bed.user("dana")
    bed.settle()
    return bed


def retain_membership(bed, group="staff"):
    bed.membership("dana", group, deletionPolicy="Retain")
    bed.settle()
    bed.delete("LldapMembership", f"dana-{group}")
    bed.settle()
    assert group in groups_of(bed, "dana")


@pytest.mark.parametrize("is_late", [False, True])
def test_restore_removes_attributes_missing_from_new_spec_and_keeps_manual_ones(bed, is_late):
    directory = Directory(bed)
    for name in ("key", "room", "phone"):
        bed.schema(name)
    bed.user("dana", firstName="Dana", attributes=accounts.attributes(key=["k"], room=["7"]))
    bed.settle()
    directory.set_attribute("dana", "phone", "123")
    bed.delete(USER, "dana")
    bed.run(100 if is_late else 10, step=10)
    bed.start()
    new = {"object": "dana-lee", "attributes": accounts.attributes(room=["7"])}
    bed.user("dana", annotations=DRY_RUN, **new)
    bed.settle()
    assert "set firstName; remove attributes key" in bed.message(USER, "dana-lee")
    bed.user("dana", **new)
    bed.settle()
    kept = directory.user("dana").attributes
    assert kept.keys() & {"key", "room", "phone", "first_name"} == {"room", "phone"}
    assert "they were removed: key" in warnings(bed, "Restored")[0]


def test_restored_group_loses_attribute_missing_from_new_spec(bed):
    bed.schema("gidnumber", "Group", "Integer")
    bed.group("staff", attributes=accounts.attributes(gidnumber=["5000"]))
    bed.settle()
    assert "gidnumber" in Directory(bed).group("staff").attributes
    lock_out(bed, GROUP, "staff")
    bed.group("staff")
    bed.settle()
    assert "gidnumber" not in Directory(bed).group("staff").attributes


@pytest.mark.parametrize("how", ["by hand", "retained"])
@pytest.mark.parametrize(
    ("deleted", "restored"),
    list(itertools.product(itertools.permutations((USER, GROUP)), repeat=2)),
)
def test_undeclared_membership_returns_once_both_user_and_group_are_restored(
    bed, how, deleted, restored
):
    if how == "retained":
        retain_membership(bed)
    else:
        Directory(bed).add("dana", "staff")
    for kind in deleted:
        lock_out(bed, kind, "dana" if kind == USER else "staff")
    for kind in restored:
        assert groups_of(bed, "dana") == set()
        bed.user("dana") if kind == USER else bed.group("staff")
        resync(bed)
    assert groups_of(bed, "dana") == {"staff"}


@pytest.mark.parametrize("cause", ["includeGroups", "LldapMembership"])
@pytest.mark.parametrize("is_held", [False, True], ids=["in the delay", "held"])
def test_account_in_recycle_bin_joins_a_group_only_once_it_is_restored(is_held, cause):
    bed = bed_with_bin(mass_deletion_threshold=2 * is_held, allow_unmanaged_references=True)
    bed.group("dev")
    bed.group("production")
    for name in ("ann", "bob", "cleo"):
        bed.user(name, groups=["dev"])
    bed.settle()
    bed.delete(USER, "bob")
    bed.delete(USER, "cleo")
    bed.settle()
    if cause == "includeGroups":
        bed.group("production", includeGroups=["dev"])
    else:
        bed.membership("ann", "production")
        bed.membership("bob", "production")
    resync(bed) if is_held else bed.run(10)
    assert Directory(bed).members("production") == {"ann"}
    assert groups_of(bed, "bob") == {"dev"}
    bed.user("bob", groups=["dev"])
    bed.run(2)
    assert Directory(bed).members("production") == {"ann", "bob"}


@pytest.mark.parametrize("how", ["by hand", "retained"])
@pytest.mark.parametrize("first", [USER, GROUP])
@pytest.mark.parametrize("is_locked_out", [False, True])
def test_restored_group_adds_a_deleted_account_only_once_that_is_restored_too(
    bed, how, first, is_locked_out
):
    """The group is emptied before the account's deletion, or during the account's delay."""
    retain_membership(bed) if how == "retained" else Directory(bed).add("dana", "staff")
    resync(bed)
    bed.delete(GROUP, "staff")
    bed.run(DELAY + 2 if first == GROUP else DELAY / 2)
    bed.delete(USER, "dana")
    bed.run(DELAY / 2 + 2)
    bed.group("staff")
    bed.run(2)
    assert (groups_of(bed, "dana"), is_disabled(bed, "dana")) == (set(), False)
    if is_locked_out:
        pass_the_delay(bed)
    bed.user("dana")
    bed.run(2)
    assert groups_of(bed, "dana") == {"staff"}


@pytest.mark.parametrize("closed", ["while in the bin", "after the restore"])
def test_restored_user_loses_retained_group_that_no_longer_allows_namespace(bed, closed):
    bed.group("shared", "team-b", allowedNamespaces=["team-a"])
    retain_membership(bed, "shared")
    lock_out(bed, USER, "dana")
    if closed == "after the restore":
        bed.user("dana")
        bed.settle()
        assert groups_of(bed, "dana") == {"shared"}
    bed.group("shared", "team-b")
    bed.settle()
    bed.user("dana")
    bed.settle()
    assert groups_of(bed, "dana") == set()


@pytest.mark.parametrize("disabled", ["before the deletion", "by the restore"])
def test_restored_user_lists_groups_lost_by_disabling_in_status(bed, disabled):
    Directory(bed).make_group("finance", "dana")
    resync(bed)
    bed.user("dana", disabled=disabled == "before the deletion")
    lock_out(bed, USER, "dana")
    bed.user("dana", disabled=disabled == "by the restore")
    bed.run(2)
    assert (groups_of(bed, "dana"), accounts.status(bed, "dana")["lostGroups"]) == (
        set(),
        ["finance"],
    )


def test_restored_group_omits_member_who_was_disabled_meanwhile(bed):
    Directory(bed).add("dana", "staff")
    Directory(bed).make_user("bob", "staff")
    lock_out(bed, GROUP, "staff")
    bed.user("dana", disabled=True)
    bed.run(2)
    bed.apply(GROUP, "staff", {"displayName": "staff"}, annotations=DRY_RUN)
    bed.settle()
    assert "add bob to staff" in bed.message(GROUP, "staff")
    bed.group("staff")
    bed.settle()
    assert Directory(bed).members("staff") == {"bob"}
    assert "Members put back: bob." in warnings(bed, "Restored")[0]
    assert warnings(bed, "NotRestored")[0].endswith("without the members dana")


def test_dry_run_of_user_restore_names_each_returning_group_once(bed):
    bed.group("payroll")
    bed.group("erp", includeGroups=["payroll"])
    bed.settle()
    Directory(bed).add("dana", "payroll")
    resync(bed)
    lock_out(bed, USER, "dana")
    bed.user("dana", groups=["staff"], annotations=DRY_RUN)
    bed.settle()
    said = bed.message(USER, "dana")
    bed.user("dana", groups=["staff"])
    bed.settle()
    assert groups_of(bed, "dana") == {"staff", "payroll", "erp"}
    assert [said.count(f"add dana to {name}") for name in groups_of(bed, "dana")] == [1, 1, 1]


def test_dry_run_of_group_restore_names_returning_member_once(bed):
    bed.group("erp")
    bed.settle()
    Directory(bed).add("dana", "erp")
    resync(bed)
    lock_out(bed, "LldapGroup", "erp")
    bed.group("erp", includeGroups=["staff"])
    bed.annotate("LldapGroup", "erp", "dry-run")
    bed.settle()
    assert "rename to erp; add dana to erp. " in bed.message("LldapGroup", "erp")


# --- a new person with the same username ---------------------------------------------------------


def leave(bed, how):
    Directory(bed).add("dana", "staff")
    bed.user(
        "dana",
        disabled="disabled" in how,
        deletionPolicy="Retain" if "retained" in how else "Delete",
    )
    lock_out(bed, USER, "dana")


@pytest.mark.parametrize(
    "how", ["in the bin", "disabled, in the bin", "retained", "disabled, retained"]
)
def test_deleted_account_is_restored_only_with_its_old_email_address(bed, how):
    directory = Directory(bed)
    leave(bed, how)
    before = directory.kept()
    bed.user("dana", email=NEW)
    pass_the_period(bed)
    assert (bed.ready(USER, "dana"), directory.kept()) == (CONFLICT, before)
    said = bed.message(USER, "dana")
    assert "For the same person, apply the old address (dana@example.org) first" in said
    assert said.endswith(
        "in lldap's web UI" if "retained" in how else "`kubectl lldap purge --user dana`"
    )
    for email in ("Dana@example.org", NEW):
        bed.user("dana", email=email, disabled=False)
        bed.run(2)
        assert bed.ready(USER, "dana") == VERIFIED
    assert directory.uuid("dana") == before["user dana"][0]["uuid"]


def test_user_created_after_purge_gets_new_account_without_old_groups(bed):
    uuid = Directory(bed).uuid("dana")
    leave(bed, "in the bin")
    bed.user("dana", email=NEW)
    bed.settle()
    assert purge(bed, user="dana")[0] == 0
    resync(bed)
    assert (bed.ready(USER, "dana"), groups_of(bed, "dana")) == (VERIFIED, set())
    assert Directory(bed).uuid("dana") != uuid


def test_overdue_lock_out_proceeds_despite_new_user_with_other_email(bed):
    bed.delete(USER, "dana")
    bed.settle()
    bed.clock.advance(100)
    bed.user("dana", email=NEW)
    bed.start()
    bed.run(2)
    assert (bed.ready(USER, "dana"), is_disabled(bed, "dana")) == (CONFLICT, True)


def delete_and_apply_newcomer(bed):
    bed.lldap.set_password("dana", "the leaver's")
    bed.delete(USER, "dana")
    bed.run(10)
    bed.user("dana", email=NEW)
    bed.run(2)


def test_newcomer_does_not_get_the_account_during_the_delay_or_postpone_its_lock_out(bed):
    delete_and_apply_newcomer(bed)
    lock_out_at = format_time(in_bin(bed)["dana"][1].lock_out_at)
    assert bed.ready(USER, "dana") == CONFLICT
    assert f"keeps its password until {lock_out_at}. " in bed.message(USER, "dana")
    pass_the_delay(bed)
    assert (bed.ready(USER, "dana"), bed.login("dana", "the leaver's")) == (CONFLICT, 401)
    assert "keeps its password" not in bed.message(USER, "dana")


def test_same_person_keeps_the_password_by_applying_the_old_address_during_the_delay(bed):
    delete_and_apply_newcomer(bed)
    for email in ("dana@example.org", NEW):
        bed.user("dana", email=email)
        bed.run(2)
    pass_the_delay(bed)
    assert (bed.ready(USER, "dana"), bed.login("dana", "the leaver's")) == (VERIFIED, 200)


def test_purge_during_the_delay_gives_the_newcomer_a_new_account(bed):
    delete_and_apply_newcomer(bed)
    assert purge(bed, user="dana")[0] == 0
    bed.run(30, step=10)
    assert (bed.ready(USER, "dana"), bed.login("dana", "the leaver's")) == (VERIFIED, 401)


@pytest.mark.parametrize("way", ["within the delay", "successor", "invitation"])
def test_restore_accepts_new_email_for_named_successor(bed, way):
    uuid = Directory(bed).uuid("dana")
    bed.user("dana", deletionPolicy="Retain" if way == "invitation" else "Delete")
    bed.annotate(USER, "dana", "successor", "dana-lee")
    bed.settle()
    bed.delete(USER, "dana")
    bed.run(10 if way == "within the delay" else 100, step=10)
    bed.user("dana", object="dana-lee", email=NEW)
    bed.run(2)
    assert (bed.ready(USER, "dana-lee"), Directory(bed).uuid("dana")) == (VERIFIED, uuid)


# --- older databases, other clusters and purge ---------------------------------------------------


def test_overdue_entry_gets_new_recycle_bin_period_after_database_restore(bed):
    lock_out(bed, USER, "dana")
    backup = bed.lldap.snapshot()
    pass_the_period(bed)
    bed.lldap.restore(backup)
    resync(bed)
    assert is_disabled(bed, "dana")
    (warning,) = warnings(bed, "DeletionPostponed")
    assert warning.index("apply its object") < warning.index("kubectl lldap purge --user dana")
    pass_the_period(bed)
    assert not Directory(bed).has_user("dana")


def test_advised_purge_deletes_older_of_two_groups_that_had_the_same_name(bed):
    lock_out(bed, GROUP, "staff")
    bed.group("staff", "team-b")
    bed.settle()
    bed.delete(GROUP, "staff", "team-b")
    pass_the_delay(bed)
    backup = bed.lldap.snapshot()
    pass_the_period(bed)
    bed.lldap.restore(backup)
    resync(bed)
    (warning,) = (each for each in warnings(bed, "DeletionPostponed") if "team-a" in each)
    advised = warning.partition("purge --group ")[2].removesuffix("`")
    assert "group staff of team-a/staff was deleted" in purge(bed, group=advised)[1]


def test_renamed_group_keeps_name_and_members_after_database_restore(bed):
    Directory(bed).make_user("bob", "staff")
    lock_out(bed, GROUP, "staff")
    backup = bed.lldap.snapshot()
    for name in ("staff", "crew"):
        bed.group("staff", displayName=name)
        bed.settle()
    pass_the_period(bed)
    bed.lldap.restore(backup)
    resync(bed)
    assert (bed.ready(GROUP, "staff"), groups_of(bed, "bob")) == (VERIFIED, {"crew"})


def back_up_during_the_delay(bed, kind, name):
    """Delete the object, and return a backup of lldap from before the end of the delay."""
    bed.delete(kind, name)
    bed.run(5)
    return bed.lldap.snapshot()


def restore_database_while_paused(bed, kind, name, backup):
    """Pause the object, restore the backup of lldap, and wait until the delay has ended."""
    bed.settle()
    bed.annotate(kind, name, PAUSED_ANNOTATION, "true")
    bed.run(1)
    bed.lldap.restore(backup)
    resync(bed)
    pass_the_delay(bed)


def test_paused_owner_with_a_new_address_holds_off_the_lock_out_after_database_restore(bed):
    backup = back_up_during_the_delay(bed, USER, "dana")
    bed.user("dana")
    bed.settle()
    bed.user("dana", email=NEW)
    restore_database_while_paused(bed, USER, "dana", backup)
    assert (fates(bed, ["dana"]), is_disabled(bed, "dana")) == ("b", False)


def test_paused_owner_with_a_new_name_keeps_its_groups_members_after_database_restore(bed):
    Directory(bed).add("dana", "staff")
    backup = back_up_during_the_delay(bed, GROUP, "staff")
    bed.group("staff")
    bed.settle()
    bed.group("staff", displayName="crew")
    restore_database_while_paused(bed, GROUP, "staff", backup)
    assert groups_of(bed, "dana") == {"staff"}


def test_deleted_user_and_group_are_locked_out_again_after_database_restore(bed):
    Directory(bed).make_user("bob", "staff")
    bed.lldap.set_password("dana", "a password of her own")
    backup = bed.lldap.snapshot()
    bed.delete(GROUP, "staff")
    lock_out(bed, USER, "dana")
    bed.lldap.restore(backup)
    resync(bed)
    assert (bed.login("dana", "a password of her own"), groups_of(bed, "bob")) == (401, set())
    assert len(warnings(bed, "MarkRestored")) == 2


def test_entries_of_dead_cluster_still_expire_after_dead_clusters_setting_is_removed(bed):
    lock_out(bed, USER, "dana")
    bed.start(settings={"cluster": "cluster-2", "dead_clusters": frozenset({CLUSTER})})
    bed.settle()
    bed.start(settings={"cluster": "cluster-2"})
    pass_the_period(bed)
    assert not Directory(bed).has_user("dana")


def test_second_cluster_names_owning_cluster_of_recycle_bin_entry_and_refuses_purge(bed):
    lock_out(bed, USER, "dana")
    other = beds.SecondOperatorBed(bed, "second", api=Bed(seed=2), cluster="cluster-2")
    other.user("dana")
    beds.run(2, other)
    code, said = purge(other, user="dana")
    assert (code, Directory(bed).has_user("dana")) == (1, True)
    for words in (said, other.message(USER, "dana")):
        assert "(cluster cluster-1) until 2030-" in words
    assert "set LLDAP_CLUSTER_ID=cluster-1" in said
    assert "`kubectl lldap doctor` says what to set" in other.message(USER, "dana")


def test_following_conflict_advice_moves_deleted_account_to_other_namespace(bed):
    uuid = Directory(bed).uuid("dana")
    bed.user("dana", "team-b")
    lock_out(bed, USER, "dana")
    said = bed.message(USER, "dana", "team-b")
    annotation = said.partition("apply LldapUser team-a/dana again with the annotation ")[2]
    bed.user("dana", annotations=dict([annotation.partition(",")[0].split("=")]))
    bed.run(2)
    bed.delete(USER, "dana")
    pass_the_delay(bed)
    assert (bed.ready(USER, "dana", "team-b"), Directory(bed).uuid("dana")) == (VERIFIED, uuid)


def test_purge_refuses_entry_whose_object_was_reapplied_paused(bed):
    lock_out(bed, USER, "dana")
    bed.user("dana", annotations={PAUSED_ANNOTATION: "true"})
    code, said = purge(bed, user="dana")
    assert (code, Directory(bed).has_user("dana")) == (1, True)
    assert "LldapUser team-a/dana has come to restore it" in said
