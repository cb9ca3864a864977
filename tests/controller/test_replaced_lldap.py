"""Tests that the operator recreates its accounts and groups after lldap's database is replaced."""

import pytest

from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.lldap_session import ADMIN_PASSWORD


def fill(bed):
    for name in ("alice", "bob"):
        bed.user(name)
    bed.group("devs")
    bed.membership("alice", "devs")
    bed.settle()


@pytest.mark.parametrize("worked", [False, True], ids=["idle", "while somebody edits a user"])
@pytest.mark.parametrize("keys", ["new", "the same"])
@pytest.mark.parametrize("recreates", [True, False], ids=["by default", "for one admin"])
def test_accounts_and_groups_are_recreated_within_seconds_after_database_is_replaced(
    keys, worked, recreates
):
    bed = Bed(recreate_deleted_accounts=recreates)
    fill(bed)
    bed.run(30)
    if keys == "new":
        bed.lldap.reinstall()
    else:
        other = Bed()
        other.clock.advance(60)
        other.lldap.reinstall()
        bed.lldap.restore(other.lldap.snapshot())
        bed.lldap.set_password("admin", ADMIN_PASSWORD)
    if worked:
        bed.user("alice", displayName="Alice")
    bed.run(15)
    directory = Directory(bed)
    assert directory.has_user("bob")
    assert directory.members("devs") == {"alice"}
    server = bed.operator.mirror.server_uuid
    for kind in ("LldapUser", "LldapGroup"):
        for name in bed.names(kind, "team-a"):
            assert bed.get(kind, name)["status"]["server"] == server
