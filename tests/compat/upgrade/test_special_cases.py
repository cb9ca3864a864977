"""Tests of upgrades that are specific to one release.

Some tests upgrade from data that an old release rewrote after a rollback. They roll back from
0.12.5, because the current code may store a format that the old release cannot read.
"""

import runpy
from datetime import timedelta

import pytest

from controller.ownership.recyclestate import format_time
from tests.compat.upgrade.features import (
    FIRST,
    GUARDS,
    HELD,
    OUT,
    RULES,
    USER,
    VERIFIED,
    apply,
    assert_grants_can_be_revoked,
    person,
    states,
    use_the_guards,
)
from tests.compat.upgrade.releases import install_definitions, upgrade, work
from tests.compat.upgrade.state import (
    assert_unchanged,
    logins,
    members,
    stored,
)
from tests.support import commandline
from tests.support.backups import rebuild_cluster
from tests.support.bed import ROOT, Bed
from tests.support.directory import Directory
from tests.support.oneadmin import GROUP, confirm, held, in_bin

pytestmark = pytest.mark.slow


# --- 0.2.0 ------------------------------------------------------------------------------------


def test_access_revoked_during_upgrade_from_0_2_0_is_removed_in_lldap(stored_by):
    bed = stored_by("0.2.0")
    install_definitions(bed, ROOT)
    bed.start()
    assert_grants_can_be_revoked(bed)


def test_access_revoked_after_rollback_to_0_2_0_stays_revoked_after_next_upgrade(
    running, stored_by
):
    bed = stored_by("0.2.0")
    with running("0.12.5", bed) as newer:
        work(newer)
    with running("0.2.0", bed) as old:
        work(old)
        assert_grants_can_be_revoked(old)
    before = stored(bed)
    # Only 0.2.0 reports an LldapMembership as not ready once its LldapUser is gone.
    before["LldapMembership", "team-a", "twin"] = ("True", "Verified")
    # admins-too includes lldap_admin, which does not allow the namespace team-b. The group was
    # ready only while it still had a member that 0.2.0 had added.
    before["LldapGroup", "team-b", "admins-too"] = ("False", "DependencyNotReady")
    upgrade(bed)
    assert_unchanged(before, stored(bed))


# --- 0.4.0 ------------------------------------------------------------------------------------


DAY = 86_400


def pass_days(bed, days):
    bed.run(days * DAY, step=DAY / 2)
    bed.run(60, step=20)


def confirm_with_running_release(bed, name):
    """Confirm a held deletion. The test support is loaded again, so that it imports the release."""
    run_on = runpy.run_path(commandline.__file__)["run_on"]
    assert run_on(bed, "deletions", "--confirm", name).code == 0


def test_held_deletions_stay_held_through_rollback_to_0_4_0_and_next_upgrade(running):
    bed = Bed()
    directory, people = Directory(bed), ("held", "reverted", "confirmed", "expiring")
    tomorrow = bed.clock.now() + timedelta(days=1)
    with running("0.12.5", bed, **GUARDS) as newer:
        newer.group("staff")
        newer.settle()
        for name in people:
            expiry = {"expiresAt": format_time(tomorrow)} if name == "expiring" else {}
            person(newer, name, "InitialOnly", groups=["staff"], **expiry)
        newer.run(5)
        for name in people:
            newer.delete(USER, name)
        newer.delete(GROUP, "staff")
        work(newer)
        assert held(newer) == {*people, "staff"}
        confirm_with_running_release(newer, "confirmed")

    with running("0.4.0", bed, **RULES) as old:
        pass_days(old, 9)
        assert logins(old).keys() == members(old)["staff"] == {"held", "reverted"}
        assert (directory.has_user("confirmed"), directory.has_user("expiring")) == (False, True)
        assert [each for each in old.events.seen if each[1] == "Warning"] == []
        person(old, "reverted", "Ignore")
        old.run(5)
        assert (old.ready(USER, "reverted"), old.login("reverted", FIRST)) == (VERIFIED, 200)

    upgrade(bed, **GUARDS)
    assert held(bed) == {"held", "staff"}
    assert logins(bed).keys() == {"held", "reverted"}
    confirm(bed, "held", "staff")
    pass_days(bed, 6)
    assert (logins(bed).keys(), in_bin(bed).keys()) == ({"reverted"}, {"held", "staff", "expiring"})
    pass_days(bed, 2)
    assert in_bin(bed) == {}


# --- 0.5.0 ------------------------------------------------------------------------------------


@pytest.fixture
def rebuilt(running):
    bed = Bed()
    with running("0.5.0", bed) as old:
        use_the_guards(old)
    upgrade(bed, **GUARDS)
    rebuild_cluster(bed)
    apply(bed, *OUT, "stays")
    return bed


def test_lock_outs_and_held_deletions_survive_upgrade_from_0_5_0_and_cluster_rebuild(rebuilt):
    assert (states(rebuilt), members(rebuilt)["home"]) == (OUT, {"stays", *HELD})
    confirm(rebuilt, *HELD)
    work(rebuilt)
    assert (members(rebuilt)["home"], in_bin(rebuilt).keys()) == ({"stays"}, set(HELD))
