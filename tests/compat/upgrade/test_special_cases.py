"""Tests upgrade and rollback behaviour that is specific to one release.

This includes the manual steps that the changelog requires before a rollback.
"""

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
    assert_first_passwords_and_the_bin,
    assert_grants_can_be_revoked,
    person,
    states,
    use_the_guards,
)
from tests.compat.upgrade.releases import install_definitions, upgrade, work
from tests.compat.upgrade.state import (
    HERS,
    assert_at_rest,
    assert_unchanged,
    logins,
    members,
    secrets,
    stored,
)
from tests.support.accounts import attributes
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
    upgrade(bed)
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


def test_passwords_and_recycle_bin_survive_rollback_to_0_2_0_and_next_upgrade(running, stored_by):
    """The CRDs of 0.2.0 lack GenerateOnce, so change it first, as the changelog says."""
    bed = stored_by("0.2.0")
    rules = {"recycle_bin_seconds": 7 * 86_400.0}
    upgrade(bed, **rules)
    person(bed, "newcomer", "GenerateOnce", groups=["staff"])
    bed.annotate(USER, "initial", "reset-password-at", "1")
    bed.delete(USER, "program", "team-b")
    bed.delete("LldapGroup", "devs")
    work(bed)
    bed.lldap.set_password("initial", HERS)
    bed.merge(USER, "newcomer", {"spec": {"passwordPolicy": "InitialOnly"}})
    bed.run(5)
    before, uuid = stored(bed), Directory(bed).uuid("program")
    assert logins(bed).items() >= {"newcomer": "its Secret", "initial": HERS}.items()
    assert "program" not in logins(bed)

    with running("0.2.0", bed) as old:
        work(old)
        assert_unchanged(before, stored(old))
    upgrade(bed, **rules)
    assert_unchanged(before, stored(bed))
    person(bed, "program", "Generate", "team-b")
    bed.run(5)
    assert (Directory(bed).uuid("program"), logins(bed)["program"]) == (uuid, "its Secret")


# --- 0.3.0 ------------------------------------------------------------------------------------


def test_generated_password_survives_rollback_to_0_3_0_if_spec_names_default_secret(
    running, stored_by
):
    bed = stored_by("0.3.0")
    upgrade(bed, **RULES)
    bed.user("short", passwordPolicy="Generate")
    bed.run(5)
    password = secrets(bed)["short-password"]
    bed.merge(USER, "short", {"spec": {"passwordSecretRef": {"name": "short-password"}}})
    with running("0.3.0", bed, **RULES) as old:
        old.run(5)
        assert old.ready(USER, "short") == ("True", "Verified")
        assert (secrets(old)["short-password"], old.login("short", password)) == (password, 200)


def test_user_and_group_in_recycle_bin_can_be_restored_after_rollback_to_0_3_0(running, stored_by):
    bed = stored_by("0.3.0")
    upgrade(bed, **RULES)
    with running("0.3.0", bed, **RULES) as old:
        work(old)
        assert_first_passwords_and_the_bin(old)
        assert_at_rest(old)
        old.group("project")
        person(old, "leaver", "GenerateOnce")
        work(old)
        assert "first" in members(old)["project"]
        assert members(old)["choir"] == {"leaver"}


# --- 0.4.0 ------------------------------------------------------------------------------------


DAY = 86_400


@pytest.fixture
def bed():
    bed = Bed()
    bed.start(settings=GUARDS)
    bed.group("staff")
    bed.settle()
    return bed


def profile(bed, name):
    row = Directory(bed).user(name)
    return row.columns["display_name"], *row.attributes.get("sshkey", ())


@pytest.mark.parametrize("crds", ["older", "newer"])
def test_rollback_to_0_4_0_overwrites_only_profile_fields_declared_in_spec(bed, running, crds):
    directory, own = Directory(bed), {"profilePolicy": "InitialOnly"}
    declared = {"displayName": "Declared", "attributes": attributes(sshkey=["declared"])}
    with running("0.4.0", bed, **RULES) as old:
        old.schema("sshkey", isEditable=True, isVisible=True)
        old.user("converted", **declared)
        old.run(5)
    upgrade(bed, **GUARDS)
    directory.make_user("adopted")
    undeclared = ("converted", "adopted", "shortened", "deleted")
    for name in ("shortened", "deleted", "declared"):
        bed.user(name, **declared, **own)
    bed.run(5)
    for name in undeclared[:-1]:
        bed.user(name, **own)
    bed.run(5)
    for name in (*undeclared, "declared"):
        directory.edit(name, display_name="Own", mail=f"{name}@elsewhere.example")
        directory.set_attribute(name, "sshkey", "own")
    bed.run(60, step=20)
    bed.delete(USER, "deleted")
    work(bed)
    assert profile(bed, "declared") == ("Own", "own")
    assert bed.get(USER, "converted")["status"]["undoneChanges"]

    with running("0.4.0", bed, **RULES) as old:
        if crds == "newer":
            install_definitions(old, ROOT)
        old.user("deleted")
        work(old)
        assert {old.ready(USER, name) for name in undeclared} == {VERIFIED}
        assert "RecordLost" not in {reason for _, _, reason, _ in old.events.seen}
        assert {profile(old, name) for name in undeclared} == {("Own", "own")}
        assert profile(old, "declared") == ("Declared", "declared")
    upgrade(bed, **GUARDS)
    assert {profile(bed, name) for name in undeclared} == {("Own", "own")}


def test_rollback_to_0_4_0_recreates_account_deleted_in_lldap_if_its_object_still_exists(
    bed, running
):
    names = ("settled", "forgotten")
    for name in names:
        person(bed, name, "GenerateOnce", groups=["staff"])
    bed.run(5)
    for name in names:
        Directory(bed).delete_user(name)
    work(bed)
    assert {bed.ready(USER, name) for name in names} == {("False", "DeletedInLldap")}
    bed.delete(USER, "settled")
    bed.run(5)
    with running("0.4.0", bed, **RULES) as old:
        work(old)
        assert members(old)["staff"] == {"forgotten"}
        assert logins(old) == {"forgotten": "its Secret"}


def pass_days(bed, days):
    bed.run(days * DAY, step=DAY / 2)
    bed.run(60, step=20)


def test_held_deletions_stay_held_through_rollback_to_0_4_0_and_next_upgrade(bed, running):
    directory, people = Directory(bed), ("held", "reverted", "confirmed", "expiring")
    tomorrow = bed.clock.now() + timedelta(days=1)
    for name in people:
        expiry = {"expiresAt": format_time(tomorrow)} if name == "expiring" else {}
        person(bed, name, "InitialOnly", groups=["staff"], **expiry)
    bed.run(5)
    for name in people:
        bed.delete(USER, name)
    bed.delete(GROUP, "staff")
    work(bed)
    assert held(bed) == {*people, "staff"}
    confirm(bed, "confirmed")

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


@pytest.mark.parametrize("is_prepared", [True, False])
def test_rollback_to_0_5_0_enables_disabled_account_unless_spec_sets_disabled(
    rebuilt, running, is_prepared
):
    if is_prepared:
        rebuilt.merge(USER, "locked", {"spec": {"disabled": True}})
    expected = OUT if is_prepared else OUT | {"locked": VERIFIED}
    with running("0.5.0", rebuilt, **GUARDS) as old:
        work(old)
        assert states(old) == expected
    upgrade(rebuilt, **GUARDS)
    assert states(rebuilt) == expected
