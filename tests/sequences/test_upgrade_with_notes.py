"""What 0.5.0 stored under its guards opens after an upgrade, and after a rollback."""

from contextlib import contextmanager

import pytest

from tests.sequences.test_upgrade import (
    USER,
    assert_unchanged,
    check_out,
    logins,
    members,
    person,
    stored,
    upgrade,
    work,
)
from tests.sequences.test_upgrade_with_guards import (
    GUARDS,
    VERIFIED,
    assert_every_feature_works,
    use_every_feature,
)
from tests.support.backups import rebuild_cluster
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.oneadmin import confirm, held, in_bin

pytestmark = pytest.mark.slow

OUT = {"locked": ("True", "Disabled"), "erased": ("False", "DeletedInLldap")}
HELD = ("held-1", "held-2", "held-3")


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    return check_out("8840caab", tmp_path_factory)


@contextmanager
def running(release, bed):
    with release.running(bed) as old:
        old.start(rules=GUARDS)
        work(old)
        yield old


def apply(bed, *names):
    bed.group("home")
    for name in names:
        person(bed, name, "GenerateOnce", groups=["home"], profilePolicy="InitialOnly")
    bed.run(60, step=20)


def use_the_guards(bed):
    apply(bed, *OUT, *HELD, "stays")
    bed.merge(USER, "locked", {"spec": {"disabled": True}})
    Directory(bed).delete_user("erased")
    Directory(bed).edit("stays", display_name="Own", mail="undone@example.org")
    for name in HELD:
        bed.delete(USER, name)
    work(bed)


def states(bed):
    return {name: bed.ready(USER, name) for name in OUT}


@pytest.mark.parametrize("last", ["upgrade", "rollback"])
def test_all_that_the_release_stored_is_unchanged_and_works(release, last):
    def check(bed):
        assert_unchanged(before, stored(bed))
        assert states(bed) == OUT
        assert bed.get(USER, "stays")["status"]["undoneChanges"]
        apply(bed, *HELD)
        assert {logins(bed)[name] for name in HELD} == {"its Secret"}

    bed = Bed()
    with release.running(bed) as old:
        use_every_feature(old)
    with running(release, bed) as old:
        use_the_guards(old)
    before = stored(bed)
    upgrade(bed, **GUARDS)
    assert held(bed) == set(HELD)
    if last == "upgrade":
        check(bed)
    else:
        with running(release, bed) as old:
            check(old)


@pytest.mark.parametrize("last", ["upgrade", "rollback"])
def test_the_features_of_earlier_releases_work_on_what_it_stored(release, last):
    bed = Bed()
    with release.running(bed) as old:
        use_every_feature(old)
    upgrade(bed, **GUARDS)
    if last == "upgrade":
        assert_every_feature_works(bed)
    else:
        with running(release, bed) as old:
            assert_every_feature_works(old)


@pytest.fixture
def rebuilt(release):
    bed = Bed()
    with running(release, bed) as old:
        use_the_guards(old)
    upgrade(bed, **GUARDS)
    rebuild_cluster(bed)
    apply(bed, *OUT, "stays")
    return bed


def test_the_upgrade_notes_who_is_out_and_a_hold_outlasts_the_rebuild(rebuilt):
    assert (states(rebuilt), members(rebuilt)["home"]) == (OUT, {"stays", *HELD})
    confirm(rebuilt, *HELD)
    work(rebuilt)
    assert (members(rebuilt)["home"], in_bin(rebuilt).keys()) == ({"stays"}, set(HELD))


@pytest.mark.parametrize("is_prepared", [True, False])
def test_a_rollback_enables_whom_no_spec_disables(rebuilt, release, is_prepared):
    if is_prepared:
        rebuilt.merge(USER, "locked", {"spec": {"disabled": True}})
    expected = OUT if is_prepared else OUT | {"locked": VERIFIED}
    with running(release, rebuilt) as old:
        assert states(old) == expected
    upgrade(rebuilt, **GUARDS)
    assert states(rebuilt) == expected
