"""Tests that a mass deletion, or deleting the last admin, is held until confirmed or reverted."""

import datetime

import pytest

from controller.ownership.recyclestate import format_time
from sandbox.lldap.faults import refuse
from tests.support import docsetups
from tests.support.access import groups_of, warnings
from tests.support.backups import rebuild_cluster
from tests.support.bed import CLUSTER
from tests.support.commandline import settings_of
from tests.support.directory import Directory
from tests.support.oneadmin import (
    GROUP,
    PAST_THE_DELAY,
    USER,
    command,
    confirm,
    has_own_password,
    held,
    in_bin,
    one_admin_bed,
    restart,
    wait,
)

PEOPLE = ("ann", "ben", "cem", "dan")
DAY = 86_400


def declare(bed, name, **spec):
    bed.user(name, **{"deletionPolicy": "Delete", "groups": ["staff"], **spec})


@pytest.fixture
def bed():
    bed = one_admin_bed()
    bed.group("staff")
    for name in PEOPLE:
        Directory(bed).make_user(name)
        declare(bed, name)
    wait(bed)
    return bed


def delete(bed, *names):
    for name in names:
        bed.delete(USER, name)
    bed.settle()


def can_log_in(bed):
    return {name for name in PEOPLE if has_own_password(bed, name)}


def test_held_deletion_survives_restart_and_is_undone_by_reapplying_objects(bed):
    before = Directory(bed).kept()
    bed.delete(GROUP, "staff")
    delete(bed, *PEOPLE)
    assert bed.names(USER, "people") == []
    assert held(bed) == {*PEOPLE, "staff"}
    restart(bed, LLDAP_MASS_DELETION_THRESHOLD="0")
    wait(bed, 9 * DAY)
    bed.events.seen.clear()
    wait(bed, 700)
    assert any("user ann can still log in" in each for each in warnings(bed, "DeletionHeld"))
    assert bed.operator.reconcilers.sweeper.hold.count() == 5
    bed.group("staff")
    # Restore the users one at a time. The last ones must stay held although their number is then
    # too small for a mass deletion.
    for name in PEOPLE:
        declare(bed, name)
        wait(bed, PAST_THE_DELAY)
    assert (in_bin(bed), Directory(bed).kept()) == ({}, before)


@pytest.mark.parametrize(("seconds", "left"), [(140, set(PEOPLE)), (160, {"dan"})])
def test_deletions_are_held_only_when_within_one_deletion_delay_even_across_restarts(
    bed, seconds, left
):
    for name in PEOPLE[:3]:
        delete(bed, name)
        restart(bed)
        wait(bed, seconds)
    wait(bed, PAST_THE_DELAY)
    assert can_log_in(bed) == left


@pytest.mark.parametrize("days_held", [3, 8])
def test_confirmed_and_later_deletions_proceed_while_other_deletions_stay_held(bed, days_held):
    delete(bed, "ann", "ben", "cem")
    wait(bed, days_held * DAY)
    delete(bed, "dan")
    confirm(bed, "ann")
    wait(bed)
    assert can_log_in(bed) == {"ben", "cem", "dan"}
    wait(bed, 6 * DAY)
    assert (can_log_in(bed), in_bin(bed).keys()) == ({"ben", "cem"}, set(PEOPLE))
    wait(bed, 2 * DAY)
    assert in_bin(bed).keys() == held(bed) == {"ben", "cem"}


def test_disabled_and_expired_users_are_locked_out_despite_held_deletion(bed):
    declare(bed, "ann", disabled=True)
    declare(bed, "ben", expiresAt=format_time(bed.clock.now() + datetime.timedelta(hours=1)))
    delete(bed, *PEOPLE)
    wait(bed, 3500)
    assert can_log_in(bed) == held(bed) == {"ben", "cem", "dan"}
    wait(bed, 110)
    assert can_log_in(bed) == held(bed) == {"cem", "dan"}


