"""Tests of lldap data that `export` cannot put into manifests, and of how it reads lldap."""

import re
from collections import Counter

import pytest

from controller.api.names import OWNER_ATTRIBUTE
from controller.commands.exporting import export
from controller.commands.writing.manifest import LARGEST_OBJECT
from controller.configuration.values import Adoption
from lldap import AttributeSchema, AttributeType, NotAdmin, Target
from lldap.models import LARGE_VALUE
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.migration import (
    VIRTUAL,
    apply_text,
    built_in_id,
    client_of,
    declare,
    exported,
    picture,
    small,
)

LONG = "x" * 256


@pytest.mark.parametrize(
    ("make", "says"),
    [
        *(
            (lambda client, name=name: client.create_user(name, "odd@example.org"), "cannot rename")
            for name in ("", "a,b=c", "J\xd6RG", "..", LONG, "-\x1b[31m")
        ),
        (lambda client: client.create_user("odd", "a b@example.org"), "must not contain spaces"),
        (lambda client: client.create_group_with_details(LONG), "rename it, then do this again"),
        (
            lambda client: client.create_user("odd", "o@example.org", display_name=LONG),
            'displayName of user "odd": spec.displayName: must',
        ),
        (
            lambda client: client.add_attribute(
                Target.USER, AttributeSchema("x" * 65, AttributeType.STRING)
            ),
            "spec.attributeName: must have at most 64",
        ),
    ],
)
def test_export_reports_values_invalid_in_manifests_and_exports_the_rest(make, says):
    bed = Bed()
    small(bed)
    make(client_of(bed))
    run = exported(bed)
    assert "alice" in run.of("LldapUser")
    (line,) = run.left_out
    assert says in line
    assert "\x1b" not in run.said


def test_export_writes_default_admin_with_empty_email_when_logged_in_as_other_account():
    bed = Bed()
    client = client_of(bed)
    client.create_user("operator", "operator@service-account")
    client.add_user_to_group("operator", built_in_id(bed, "lldap_admin"))
    run = exported(bed, own_user="operator")
    assert run.left_out == []
    assert run.spec("LldapUser", "admin") == {
        "username": "admin",
        "email": "",
        "displayName": "Administrator",
        "passwordPolicy": "Ignore",
    }


def test_export_omits_invalid_attribute_value_and_applying_leaves_it_in_lldap():
    bed = Bed(adoption=Adoption.IF_UNPRIVILEGED)
    client = client_of(bed)
    declare(client)
    client.create_user("alice", "a@example.org", attributes={"size": ["2"]})
    with bed.lldap.database() as store:
        store.state.users.row("alice").attributes |= {"size": ["two"]}
    run = exported(bed)
    assert "attributes" not in run.spec("LldapUser", "alice")
    assert len(run.left_out) == 1
    assert "two" not in run.said.replace("two letter", "")
    apply_text(bed, run.text)
    bed.start()
    bed.settle()
    assert Directory(bed).user("alice").attributes["size"] == ["two"]


def test_export_omits_empty_attribute_values_and_applying_leaves_them_in_lldap():
    """lldap's bootstrap.sh stores an empty string for each name or avatar that a user lacks."""
    bed = Bed(adoption=Adoption.IF_UNPRIVILEGED)
    client = client_of(bed)
    declare(client)
    empty = {"avatar": [""], "first_name": [""], "last_name": [""], "phone": [""]}
    client.create_user("alice", "a@example.org", attributes=empty)
    run = exported(bed)
    assert run.left_out == []
    spec = run.spec("LldapUser", "alice")
    assert spec.keys() == {"username", "email", "passwordPolicy"}
    apply_text(bed, run.text)
    bed.start()
    bed.settle()
    assert bed.ready("LldapUser", "alice", VIRTUAL) == ("True", "Verified")
    alice = Directory(bed).user("alice")
    assert {name: alice.attributes[name] for name in empty} == empty
    assert alice.attributes.keys() == {*empty, OWNER_ATTRIBUTE}


def test_export_keeps_64_attributes_and_reports_each_extra_attribute():
    bed = Bed()
    client = client_of(bed)
    for number in range(66):
        client.add_attribute(Target.USER, AttributeSchema(f"a{number:02}", AttributeType.STRING))
    values = {f"a{number:02}": ["v"] for number in range(66)}
    client.create_user("alice", "a@example.org", attributes=values)
    run = exported(bed)
    assert len(run.spec("LldapUser", "alice")["attributes"]) == 64
    assert [re.findall('"a(..)"', line) for line in run.left_out] == [["65"], ["64"]]


def test_export_reports_oversized_avatar_and_still_exports_user():
    bed = Bed()
    client = client_of(bed)
    large = picture(LARGEST_OBJECT)
    client.create_user("alice", "a@example.org", attributes={"avatar": [large]})
    client.create_user("bob", "b@example.org", attributes={"avatar": [picture()]})
    run = exported(bed)
    assert "attributes" not in run.spec("LldapUser", "alice")
    assert len(run.left_out) == 1
    assert "make the picture smaller" in run.left_out[0]
    assert run.spec("LldapUser", "bob")["attributes"] == [{"name": "avatar", "value": [picture()]}]
    exported(bed, attributes=["other"])
    reads = [each.call.data for each in bed.lldap.log if each.call.operation == "user"]
    assert [b"".join(reads).count(name) for name in (b"alice", b"bob")] == [0, 1]


# --- reading lldap ----------------------------------------------------------------------------


def test_export_makes_per_user_request_only_for_accounts_with_large_values(monkeypatch):
    monkeypatch.setattr(export, "TOLD_EVERY", 2)
    bed = Bed()
    client = client_of(bed)
    declare(client)
    client.create_user("alice", "a@example.org", attributes={"avatar": [picture()]})
    client.create_user("bob", "b@example.org", attributes={"phone": ["1" * LARGE_VALUE]})
    client.create_user("carol", "c@example.org", attributes={"phone": ["1" * (LARGE_VALUE + 1)]})
    bed.clear_logs()
    run = exported(bed)
    asked = Counter(entry.call.operation for entry in bed.lldap.log)
    assert asked["user"] == 2
    assert "# accounts and groups with pictures or long texts read: 2\n" in run.said
    assert run.spec("LldapUser", "carol")["attributes"][0]["value"] == ["1" * (LARGE_VALUE + 1)]


def test_export_omits_and_notes_user_deleted_during_export():
    bed = Bed()
    client = client_of(bed)
    client.create_user("alice", "a@example.org", attributes={"avatar": [picture()]})

    def delete_first(call, forward):
        if call.operation == "user":
            Directory(bed).delete_user("alice")
        return forward(call)

    bed.lldap.hooks.append(delete_first)
    run = exported(bed)
    assert run.of("LldapUser") == {}
    assert 'note: user "alice" was deleted in lldap meanwhile' in run.notes


def test_export_raises_not_admin_when_login_account_is_read_only():
    bed = Bed()
    small(bed)
    with bed.lldap.database() as store:
        store.remove_member("admin", 1)
        store.add_member("admin", int(store.state.groups.keys["lldap_strict_readonly"]))
    with pytest.raises(NotAdmin, match="admin is not in lldap_admin"):
        exported(bed)
