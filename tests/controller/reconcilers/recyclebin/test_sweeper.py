"""What holds the recycle bin back, and what does not."""

import datetime

import pytest

from controller.api import KINDS, PAUSED_ANNOTATION
from controller.api.names import RECYCLE_BIN_ATTRIBUTE
from controller.commands.release import Release
from sandbox.lldap.faults import lose_answer, on, refuse
from tests.controller.reconcilers.recyclebin.helpers import purge
from tests.support import accounts, beds
from tests.support.access import generate, groups_of, warnings
from tests.support.bed import CLUSTER, Bed
from tests.support.directory import Directory
from tests.support.kubebed import status_answer

OWN = "a password of her own"


@pytest.fixture
def bed():
    """dana and staff are in the recycle bin, and the delay has just begun."""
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


def test_what_is_in_the_bin_is_no_dead_mark_and_cannot_be_named(bed):
    bed.start(settings={"allow_unmanaged_references": True})
    bed.user("eve", "team-b", groups=["staff"])
    bed.run(5)
    assert groups_of(bed, "eve") == set()
    assert bed.operator.ownership.count_dead_owners() == 0


def test_entries_keep_their_times_when_the_bin_is_switched_off(bed):
    bed.start(settings={"deletion_delay_seconds": 0, "recycle_bin_seconds": 0})
    bed.run(50, step=50)
    assert is_untouched(bed)
    bed.run(940, step=470)
    assert count_in_bin(bed) == 2
    bed.run(20, step=10)
    assert is_empty(bed)


def test_a_revert_while_the_operator_is_down_wins_over_the_due_deletion(bed):
    bed.user("dana", groups=["staff"])
    bed.group("staff")
    bed.clock.advance(5000)
    bed.start()
    bed.run(60, step=30)
    assert is_untouched(bed)
    assert count_in_bin(bed) == 0


def test_a_revert_that_the_informers_have_not_brought_holds_the_lock_out_back(bed):
    bed.user("dana")
    bed.group("staff")
    bed.clock.advance(70)
    while bed.operator.pool.try_step():
        pass
    assert is_untouched(bed)


def test_a_paused_object_holds_its_entry_until_it_is_deleted(bed):
    bed.user("dana", annotations={PAUSED_ANNOTATION: "true"})
    bed.run(2000, step=1000)
    assert bed.login("dana", OWN) == 200
    bed.delete("LldapUser", "dana")
    bed.run(60, step=30)
    assert is_empty(bed)


@pytest.mark.parametrize("server", ["whole seconds", "no dates"])
def test_the_lock_out_is_confirmed_once_on_an_lldap_with_poor_dates(server):
    bed = Bed(recycle_bin_seconds=2000, whole_seconds=server == "whole seconds")
    bed.lldap.hooks += [accounts.without_dates] * (server == "no dates")
    bed.user("dana")
    bed.settle()
    bed.lldap.set_password("dana", OWN)
    bed.delete("LldapUser", "dana")
    bed.run(4)
    assert (bed.login("dana", OWN), bed.events.reasons().count("Disabled")) == (401, 1)
    bed.clear_logs()
    bed.run(1400, step=700)
    # Without dates nothing shows a new password, so each resync replaces it.
    assert set(bed.mutations()) == ({"/auth/opaque/register/finish"} if "no" in server else set())
    assert bed.events.reasons().count("Disabled") == 1
    bed.run(700, step=700)
    assert is_empty(bed)


def test_access_through_a_group_ends_at_its_lock_out_and_comes_back_with_it():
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


def test_the_rate_limit_covers_the_lock_out():
    bed, names = Bed(recycle_bin_seconds=1000), ["a", "b", "c"]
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


def test_an_expiry_within_the_delay_is_kept(bed):
    soon = bed.clock.now() + datetime.timedelta(seconds=10)
    bed.user("temp", expiresAt=soon.isoformat())
    bed.settle()
    bed.delete("LldapUser", "temp")
    bed.run(12, step=6)
    assert Directory(bed).user("temp").columns["mail"].endswith("@disabled.invalid")


def test_removing_the_attributes_from_ones_own_account_escapes_nothing(bed):
    with bed.lldap.database() as store:
        store.state.users.row("dana").attributes.pop(RECYCLE_BIN_ATTRIBUTE)
    Directory(bed).set_owner_attr("dana", None)
    bed.run(62, step=31)
    assert bed.login("dana", OWN) == 401
    assert warnings(bed, "MarkRestored")
    assert count_in_bin(bed) == 2


def test_an_account_that_is_added_to_a_group_in_the_bin_is_taken_out_again(bed):
    bed.run(62, step=31)
    Directory(bed).make_group("vpn", "dana")
    bed.run(700, step=350)
    assert groups_of(bed, "dana") == set()


def test_an_account_that_became_an_admin_is_protected(bed):
    Directory(bed).add("dana", "lldap_admin")
    bed.run(2000, step=1000)
    assert bed.login("dana", OWN) == 200


def test_the_lock_out_follows_an_outage(bed):
    bed.lldap.hooks.append(refuse)
    bed.run(100, step=50)
    bed.lldap.hooks.clear()
    bed.run(20, step=5)
    assert (bed.login("dana", OWN), groups_of(bed, "dana")) == (401, set())


def test_a_lost_answer_does_not_lose_the_entry(bed):
    bed.user("bob")
    bed.settle()
    bed.lldap.hooks.append(on("updateUser", lose_answer))
    bed.delete("LldapUser", "bob")
    bed.run(90, step=10)
    assert not bed.exists("LldapUser", "bob")
    assert Directory(bed).user("bob").columns["mail"].endswith("@disabled.invalid")
    assert not warnings(bed, "LeftAlone")


def test_without_permission_in_the_namespace_it_locks_out_and_does_not_delete(bed):
    denied = status_answer(403, "Forbidden")
    bed.api_transport.before = lambda call: denied if "/team-a/" in call.path else None
    bed.run(2000, step=500)
    assert (bed.login("dana", OWN), count_in_bin(bed)) == (401, 2)
    bed.start(settings={"namespaces": frozenset({"lldap-system"})})
    bed.api_transport.before = lambda call: denied if "/team-a/" in call.path else None
    bed.run(1010, step=505)
    assert is_empty(bed)


def test_a_second_cluster_neither_sweeps_nor_restores(bed):
    other = beds.SecondOperatorBed(bed, "second", api=Bed(seed=2), cluster="cluster-2")
    other.user("dana")
    beds.run(2000, other, step=1000)
    assert other.ready("LldapUser", "dana") == ("False", "Conflict")
    assert is_untouched(bed)


def test_an_uninstall_leaves_the_entries_as_they_are(bed):
    for kind in KINDS:
        bed.admin.delete(f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{kind.crd_name}")
    bed.run(2000, step=1000)
    assert is_untouched(bed)


def test_release_takes_entries_out_of_the_bin_and_deletes_nothing(bed):
    said = []
    release = Release(bed.admin, "default", "team-a", said.append)
    release.remove_owner_attributes(bed.operator.directory.client, CLUSTER)
    assert "user dana (it leaves the recycle bin) is no longer owned by team-a/dana" in said
    bed.start()
    bed.run(2000, step=1000)
    assert is_untouched(bed)


def test_purge_deletes_one_entry_at_once_and_nothing_else(bed):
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
