"""Tests which record of grants is used when lldap, the operator's memory and the status differ."""

from dataclasses import replace

import pytest

from controller.access.grants import ENDED, GrantRecord, format_record
from controller.access.recovery import GrantRecords
from controller.api.names import GRANTS_ATTRIBUTE
from controller.harness import Resource
from controller.ownership.signature import Signer
from lldap import User
from tests.controller.access.facts import BY_M, BY_NAME, OLD, obj


def alice(*reasons, revision=0):
    values = format_record(GrantRecord({7: reasons}, revision=revision))
    return User("alice", "", "", "", "", "uuid", "", {GRANTS_ATTRIBUTE: values})


def new_process(key=b"key"):
    return GrantRecords(Signer(key), "default")


@pytest.mark.parametrize(("revision", "reason"), [(1, replace(BY_M, owner_uid=ENDED)), (2, BY_M)])
def test_membership_grant_is_ended_when_stored_revision_is_older_than_remembered(revision, reason):
    records = new_process()
    records.remember(alice(revision=2))
    found = records.read(alice(BY_M, revision=revision), None)
    assert found == GrantRecord({7: (reason,)}, revision=2)


@pytest.mark.parametrize(
    ("reason", "key", "recovered"),
    [
        (BY_NAME, b"key", [OLD]),
        (BY_NAME, b"another key", []),
        (BY_M, b"key", []),
        (replace(BY_M, shared=True), b"key", [replace(BY_M, shared=True, author=None)]),
    ],
    ids=["a name", "a wrong signature", "a local membership", "a shared membership"],
)
def test_lost_grants_are_recovered_from_signed_status_except_for_local_memberships(
    reason, key, recovered
):
    owner = obj("alice")
    new_process().copy_to_status(alice(reason), owner)
    stored = Resource({"metadata": {"uid": owner.uid}, "status": owner.status})
    assert list(new_process(key).read(alice(), stored).all_grants()) == recovered


def test_holders_finds_accounts_with_grant_for_group_after_restart(bed):
    bed.group("devs")
    bed.user("alice", groups=["devs"])
    bed.settle()
    mirror = bed.operator.reconcilers.cache_view().mirror
    assert new_process().holders(mirror, mirror.group_by_name("devs").id) == {"alice"}
