"""Tests the rows for LldapUsers in the table "What deleting does" in docs/guides/deleting.md.

Each test runs with every propagation policy of Kubernetes.
"""

import pytest

from controller.commands.release import Release
from sandbox.lldap.faults import refuse
from tests.support.access import (
    delete_unseen,
    generate,
    groups_of,
    joins,
    make_groups,
    password_in,
    wait_out,
    warnings,
)
from tests.support.directory import Directory, invitation
from tests.support.kubectl import CASCADES
from tests.support.lifecycle import VIRTUAL, goes

pytestmark = pytest.mark.parametrize("cascade", CASCADES)

ALL = {"by-hand", "before", "given", "dropped"}
# Each row gives whether the account is adopted, its deletionPolicy, and the groups that it keeps
# after the LldapUser is deleted. The groups are None if the account is deleted as well.
ROWS = {
    "created": (False, None, None),
    "doomed": (True, "Delete", None),
    "retained": (False, "Retain", {"by-hand", "before", "given"}),
    "adopted-retained": (True, "Retain", {"by-hand", "before", "given"}),
    "adopted": (True, None, {"by-hand", "before"}),
}


@pytest.fixture
def bed(installed_bed):
    return installed_bed


@pytest.fixture
def passwords(bed):
    """Create an LldapUser for each of `ROWS`, and return the passwords by username.

    Each account is a member of every group in `ALL`, and has a generated Secret with its name.
    """
    directory = make_groups(bed, *sorted(ALL))
    for name, (adopted, policy, _) in ROWS.items():
        if adopted:
            directory.make_user(name, "before", owner_attr=invitation(name))
        spec = generate(name) | ({"deletionPolicy": policy} if policy else {})
        joins(bed, name, ["before", "given", "dropped"], **spec)
        directory.add(name, "by-hand")
    bed.settle()
    return {name: password_in(bed, name) for name in ROWS}


def assert_stays(bed, name, password, groups):
    assert (password_in(bed, name), groups_of(bed, name)) == (password, groups), name
    assert bed.login(name, password) == 200


def assert_all_stays(bed, passwords):
    wait_out(bed)
    for name, password in passwords.items():
        assert_stays(bed, name, password, ALL)


def assert_as_the_table_says(bed, passwords):
    for name, (_, _, groups) in ROWS.items():
        if groups is None:
            assert not Directory(bed).has_user(name)
            assert not bed.exists("Secret", name)
        else:
            assert_stays(bed, name, passwords[name], groups)
    (warning,) = set(warnings(bed, "Retained"))
    assert all(part in warning for part in ("adopted", "log in", "before", "by-hand"))
    assert "given" not in warning


@pytest.mark.parametrize("down", ["nothing", "operator", "lldap"])
def test_deletion_policy_and_origin_decide_whether_account_secret_and_groups_remain(
    bed, passwords, cascade, down
):
    bed.configure(recycle_bin_seconds=0)
    if down == "lldap":
        bed.lldap.hooks.append(refuse)
    for name in ROWS:
        bed.merge("LldapUser", name, {"spec": {"groups": ["before", "given"]}})
        if down == "operator":
            delete_unseen(bed, name, cascade)
        else:
            bed.delete("LldapUser", name, cascade=cascade)
    if down == "operator":
        bed.start()
    wait_out(bed)
    bed.lldap.hooks.clear()
    wait_out(bed)
    bed.until(lambda: not bed.names("LldapUser", "team-a"))
    assert_as_the_table_says(bed, passwords)


@pytest.mark.parametrize("annotation", ["paused", "dry-run"])
def test_pause_and_dry_run_postpone_user_deletion_without_changing_its_outcome(
    bed, passwords, cascade, annotation
):
    bed.configure(recycle_bin_seconds=0)
    for name in ROWS:
        bed.annotate("LldapUser", name, annotation)
        bed.merge("LldapUser", name, {"spec": {"groups": ["before", "given"]}})
        bed.delete("LldapUser", name, cascade=cascade)
    assert_all_stays(bed, passwords)
    assert set(bed.names("LldapUser", "team-a")) == set(ROWS)
    if annotation == "dry-run":
        would = "would do: delete user created (its password is destroyed at once);"
        assert would in bed.message("LldapUser", "created")
        assert "would do: take retained out of dropped;" in bed.message("LldapUser", "retained")
        assert "leave user adopted in lldap;" in bed.message("LldapUser", "adopted")
    for name in ROWS:
        bed.annotate("LldapUser", name, annotation, None)
    bed.until(lambda: not bed.names("LldapUser", "team-a"))
    assert_as_the_table_says(bed, passwords)


def test_deleting_users_after_release_command_keeps_accounts_secrets_and_groups(
    bed, passwords, cascade
):
    bed.stop()
    Release(bed.admin, "default", None, print, moved=False, dry_run=False).release_objects()
    bed.delete("LldapUser", "", cascade=cascade)
    bed.until_collected(lambda: not bed.names("LldapUser", "team-a"))
    bed.start()
    assert_all_stays(bed, passwords)


def test_deleting_users_during_uninstall_keeps_accounts_secrets_and_groups(bed, passwords, cascade):
    # This finalizer keeps the operator's namespace Terminating, as the operator's Pod would.
    bed.apply("LldapGroup", "held", {"displayName": "held"}, VIRTUAL, finalizers=["example.org/a"])
    bed.delete_namespace(VIRTUAL)
    for name in ROWS:
        bed.delete("LldapUser", name, cascade=cascade)
        goes(bed, "LldapUser", name)
    assert_all_stays(bed, passwords)
