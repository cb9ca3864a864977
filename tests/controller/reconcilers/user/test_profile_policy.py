"""Tests profilePolicy InitialOnly, which lets people edit their own profile in lldap."""

import pytest

from controller.api import DRY_RUN_ANNOTATION
from tests.controller.reconcilers.recyclebin.helpers import USER, VERIFIED, bed_with_bin, lock_out
from tests.support import manifestfiles, planning
from tests.support.access import warnings
from tests.support.accounts import attributes, status
from tests.support.directory import Directory, invitation

OWN = {"profilePolicy": "InitialOnly"}
FULL = {"displayName": "Bob", "attributes": attributes(sshkey=["old"], room=["1"])}


@pytest.fixture
def bed():
    bed = bed_with_bin()
    bed.schema("sshkey", isEditable=True, isVisible=True)
    bed.schema("room")
    bed.settle()
    return bed


def values(bed):
    row = Directory(bed).user("bob")
    return row.columns["display_name"], *(
        row.attributes.get(name, [None])[0] for name in ("sshkey", "room")
    )


def test_initial_only_keeps_profile_edits_but_reverts_email_and_read_only_attribute(bed):
    bed.user("bob", **FULL, **OWN)
    bed.settle()
    assert values(bed) == ("Bob", "old", "1")
    lldap = Directory(bed)
    declared = lldap.user("bob").columns["mail"]
    lldap.edit("bob", display_name="Robert", mail="other@example.org")
    lldap.set_attribute("bob", "sshkey", "new")
    lldap.set_attribute("bob", "room", "2")
    bed.run(700, step=50)
    assert values(bed) == ("Robert", "new", "1")
    assert lldap.user("bob").columns["mail"] == declared
    assert bed.ready(USER, "bob") == VERIFIED
    assert warnings(bed, "FieldIgnored") == []


def test_initial_only_leaves_profile_of_adopted_account_unchanged(bed):
    Directory(bed).make_user("bob", owner_attr=invitation("bob"))
    bed.user("bob", **FULL, **OWN)
    bed.run(30, step=10)
    assert values(bed) == ("bob's name", None, "1")


@pytest.mark.parametrize("way", ["edit", "restore", "successor"])
def test_profile_fields_dropped_while_switching_to_initial_only_are_not_cleared(bed, way):
    bed.user("bob", **FULL)
    bed.settle()
    name = "robert" if way == "successor" else "bob"
    email = bed.get(USER, "bob")["spec"]["email"]
    if way == "restore":
        lock_out(bed, USER, "bob")
    bed.user(name, username="bob", email=email, **OWN)
    if way == "successor":
        bed.settle()
        bed.delete(USER, "bob")
    bed.run(30, step=10)
    assert values(bed) == ("Bob", "old", None)
    assert status(bed, name)["managed"] == ["email"]


def test_editing_display_name_under_initial_only_is_reported_as_having_no_effect(bed):
    planning.apply(bed, [manifestfiles.user("bob", displayName="Bob", **OWN)])
    edited = [manifestfiles.user("bob", displayName="Robert", **OWN)]
    assert "no effect on displayName" in planning.plan(bed, edited)[1]
    planning.apply(bed, edited)
    (warning,) = warnings(bed, "FieldIgnored")
    assert "no effect on displayName" in warning
    assert "no effect on displayName" in bed.message(USER, "bob")
    assert values(bed)[0] == "Bob"
    bed.annotate(USER, "bob", DRY_RUN_ANNOTATION)
    bed.settle()
    assert "set displayName" not in bed.message(USER, "bob")


def test_removing_profile_policy_as_the_warning_advises_sets_the_edited_name(bed):
    planning.apply(bed, [manifestfiles.user("bob", displayName="Bob", **OWN)])
    planning.apply(bed, [manifestfiles.user("bob", displayName="Robert", **OWN)])
    (warning,) = warnings(bed, "FieldIgnored")
    assert "remove spec.profilePolicy" in warning
    bed.merge(USER, "bob", {"spec": {"profilePolicy": None}})
    bed.settle()
    assert values(bed)[0] == "Robert"
