"""Which record of grants counts when lldap, memory and the status disagree."""

from dataclasses import replace

import pytest

from controller.access.grants import ENDED, GrantRecord, format_record
from controller.access.recovery import GrantRecords
from controller.api.names import GRANTS_ATTRIBUTE
from controller.kubernetes.resource import Resource
from controller.ownership.signature import Signer
from lldap import User
from tests.controller.access.facts import BY_M, BY_NAME, OLD, obj


def alice(*reasons, revision=0):
    values = format_record(GrantRecord({7: reasons}, revision=revision))
    return User("alice", "", "", "", "", "uuid", "", {GRANTS_ATTRIBUTE: values})


def new_process(key=b"key"):
    return GrantRecords(Signer(key), "default")


@pytest.mark.parametrize(("revision", "reason"), [(1, replace(BY_M, owner_uid=ENDED)), (2, BY_M)])
def test_memory_alone_shows_an_older_database(revision, reason):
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
def test_what_the_status_brings_back_of_a_removed_record(reason, key, recovered):
    owner = obj("alice")
    new_process().copy_to_status(alice(reason), owner)
    stored = Resource({"metadata": {"uid": owner.uid}, "status": owner.status})
    assert list(new_process(key).read(alice(), stored).all_grants()) == recovered


def test_a_new_process_finds_who_has_a_reason_for_a_group(bed):
    bed.group("devs")
    bed.user("alice", groups=["devs"])
    bed.settle()
    mirror = bed.operator.reconcilers.cache_view().mirror
    assert new_process().holders(mirror, mirror.group_by_name("devs").id) == {"alice"}
