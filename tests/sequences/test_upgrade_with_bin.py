"""What 0.3.0 stored with all its features in use opens after an upgrade and after a rollback."""

import pytest

from tests.sequences.test_upgrade import (
    HERS,
    USER,
    assert_at_rest,
    assert_grants_can_be_revoked,
    assert_unchanged,
    check_out,
    logins,
    members,
    person,
    secrets,
    stored,
    upgrade,
    use_every_released_feature,
    work,
)
from tests.support.bed import Bed
from tests.support.directory import Directory

pytestmark = pytest.mark.slow

RULES = {"recycle_bin_seconds": 7 * 86_400.0, "deletion_delay_seconds": 30.0}
NEW = ("first", "chosen", "reset", "leaver")


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    return check_out("44dfce0", tmp_path_factory)


@pytest.fixture(scope="module")
def release_before(tmp_path_factory):
    return check_out("84e69db", tmp_path_factory)


@pytest.fixture
def bed(release_before, release):
    bed = Bed()
    with release_before.running(bed) as old:
        use_every_released_feature(old)
    with release.running(bed) as old:
        use_first_passwords_and_the_bin(old)
    assert members(bed)[name_in_the_bin(bed)] == {"first", "guest"}
    return bed


def use_first_passwords_and_the_bin(bed):
    directory = Directory(bed)
    bed.start(rules=RULES)
    directory.make_user("guest")
    directory.make_group("choir")
    bed.group("project")
    for name in NEW:
        person(bed, name, "GenerateOnce", groups=["project"] if name == "first" else [])
    bed.run(5)
    directory.add("guest", "project")
    directory.add("leaver", "choir")
    for name in NEW[1:]:
        bed.lldap.set_password(name, HERS)
    work(bed)
    bed.annotate(USER, "reset", "reset-password-at", "1")
    bed.delete(USER, "leaver")
    bed.delete("LldapGroup", "project")
    work(bed)
    assert_first_passwords_and_the_bin(bed)


def assert_first_passwords_and_the_bin(bed):
    working = [logins(bed).get(name) for name in NEW]
    assert working == ["its Secret", HERS, "its Secret", None]
    assert secrets(bed).keys() & set(NEW) == {"first", "reset"}
    assert "choir" not in members(bed)


def name_in_the_bin(bed):
    names = (row.columns["display_name"] for row in bed.lldap.snapshot().groups.rows.values())
    (name,) = (each for each in names if each.startswith("recycle-bin-"))
    return name


def is_entry(row):
    return isinstance(row, tuple) and isinstance(row[0], dict)


def stored_but_members(bed):
    found = stored(bed).items()
    return {key: (*row[:2], row[3]) if is_entry(row) else row for key, row in found}


def assert_the_bin_restores_whole(bed):
    uuids = {row.columns["uuid"] for row in bed.lldap.snapshot().users.rows.values()}
    bed.group("project")
    person(bed, "leaver", "GenerateOnce")
    work(bed)
    assert Directory(bed).uuid("leaver") in uuids
    assert (members(bed)["project"], members(bed)["choir"]) == ({"first", "guest"}, {"leaver"})
    assert logins(bed)["leaver"] == "its Secret"


def test_an_upgrade_only_empties_the_groups_in_the_bin(bed):
    before, expected = stored_but_members(bed), members(bed)
    del expected[name_in_the_bin(bed)]
    upgrade(bed, **RULES)
    assert_unchanged(before, stored_but_members(bed))
    assert members(bed) == expected
    assert_first_passwords_and_the_bin(bed)
    assert_at_rest(bed)
    assert_the_bin_restores_whole(bed)
    assert_grants_can_be_revoked(bed)


def test_nothing_is_lost_in_a_rollback_and_the_next_upgrade(bed, release):
    upgrade(bed, **RULES)
    before = stored(bed)
    with release.running(bed) as old:
        old.start(rules=RULES)
        work(old)
        assert_unchanged(before, stored(old))
        assert_first_passwords_and_the_bin(old)
        assert_at_rest(old)
    upgrade(bed, **RULES)
    assert_unchanged(before, stored(bed))
    assert_the_bin_restores_whole(bed)


def test_a_secret_with_the_default_name_works_after_a_rollback_once_it_is_named(bed, release):
    upgrade(bed, **RULES)
    bed.user("short", passwordPolicy="Generate")
    bed.run(5)
    password = secrets(bed)["short-password"]
    bed.merge(USER, "short", {"spec": {"passwordSecretRef": {"name": "short-password"}}})
    with release.running(bed) as old:
        old.start(rules=RULES)
        old.run(5)
        assert old.ready(USER, "short") == ("True", "Verified")
        assert (secrets(old)["short-password"], old.login("short", password)) == (password, 200)


def test_the_release_restores_what_this_version_has_kept_in_the_bin(bed, release):
    upgrade(bed, **RULES)
    with release.running(bed) as old:
        old.start(rules=RULES)
        old.group("project")
        person(old, "leaver", "GenerateOnce")
        work(old)
        assert "first" in members(old)["project"]
        assert members(old)["choir"] == {"leaver"}
