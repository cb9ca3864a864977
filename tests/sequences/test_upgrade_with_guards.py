"""What 0.4.0 stored opens after an upgrade, and a rollback does what docs/run/upgrade.md says."""

from contextlib import contextmanager
from datetime import timedelta

import pytest

from controller.ownership.binned import format_time
from tests.sequences.test_upgrade import (
    FIRST,
    USER,
    assert_at_rest,
    assert_grants_can_be_revoked,
    assert_unchanged,
    check_out,
    install_definitions,
    logins,
    members,
    person,
    secrets,
    stored,
    upgrade,
    use_every_released_feature,
    work,
)
from tests.sequences.test_upgrade_with_bin import (
    RULES,
    assert_first_passwords_and_the_bin,
    assert_the_bin_restores_whole,
    use_first_passwords_and_the_bin,
)
from tests.support.accounts import attributes
from tests.support.bed import ROOT, Bed
from tests.support.directory import Directory
from tests.support.oneadmin import GROUP, confirm, held, in_bin

pytestmark = pytest.mark.slow

GUARDS = RULES | {"recreate_deleted_accounts": False, "mass_deletion_threshold": 3}
VERIFIED = ("True", "Verified")
DAY = 86_400


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    return check_out("c27e831e", tmp_path_factory)


@contextmanager
def rolled_back(bed, release):
    with release.running(bed) as old:
        old.start(rules=RULES)
        yield old


def use_every_feature(bed):
    use_every_released_feature(bed, allows_namespaces=True)
    use_first_passwords_and_the_bin(bed)
    Directory(bed).make_user("invited", mark="invite default team-b/invited")
    bed.user("short", passwordPolicy="Generate")
    bed.user("gone", attributes=attributes(cost_center=["8"]))
    bed.run(5)
    bed.delete(USER, "gone")
    bed.run(60, step=20)


def assert_every_feature_works(bed):
    directory = Directory(bed)
    assert_first_passwords_and_the_bin(bed)
    assert_at_rest(bed)
    assert bed.login("short", secrets(bed)["short-password"]) == 200
    bed.user("invited", "team-b")
    bed.user("gone", email="namesake@example.org")
    bed.run(5)
    assert bed.ready(USER, "invited", "team-b") == VERIFIED
    assert bed.ready(USER, "gone") == ("False", "Conflict")
    assert "cost-center" in directory.user("gone").attributes
    bed.user("gone")
    assert_the_bin_restores_whole(bed)
    assert "cost-center" not in directory.user("gone").attributes
    assert_grants_can_be_revoked(bed)


@pytest.mark.parametrize("last", ["upgrade", "rollback", "second upgrade"])
def test_all_that_the_release_stored_is_unchanged_and_works(release, last):
    bed = Bed()
    with release.running(bed) as old:
        use_every_feature(old)
    before = stored(bed)
    bed.clear_logs()
    upgrade(bed, **GUARDS)
    assert bed.mutations() == ["updateUser"], "only the disabled account gets its note"
    if last != "upgrade":
        with rolled_back(bed, release) as old:
            work(old)
            assert_unchanged(before, stored(old))
            if last == "rollback":
                assert_every_feature_works(old)
                return
        upgrade(bed, **GUARDS)
    assert_unchanged(before, stored(bed))
    assert_every_feature_works(bed)


@pytest.fixture
def bed():
    bed = Bed()
    bed.start(rules=GUARDS)
    bed.group("staff")
    bed.settle()
    return bed


def profile(bed, name):
    row = Directory(bed).user(name)
    return row.columns["display_name"], *row.attributes.get("sshkey", ())


@pytest.mark.parametrize("crds", ["older", "newer"])
def test_a_rollback_erases_no_profile_but_enforces_what_a_spec_still_declares(bed, release, crds):
    directory, own = Directory(bed), {"profilePolicy": "InitialOnly"}
    declared = {"displayName": "Declared", "attributes": attributes(sshkey=["declared"])}
    with rolled_back(bed, release) as old:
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

    with rolled_back(bed, release) as old:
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


def test_the_release_creates_an_account_again_unless_its_object_was_deleted_first(bed, release):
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
    with rolled_back(bed, release) as old:
        work(old)
        assert members(old)["staff"] == {"forgotten"}
        assert logins(old) == {"forgotten": "its Secret"}


def pass_days(bed, days):
    bed.run(days * DAY, step=DAY / 2)
    bed.run(60, step=20)


def test_the_release_leaves_held_deletions_as_they_are_until_the_next_upgrade(bed, release):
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

    with rolled_back(bed, release) as old:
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