@pytest.mark.parametrize("is_reverted", [True, False], ids=["reverted", "confirmed"])
def test_disabled_and_expired_accounts_are_not_deleted_while_their_deletion_is_held(
    bed, is_reverted
):
    declare(bed, "ann", disabled=True)
    declare(bed, "ben", expiresAt=format_time(bed.clock.now() + datetime.timedelta(hours=1)))
    uuid = Directory(bed).uuid("ann")
    delete(bed, *PEOPLE)
    wait(bed, DAY)
    restart(bed)
    wait(bed, 16 * DAY)
    assert (in_bin(bed).keys(), can_log_in(bed)) == (set(PEOPLE), {"cem", "dan"})
    assert "part of a deletion that is held" in warnings(bed, "DeletionPostponed")[0]
    assert command(bed, "doctor")[1].count("not while the deletion that it was part of") == 2
    assert command(bed, "purge", "--user", "ben")[0] == 0
    if is_reverted:
        declare(bed, "ann")
        wait(bed)
        assert (bed.ready(USER, "ann")[1], Directory(bed).uuid("ann")) == ("Disabled", uuid)
    else:
        confirm(bed, "cem", "dan")
        wait(bed, 9 * DAY)
        assert in_bin(bed) == {}


@pytest.mark.parametrize("is_purged", [True, False], ids=["purged", "no longer waited for"])
def test_deleted_account_is_locked_out_but_kept_while_other_namespace_requests_name(bed, is_purged):
    uuid = Directory(bed).uuid("ann")
    declare(bed, "ann", namespace="apps", groups=[])
    delete(bed, "ann")
    wait(bed, PAST_THE_DELAY)
    assert "ann" not in can_log_in(bed)
    wait(bed, 16 * DAY)
    assert Directory(bed).uuid("ann") == uuid
    assert "LldapUser apps/ann waits for it" in warnings(bed, "DeletionPostponed")[0]
    assert "not while LldapUser apps/ann waits for it" in command(bed, "doctor")[1]
    if is_purged:
        assert command(bed, "purge", "--user", "ann")[0] == 0
    else:
        bed.delete(USER, "ann", "apps")
    wait(bed, 8 * DAY)
    assert (in_bin(bed), Directory(bed).has_user("ann")) == ({}, is_purged)


@pytest.mark.parametrize("is_down", [False, True], ids=["", "while lldap is down"])
def test_single_deletion_is_held_when_retained_users_are_deleted_at_same_time(bed, is_down):
    for name in PEOPLE[1:]:
        declare(bed, name, deletionPolicy="Retain")
    wait(bed)
    bed.lldap.hooks.extend([refuse] * is_down)
    delete(bed, *PEOPLE)
    wait(bed, 2 * PAST_THE_DELAY)
    restart(bed)
    bed.lldap.hooks.clear()
    wait(bed, 2 * PAST_THE_DELAY)
    assert (held(bed), can_log_in(bed)) == ({"ann"}, set(PEOPLE))


def test_renamed_user_objects_do_not_count_toward_hold(bed):
    for name in PEOPLE[1:]:
        declare(bed, f"new-{name}", username=name, email=f"{name}@example.org")
    delete(bed, *PEOPLE)
    wait(bed, PAST_THE_DELAY)
    assert can_log_in(bed) == set(PEOPLE[1:])


@pytest.mark.parametrize(("deleted", "kept"), [(["ann"], set()), (["ann", "ben"], {"ann", "ben"})])
def test_deletion_is_held_when_it_would_remove_last_admin(bed, deleted, kept):
    for name in ("ann", "ben"):
        declare(bed, name, groups=["lldap_admin"])
    wait(bed)
    delete(bed, *deleted)
    assert held(bed) == kept
    wait(bed, PAST_THE_DELAY)
    assert Directory(bed).members("lldap_admin") == {"admin", "ben", *kept}
    assert warnings(bed, "NoAdminLeft") == []


@pytest.mark.parametrize("spec", [{"disabled": True}, {}], ids=["disabled", "demoted"])
def test_no_admin_left_warning_is_emitted_when_last_admin_is_disabled_or_demoted(bed, spec):
    declare(bed, "ann", groups=["lldap_admin"])
    wait(bed)
    declare(bed, "ann", **spec)
    wait(bed, 700)
    assert len(warnings(bed, "NoAdminLeft")) == 1


