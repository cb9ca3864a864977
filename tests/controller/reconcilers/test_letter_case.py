"""Tests that correcting the letter case of a name in a spec costs no account, password or group."""

import pytest

from tests.support.access import groups_of, password_in
from tests.support.directory import Directory

KINDS = ("LldapUser", "LldapMembership", "LldapAttributeSchema")


def declare(bed, spell):
    attribute = {"attributeName": spell("Room"), "attributeType": "String", "target": "User"}
    user = {
        "username": spell("Dana.Smith"),
        "email": "dana@example.org",
        "passwordPolicy": "Generate",
        "groups": ["staff"],
        "attributes": [{"name": "room", "value": ["42"]}],
    }
    membership = {"userName": spell("Dana.Smith"), "groupName": spell("Wiki")}
    bed.apply("LldapAttributeSchema", "room", attribute)
    bed.apply("LldapUser", "dana", user)
    bed.apply("LldapMembership", "dana-wiki", membership)
    bed.until(lambda: all(is_verified(bed, each) for each in objects(bed)))


def objects(bed):
    return [bed.get(kind, name) for kind in KINDS for name in sorted(bed.names(kind, bed.home))]


def is_verified(bed, obj):
    metadata = obj["metadata"]
    is_current = obj.get("status", {}).get("observedGeneration") == metadata["generation"]
    return is_current and bed.ready(obj["kind"], metadata["name"]) == ("True", "Verified")


@pytest.fixture
def bed(installed_bed):
    for name in ("staff", "wiki"):
        installed_bed.group(name)
    declare(installed_bed, str)
    installed_bed.settle()
    return installed_bed


@pytest.mark.parametrize("spell", [str.lower, str.upper], ids=["lower", "upper"])
def test_other_letter_case_keeps_account_password_groups_and_objects(bed, spell):
    def state():
        uids = [each["metadata"]["uid"] for each in objects(bed)]
        account = Directory(bed).user("dana.smith")
        dates = [account.columns[each] for each in ("creation_date", "password_modified_date")]
        return account.attributes["room"], dates, password_in(bed, "dana-password"), uids

    before = state()
    declare(bed, spell)
    assert state() == before
    assert groups_of(bed, "dana.smith") == {"staff", "wiki"}
    bed.merge("LldapUser", "dana", {"spec": {"groups": []}})
    bed.delete("LldapMembership", "dana-wiki")
    bed.until(lambda: not bed.names("LldapMembership", bed.home))
    assert groups_of(bed, "dana.smith") == set()
