"""Tests when the sweeper locks out and deletes recycle bin entries, and when it waits."""

import datetime

import pytest

from controller.api import KINDS, PAUSED_ANNOTATION
from controller.api.names import RECYCLE_BIN_ATTRIBUTE
from controller.commands.release import Release
from sandbox.lldap.faults import lose_answer, on, refuse
from tests.controller.reconcilers.recyclebin.helpers import purge
from tests.support import accounts, beds
from tests.support.access import generate, groups_of, warnings
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.kubebed import status_answer

OWN = "a password of her own"


@pytest.fixture
def bed():
    """Return a test bed in which the deletion delay of dana and staff has just begun."""
    bed = Bed(deletion_delay_seconds=60, recycle_bin_seconds=1000)
    bed.group("staff")
    bed.user("dana", groups=["staff"])
    bed.run(2)
    bed.lldap.set_password("dana", OWN)
    bed.delete("LldapUser", "dana")
    bed.delete("LldapGroup", "staff")
    bed.settle()
    assert count_in_bin(bed) == 2
    return bed


def count_in_bin(bed):
    return len(bed.operator.reconcilers.sweeper.bin.entries())


def is_untouched(bed):
    return bed.login("dana", OWN) == 200 and groups_of(bed, "dana") == {"staff"}


def is_empty(bed):
    return not Directory(bed).has_user("dana") and len(bed.operator.mirror.groups()) == 3


def test_recycle_bin_entries_cannot_be_referenced_and_do_not_count_as_dead_owners(bed):
    bed.start(settings={"allow_unmanaged_references": True})
    bed.user("eve", "team-b", groups=["staff"])
    bed.run(5)
    assert groups_of(bed, "eve") == set()
    assert bed.operator.ownership.count_dead_owners() == 0


def test_entries_keep_their_deadlines_when_recycle_bin_is_switched_off(bed):
    bed.start(settings={"deletion_delay_seconds": 0, "recycle_bin_seconds": 0})
    bed.run(50, step=50)
    assert is_untouched(bed)
    bed.run(940, step=470)
    assert count_in_bin(bed) == 2
    bed.run(20, step=10)
    assert is_empty(bed)


def test_objects_reapplied_while_operator_is_down_cancel_overdue_deletion(bed):
    bed.user("dana", groups=["staff"])
    bed.group("staff")
    bed.clock.advance(5000)
    bed.start()
    bed.run(60, step=30)
    assert is_untouched(bed)
    assert count_in_bin(bed) == 0


def test_lock_out_is_skipped_when_reapplied_object_is_not_yet_in_informer_cache(bed):
    bed.user("dana")
    bed.group("staff")
    bed.clock.advance(70)
    while bed.operator.pool.try_step():
        pass
    assert is_untouched(bed)


def test_paused_object_postpones_lock_out_and_deletion_until_object_is_deleted(bed):
    bed.user("dana", annotations={PAUSED_ANNOTATION: "true"})
    bed.run(2000, step=1000)
    assert bed.login("dana", OWN) == 200
    bed.delete("LldapUser", "dana")
    bed.run(60, step=30)
    assert is_empty(bed)


@pytest.mark.parametrize("server", ["whole seconds", "no dates"])
def test_lock_out_emits_one_event_when_password_dates_are_coarse_or_missing(server):
    bed = Bed(
        deletion_delay_seconds=0, recycle_bin_seconds=2000, whole_seconds=server == "whole seconds"
    )
    if server == "no dates":
        accounts.imitate_0_6_2(bed.lldap)
    bed.user("dana")
    bed.settle()
    bed.lldap.set_password("dana", OWN)
    bed.delete("LldapUser", "dana")
    bed.run(4)
    assert (bed.login("dana", OWN), bed.events.reasons().count("Disabled")) == (401, 1)
    bed.clear_logs()
    bed.run(1400, step=700)
    # Without password dates the operator cannot detect a new password, so each resync replaces the
    # password.
    assert set(bed.mutations()) == ({"/auth/opaque/register/finish"} if "no" in server else set())
    assert bed.events.reasons().count("Disabled") == 1
    bed.run(700, step=700)
    assert is_empty(bed)


def test_parent_group_access_ends_after_deletion_delay_and_returns_on_group_restore():
    bed = Bed(deletion_delay_seconds=60, recycle_bin_seconds=1000)
    bed.group("team")
    bed.group("vpn", includeGroups=["team"])
    bed.user("ana", groups=["team"])
    bed.run(2)
    bed.delete("LldapGroup", "team")
    bed.run(50, step=50)
    assert groups_of(bed, "ana") == {"team", "vpn"}
    bed.run(12, step=6)
    assert not groups_of(bed, "ana") & {"team", "vpn"}
    bed.group("team")
    bed.run(2)
    assert groups_of(bed, "ana") == {"team", "vpn"}


def test_deletion_rate_limit_applies_to_lock_outs():
    bed, names = Bed(deletion_delay_seconds=0, recycle_bin_seconds=1000), ["a", "b", "c"]
    bed.start(max_deletions_per_minute=2)
    for name in names:
        bed.user(name)
    bed.settle()
    bed.delete("LldapUser", "")
    bed.run(2)
    assert bed.names("LldapUser", "team-a") == []
    assert (bed.events.reasons().count("Disabled"), bed.operator.rate_limiter.waiting) == (2, 1)
    bed.run(62, step=31)
    assert (bed.events.reasons().count("Disabled"), bed.operator.rate_limiter.waiting) == (3, 0)


