"""Tests LLDAP_MASS_DELETION_SCOPE, and what the Warning DeletionHeld tells a team."""

import pytest

from tests.support import docsetups
from tests.support.access import warnings
from tests.support.commandline import settings_of
from tests.support.directory import Directory
from tests.support.oneadmin import (
    GROUP,
    PAST_THE_DELAY,
    USER,
    command,
    has_own_password,
    held,
    in_bin,
    one_admin_bed,
    restart,
    wait,
)

BY_NAMESPACE = {"LLDAP_MASS_DELETION_SCOPE": "Namespace"}
APPS = ("till", "stock", "orders")
NAMESPACES = {"ann": "people", "ben": "auth", **dict.fromkeys(APPS, "apps")}
DAY = 86_400


def declare(bed, name, **spec):
    bed.user(name, namespace=NAMESPACES[name], **{"deletionPolicy": "Delete", **spec})


@pytest.fixture
def bed():
    bed = one_admin_bed(**BY_NAMESPACE, LLDAP_ADOPTION="IfUnprivileged")
    for name in NAMESPACES:
        Directory(bed).make_user(name)
        declare(bed, name)
    wait(bed)
    return bed


def delete(bed, *names):
    for name in names:
        bed.delete(USER, name, NAMESPACES[name])
        bed.settle()


def can_log_in(bed):
    return {name for name in NAMESPACES if has_own_password(bed, name)}


def said_by(bed, *words):
    return command(bed, *words, environ=docsetups.ONE_ADMIN | settings_of(bed) | BY_NAMESPACE)[1]


def last_warning(bed, name):
    return [each for each in warnings(bed, "DeletionHeld") if f" {name} " in each][-1]


@pytest.mark.parametrize("restarts", [False, True], ids=["", "with a restart"])
def test_prune_in_one_namespace_does_not_hold_leaver_of_another(bed, restarts):
    delete(bed, "ann", "till", "stock")
    if restarts:
        restart(bed, **BY_NAMESPACE)
    delete(bed, "orders")
    assert held(bed) == set(APPS)
    assert "3 or more LldapUsers were deleted in the namespace apps" in last_warning(bed, "till")
    (row,) = (each for each in said_by(bed, "deletions").splitlines() if "user/ann" in each)
    assert ("password is destroyed at 20" in row, "held" in row) == (True, False)
    wait(bed, PAST_THE_DELAY)
    assert can_log_in(bed) == {"ben", *APPS}
    assert "but not while" not in said_by(bed, "doctor")
    wait(bed, 8 * DAY)
    assert in_bin(bed).keys() == set(APPS)


def test_deletions_below_threshold_in_each_namespace_are_neither_held_nor_reported(bed):
    delete(bed, "ann", "ben", "till", "stock")
    wait(bed, PAST_THE_DELAY)
    assert can_log_in(bed) == {"orders"}
    assert "many deletions" not in said_by(bed, "doctor")
    delete(bed, "orders")
    wait(bed, PAST_THE_DELAY)
    assert "3 accounts of the namespace apps were deleted" in said_by(bed, "doctor")


def test_retained_accounts_count_only_in_their_own_namespace(bed):
    for name in ("ben", "stock", "orders"):
        declare(bed, name, deletionPolicy="Retain")
    wait(bed)
    delete(bed, *NAMESPACES)
    assert held(bed) == {"till"}
    assert "retained: orders, stock." in said_by(bed, "deletions")


def test_prune_of_groups_holds_only_deletions_of_their_namespace(bed):
    for name in ("red", "green", "blue"):
        bed.group(name, namespace="apps")
    bed.group("staff")
    wait(bed)
    delete(bed, "ann", "till")
    bed.delete(GROUP, "staff")
    for name in ("red", "green", "blue"):
        bed.delete(GROUP, name, "apps")
    bed.settle()
    assert held(bed) == {"till", "red", "green", "blue"}
    assert "3 or more LldapGroups were deleted" in last_warning(bed, "till")

    assert "apply the LldapGroup again, and later delete it by itself" in last_warning(bed, "red")
    bed.group("red", namespace="apps")
    wait(bed, PAST_THE_DELAY)
    bed.delete(GROUP, "red", "apps")
    wait(bed, PAST_THE_DELAY)
    assert in_bin(bed)["red"][1].is_emptied


def test_last_admins_are_held_at_once_although_they_are_in_different_namespaces(bed):
    bed.merge(GROUP, "default--lldap-admin", {"spec": {"allowedNamespaces": ["auth"]}})
    for name in ("ann", "ben"):
        declare(bed, name, groups=["lldap_admin"])
    wait(bed)
    delete(bed, "ann")
    assert held(bed) == set()
    delete(bed, "ben")
    assert held(bed) == {"ann", "ben"}
    assert "lldap would have no admin left" in last_warning(bed, "ann")
    assert "disabled: true" not in last_warning(bed, "ann")
    declare(bed, "ben", groups=["lldap_admin"])
    wait(bed, 700)
    assert "or affected the last admin" in last_warning(bed, "ann")


def test_hold_of_whole_cluster_outlasts_new_scope_until_team_disables_its_user(bed):
    restart(bed)
    delete(bed, "ann", *APPS)
    assert "3 or more LldapUsers were deleted in the whole cluster" in last_warning(bed, "ann")
    restart(bed, **BY_NAMESPACE)
    wait(bed, PAST_THE_DELAY)
    assert held(bed) == {"ann", *APPS}
    assert "it was one of many deletions, and a hold stays" in last_warning(bed, "ann")

    assert "apply the LldapUser again with disabled: true" in last_warning(bed, "ann")
    declare(bed, "ann", disabled=True)
    wait(bed)
    assert (held(bed), can_log_in(bed)) == (set(APPS), {"ben", *APPS})


def test_return_to_cluster_scope_holds_deletions_whose_delay_still_runs(bed):
    delete(bed, "ann", "ben", "till")
    restart(bed)
    wait(bed, PAST_THE_DELAY)
    assert held(bed) == {"ann", "ben", "till"}
