"""Tests that the operator takes over the objects and lldap data that version 0.1.0 left behind.

tests/data/released-0.1.0.json contains both, as that version wrote them.
"""

import json

import pytest

from lldap.opaque import Version
from sandbox.lldap.opaque import PasswordRecord
from sandbox.lldap.tables import Attribute, Row
from tests.support.bed import ROOT, Bed

RELEASED = ROOT / "tests/data/released-0.1.0.json"
OBJECTS = [
    ("LldapAttributeSchema", "user-badge"),
    ("LldapGroup", "staff"),
    # The account alice has a password.
    ("LldapUser", "alice"),
    # The account bob existed in lldap first and was adopted.
    ("LldapUser", "bob"),
    ("LldapMembership", "alice-staff"),
]


def put_rows(table, released):
    for attribute in released["stored"]:
        table.add_attribute(Attribute(**attribute), table)
    table.rows.clear()
    table.keys.clear()
    for each in released["rows"]:
        password = each["password"]
        if password:
            upload = bytes.fromhex(password["upload"])
            password = PasswordRecord(Version(password["version"]), upload)
        row = Row(each["columns"], each["attributes"], set(each["links"]), password)
        table.insert(each["key"], row)


@pytest.fixture
def bed():
    """Return a bed with the objects and lldap data of version 0.1.0, one hour later."""
    released, bed = json.loads(RELEASED.read_text()), Bed()
    for resource, key, obj in released["objects"]:
        bed.api.store.advance(int(obj["metadata"]["resourceVersion"]) - 1)
        bed.api.store.write(resource, key, None, obj)
    state = bed.lldap.snapshot()
    put_rows(state.users, released["users"])
    put_rows(state.groups, released["groups"])
    state.last_group_id = max(state.groups.rows)
    bed.lldap.restore(state)
    bed.clock.advance(3600)
    return bed


def test_upgrade_from_0_1_0_writes_only_group_grants_and_new_status_fields(bed):
    before = [bed.get(*each) for each in OBJECTS]
    # The only changed text is the Ready message of an LldapUser that has adopted its account.
    (adopted,) = (each for each in before if each["metadata"]["name"] == "bob")
    adopted["status"]["conditions"][0]["message"] += (
        ". Deleting this object keeps the adopted account, unless deletionPolicy is Delete"
    )
    # 700 seconds include one periodic resync.
    bed.run(700, step=50)
    assert [bed.ready(*each) for each in OBJECTS] == [("True", "Verified")] * len(OBJECTS)
    added = set()
    for old, new in zip(before, (bed.get(*each) for each in OBJECTS), strict=True):
        assert new["spec"] == old["spec"]
        assert {name: new["status"][name] for name in old["status"]} == old["status"]
        added |= new["status"].keys() - old["status"].keys()
    assert added == {"addedByOperator", "memberCount", "passwordState", "passwordServerKey"}
    assert all(path.endswith("/status") for _, path in bed.api_writes())
    assert bed.events.seen == []
    assert bed.mutations() == ["addUserAttribute", "updateUser"]
    assert bed.login("alice", "correct horse 1") == 200


def test_objects_from_0_1_0_can_be_edited_and_reconciled_after_upgrade(bed):
    for kind, name in OBJECTS:
        bed.annotate(kind, name, "reconcile-at", "now")
    bed.merge("LldapUser", "alice", {"spec": {"displayName": "Alice A."}})
    bed.settle()
    for kind, name in OBJECTS:
        assert bed.get(kind, name)["status"]["reconcileAt"] == "now"
        assert bed.ready(kind, name) == ("True", "Verified")
    assert bed.events.reasons() == ["Updated"]


def test_deleting_0_1_0_objects_deletes_only_accounts_and_groups_the_operator_created(bed):
    bed.configure(recycle_bin_seconds=0)
    for kind, name in reversed(OBJECTS):
        bed.delete(kind, name)
    bed.run(60)
    assert not any(bed.exists(*each) for each in OBJECTS)
    state = bed.lldap.snapshot()
    assert set(state.users.rows) == {"admin", "bob"}
    assert set(state.groups.rows) == {1, 2, 3}
    # The attribute stays in lldap's schema, because other accounts may use it.
    assert "badge" in state.users.stored