def test_user_with_same_name_and_other_email_cannot_adopt_account_in_held_deletion(bed):
    delete(bed, *PEOPLE)
    wait(bed, PAST_THE_DELAY)
    declare(bed, "ann", email="another@example.org", groups=["lldap_admin"])
    wait(bed)
    assert bed.ready(USER, "ann") == ("False", "Conflict")
    assert "until its held deletion is confirmed" in bed.message(USER, "ann")
    assert groups_of(bed, "ann") == {"staff"}


def test_prune_is_held_although_other_namespace_declares_same_usernames(bed):
    for name in PEOPLE:
        declare(bed, name, namespace="apps")
    bed.settle()
    assert bed.ready(USER, "ann", "apps") == ("False", "Conflict")
    delete(bed, *PEOPLE)
    wait(bed, PAST_THE_DELAY)
    assert held(bed) == can_log_in(bed) == set(PEOPLE)


def test_retained_accounts_count_toward_hold_after_restart(bed):
    for name in ("ben", "cem"):
        declare(bed, name, deletionPolicy="Retain")
    delete(bed, "ben", "cem")
    restart(bed)
    delete(bed, "ann")
    assert held(bed) == {"ann"}
    assert "retained: ben, cem." in command(bed, "deletions")[1]
    code, said = command(bed, "deletions", "--confirm", "ann", "ben", "cem")
    bed.settle()
    assert (code, can_log_in(bed)) == (1, {"ben", "cem", "dan"})
    assert "retained: ben, cem." in said


def test_retained_user_counts_toward_hold_after_its_group_object_is_deleted(bed):
    readers = "default--lldap-strict-readonly"
    bed.merge(GROUP, readers, {"spec": {"allowedNamespaces": ["auth"]}})
    declare(bed, "app", namespace="auth", groups=["lldap_strict_readonly"], deletionPolicy="Retain")
    wait(bed)
    bed.delete(GROUP, readers)
    bed.settle()
    bed.delete(USER, "app", "auth")
    delete(bed, "ann", "ben")
    assert held(bed) == {"ann", "ben"}


def test_retained_groups_count_toward_hold(bed):
    for name in ("club", "choir"):
        Directory(bed).make_group(name)
        bed.group(name)
    wait(bed)
    for name in ("staff", "club", "choir"):
        bed.delete(GROUP, name)
        bed.settle()
    assert held(bed) == {"staff"}


@pytest.mark.parametrize("first", [0, 1], ids=["user first", "membership first"])
def test_deletion_of_last_admin_is_held_when_admin_membership_is_deleted_as_well(bed, first):
    bed.membership("ann", "lldap_admin")
    wait(bed)
    objects = [(USER, "ann"), ("LldapMembership", "ann-lldap-admin")]
    for each in (objects[first], objects[1 - first], (USER, "ben")):
        bed.delete(*each)
        bed.settle()
        restart(bed)
    wait(bed, PAST_THE_DELAY)
    assert (held(bed), can_log_in(bed)) == ({"ann"}, {"ann", "cem", "dan"})


def test_deletions_command_names_deletions_held_by_other_cluster(bed):
    delete(bed, "ann", "ben", "cem")
    rebuild_cluster(bed, cluster="new")
    environ = docsetups.ONE_ADMIN | settings_of(bed) | {"LLDAP_CLUSTER_ID": "new"}
    said = command(bed, "deletions", "--confirm-all", environ=environ)[1]
    assert "has user/ann (held), user/ben (held), user/cem (held)." in said
    assert f"LLDAP_CLUSTER_ID={CLUSTER}" in said
    assert held(bed) == set()
    assert can_log_in(bed) == set(PEOPLE)


def test_group_restored_without_allowed_namespaces_loses_members_of_other_namespace(bed):
    bed.group("wiki", allowedNamespaces=["auth"])
    declare(bed, "app", namespace="auth", groups=["wiki"])
    wait(bed)
    bed.delete(GROUP, "wiki")
    wait(bed)
    assert groups_of(bed, "app") == {"wiki"}
    bed.group("wiki")
    wait(bed, 160)
    assert groups_of(bed, "app") == set()
