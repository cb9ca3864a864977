"""A restore ends as if the object had been edited, and is only for the same person."""

import itertools

import pytest

from controller.api import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION
from tests.controller.reconcilers.recyclebin.helpers import (
    CONFLICT,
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
def test_what_the_new_manifest_lacks_is_removed_and_what_people_set_stays(bed, is_late):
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


def test_a_group_loses_the_number_that_its_new_manifest_lacks(bed):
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
def test_a_membership_without_a_manifest_comes_back_with_the_second_of_its_ends(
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


@pytest.mark.parametrize("closed", ["while in the bin", "after the restore"])
def test_a_restore_does_not_take_a_retained_member_out_of_the_reach_of_the_group(bed, closed):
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
def test_the_groups_that_a_disabled_account_lost_stay_in_its_status(bed, disabled):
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


def test_a_group_does_not_get_a_member_back_who_was_disabled_meanwhile(bed):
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


def test_a_dry_run_names_every_group_that_comes_back(bed):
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


def test_a_dry_run_names_a_member_once_that_is_both_remembered_and_included(bed):
    bed.group("erp")
    bed.settle()
    Directory(bed).add("dana", "erp")
    resync(bed)
    lock_out(bed, "LldapGroup", "erp")
    bed.group("erp", includeGroups=["staff"])
    bed.annotate("LldapGroup", "erp", "dry-run")
    bed.settle()
    assert "rename to erp; add dana to erp. " in bed.message("LldapGroup", "erp")


# --- the same name is not always the same person -------------------------------------------------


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
def test_another_address_does_not_get_the_account_and_the_old_one_does(bed, how):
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
        bed.user("dana", email=email)
        bed.run(2)
        assert bed.ready(USER, "dana") == VERIFIED
    assert directory.uuid("dana") == before["user dana"][0]["uuid"]


def test_after_a_purge_the_new_person_has_nothing_of_the_old_one(bed):
    uuid = Directory(bed).uuid("dana")
    leave(bed, "in the bin")
    bed.user("dana", email=NEW)
    bed.settle()
    assert purge(bed, user="dana")[0] == 0
    resync(bed)
    assert (bed.ready(USER, "dana"), groups_of(bed, "dana")) == (VERIFIED, set())
    assert Directory(bed).uuid("dana") != uuid


def test_a_new_person_does_not_hold_back_an_overdue_lock_out(bed):
    bed.delete(USER, "dana")
    bed.settle()
    bed.clock.advance(100)
    bed.user("dana", email=NEW)
    bed.start()
    bed.run(2)
    assert (bed.ready(USER, "dana"), is_disabled(bed, "dana")) == (CONFLICT, True)


@pytest.mark.parametrize("way", ["within the delay", "successor", "invitation"])
def test_these_ways_change_the_address_at_once(bed, way):
    uuid = Directory(bed).uuid("dana")
    bed.user("dana", deletionPolicy="Retain" if way == "invitation" else "Delete")
    if way != "within the delay":
        bed.annotate(USER, "dana", "successor", "dana-lee")
    bed.settle()
    bed.delete(USER, "dana")
    bed.run(10 if way == "within the delay" else 100, step=10)
    bed.user("dana", object="dana-lee", email=NEW)
    bed.run(2)
    assert (bed.ready(USER, "dana-lee"), Directory(bed).uuid("dana")) == (VERIFIED, uuid)


# --- older databases, other clusters and purge ---------------------------------------------------


def test_an_overdue_entry_in_a_restored_database_gets_a_new_period(bed):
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


def test_a_restored_database_does_not_take_a_renamed_group_from_its_object(bed):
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


def test_a_database_from_before_the_deletion_gives_no_access_back(bed):
    Directory(bed).make_user("bob", "staff")
    bed.lldap.set_password("dana", "a password of her own")
    backup = bed.lldap.snapshot()
    bed.delete(GROUP, "staff")
    lock_out(bed, USER, "dana")
    bed.lldap.restore(backup)
    resync(bed)
    assert (bed.login("dana", "a password of her own"), groups_of(bed, "bob")) == (401, set())
    assert len(warnings(bed, "MarkRestored")) == 2


def test_the_entries_of_a_dead_cluster_outlast_the_setting(bed):
    lock_out(bed, USER, "dana")
    bed.start(settings={"cluster": "cluster-2", "dead_clusters": frozenset({CLUSTER})})
    bed.settle()
    bed.start(settings={"cluster": "cluster-2"})
    pass_the_period(bed)
    assert not Directory(bed).has_user("dana")


def test_a_second_cluster_says_whose_entry_it_is(bed):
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


def test_the_advice_for_another_namespace_keeps_the_account(bed):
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


def test_purge_leaves_an_entry_whose_paused_object_is_back(bed):
    lock_out(bed, USER, "dana")
    bed.user("dana", annotations={PAUSED_ANNOTATION: "true"})
    code, said = purge(bed, user="dana")
    assert (code, Directory(bed).has_user("dana")) == (1, True)
    assert "LldapUser team-a/dana has come to restore it" in said