def test_deleted_user_is_locked_out_at_expires_at_within_deletion_delay(bed):
    soon = bed.clock.now() + datetime.timedelta(seconds=10)
    bed.user("temp", expiresAt=soon.isoformat())
    bed.settle()
    bed.delete("LldapUser", "temp")
    bed.run(12, step=6)
    assert Directory(bed).user("temp").columns["mail"].endswith("@disabled.invalid")


def test_account_is_locked_out_although_owner_and_recycle_bin_attributes_were_removed(bed):
    with bed.lldap.database() as store:
        store.state.users.row("dana").attributes.pop(RECYCLE_BIN_ATTRIBUTE)
    Directory(bed).set_owner_attr("dana", None)
    bed.run(62, step=31)
    assert bed.login("dana", OWN) == 401
    assert warnings(bed, "MarkRestored")
    assert count_in_bin(bed) == 2


def test_locked_out_account_is_removed_from_group_joined_in_lldap(bed):
    bed.run(62, step=31)
    Directory(bed).make_group("vpn", "dana")
    bed.run(700, step=350)
    assert groups_of(bed, "dana") == set()


def test_account_made_admin_during_deletion_delay_is_not_locked_out(bed):
    Directory(bed).add("dana", "lldap_admin")
    bed.run(2000, step=1000)
    assert bed.login("dana", OWN) == 200


def test_lock_out_happens_after_lldap_outage_ends(bed):
    bed.lldap.hooks.append(refuse)
    bed.run(100, step=50)
    bed.lldap.hooks.clear()
    bed.run(20, step=5)
    assert (bed.login("dana", OWN), groups_of(bed, "dana")) == (401, set())


def test_deleted_user_is_locked_out_despite_lost_lldap_response(bed):
    bed.user("bob")
    bed.settle()
    bed.lldap.hooks.append(on("updateUser", lose_answer))
    bed.delete("LldapUser", "bob")
    bed.run(90, step=10)
    assert not bed.exists("LldapUser", "bob")
    assert Directory(bed).user("bob").columns["mail"].endswith("@disabled.invalid")
    assert not warnings(bed, "LeftAlone")


def test_sweeper_locks_out_but_does_not_delete_without_permission_in_namespace(bed):
    denied = status_answer(403, "Forbidden")
    bed.api_transport.before = lambda call: denied if "/team-a/" in call.path else None
    bed.run(2000, step=500)
    assert (bed.login("dana", OWN), count_in_bin(bed)) == (401, 2)
    bed.start(settings={"namespaces": frozenset({"lldap-system"})})
    bed.api_transport.before = lambda call: denied if "/team-a/" in call.path else None
    bed.run(1010, step=505)
    assert is_empty(bed)


def test_second_cluster_neither_locks_out_nor_restores_entries_of_first_cluster(bed):
    other = beds.SecondOperatorBed(bed, "second", api=Bed(seed=2), cluster="cluster-2")
    other.user("dana")
    beds.run(2000, other, step=1000)
    assert other.ready("LldapUser", "dana") == ("False", "Conflict")
    assert is_untouched(bed)


def test_deleting_crds_leaves_recycle_bin_entries_untouched(bed):
    for kind in KINDS:
        bed.admin.delete(f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{kind.crd_name}")
    bed.run(2000, step=1000)
    assert is_untouched(bed)


def test_release_command_takes_entries_out_of_recycle_bin_and_deletes_nothing(bed):
    said = []
    release = Release(bed.admin, "default", "team-a", said.append)
    release.remove_owner_attributes(bed.operator.directory.client, bed.operator.settings)
    assert "user dana (it leaves the recycle bin) is no longer owned by team-a/dana" in said
    bed.start()
    bed.run(2000, step=1000)
    assert is_untouched(bed)


def test_release_command_says_that_running_operator_keeps_account_in_recycle_bin(bed):
    said = []
    release = Release(bed.admin, "default", "team-a", said.append, is_operator_running=True)
    release.remove_owner_attributes(bed.operator.directory.client, bed.operator.settings)
    bed.run(30, step=15)
    assert said[0].startswith("user dana stays in the recycle bin")
    assert "(it leaves the recycle bin)" in said[1]
    assert (count_in_bin(bed), release.done) == (1, 1)


def test_purge_deletes_only_named_recycle_bin_entry_immediately(bed):
    bed.user("wiki", **generate("wiki"))
    bed.user("bob")
    bed.run(62, step=31)
    bed.delete("LldapUser", "wiki")
    bed.settle()
    directory = Directory(bed)
    refused = purge(bed, user="bob"), purge(bed, user="nobody"), purge(bed, group="dana")
    deleted = purge(bed, user="Wiki"), purge(bed, group="Staff")
    assert [code for code, _ in (*refused, *deleted)] == [1, 1, 1, 0, 0]
    assert [line for _, said in deleted for line in said.splitlines()[1:]] == [
        "user wiki of team-a/wiki was deleted in lldap",
        "Secret team-a/wiki was deleted",
        "Clear the username, address and uidnumber in each application before you reuse them.",
        "group staff of team-a/staff was deleted in lldap",
    ]
    assert [directory.has_user(name) for name in ("bob", "dana", "wiki")] == [True, True, False]
    assert not bed.exists("Secret", "wiki")
    bed.user("wiki", "team-b")
    bed.group("staff", "team-b")
    bed.run(2)
    assert bed.ready("LldapUser", "wiki", "team-b") == ("True", "Verified")
    assert bed.ready("LldapGroup", "staff", "team-b") == ("True", "Verified")
