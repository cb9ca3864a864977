"""Tests spec.allowedNamespaces and spec.includeGroups of an LldapGroup."""

import pytest

from controller.configuration.values import Adoption
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.lifecycle import VIRTUAL, becomes, delete, refusal

READERS = "default--lldap-strict-readonly"


@pytest.fixture
def bed(installed_bed):
    return installed_bed


def has_members(bed, **groups):
    directory = Directory(bed)
    bed.until(
        lambda: all(
            directory.has_group(name) and directory.members(name) == set(members)
            for name, members in groups.items()
        )
    )


def groups_ready(bed, user):
    return bed.condition("LldapUser", user, "GroupsReady") or {}


def test_user_is_in_built_in_group_only_while_allowed_namespaces_lists_its_namespace(bed):
    becomes(bed, "LldapGroup", READERS, ("True", "BuiltIn"), VIRTUAL)
    bed.user("app", groups=["lldap_strict_readonly"])
    becomes(bed, "LldapUser", "app")
    assert groups_ready(bed, "app")["status"] == "False"
    advice = f'add "allowedNamespaces: [team-a]" to the spec of LldapGroup {VIRTUAL}/{READERS}'
    effect = "Anyone who may write lldap objects in team-a can then read all accounts"
    assert groups_ready(bed, "app")["message"].endswith(f"{advice}. {effect}")
    bed.merge("LldapGroup", READERS, {"spec": {"allowedNamespaces": ["team-a"]}}, VIRTUAL)
    bed.until(lambda: groups_ready(bed, "app")["status"] == "True")
    bed.merge("LldapUser", "app", {"spec": {"displayName": "App"}})
    becomes(bed, "LldapUser", "app")
    has_members(bed, lldap_strict_readonly=["app"])
    bed.annotate("LldapUser", "app", "paused")
    bed.merge("LldapGroup", READERS, {"spec": {"allowedNamespaces": None}}, VIRTUAL)
    has_members(bed, lldap_strict_readonly=[])


def test_retained_members_leave_group_when_their_namespace_is_no_longer_allowed(bed):
    bed.group("vpn", "team-b", allowedNamespaces=["*"])
    bed.user("alice", groups=["vpn"], deletionPolicy="Retain")
    bed.user("bob")
    bed.membership("bob", "vpn", deletionPolicy="Retain")
    has_members(bed, vpn=["alice", "bob"])
    delete(bed, "LldapUser", "alice")
    delete(bed, "LldapMembership", "bob-vpn")
    has_members(bed, vpn=["alice", "bob"])
    bed.group("vpn", "team-b")
    has_members(bed, vpn=[])


def test_recreated_built_in_group_object_keeps_retained_accounts_until_spec_changes():
    """The LldapGroup is deleted and created again, as happens when the operator is reinstalled."""
    bed = Bed()
    becomes(bed, "LldapGroup", READERS, ("True", "BuiltIn"), VIRTUAL)
    bed.merge("LldapGroup", READERS, {"spec": {"allowedNamespaces": ["team-a"]}}, VIRTUAL)
    for name in ("left", "managed"):
        bed.user(name, groups=["lldap_strict_readonly"], deletionPolicy="Retain")
    has_members(bed, lldap_strict_readonly=["left", "managed"])
    delete(bed, "LldapUser", "left")
    bed.delete("LldapGroup", READERS, VIRTUAL)
    bed.run(1400, step=50)
    has_members(bed, lldap_strict_readonly=["left"])
    bed.merge("LldapGroup", READERS, {"spec": {"allowedNamespaces": ["team-b"]}}, VIRTUAL)
    has_members(bed, lldap_strict_readonly=[])


def test_api_server_rejects_wildcard_or_includes_on_lldap_admin_and_invalid_expiry(bed):
    bed.group("admins")
    bed.user("alice")
    for spec in ({"allowedNamespaces": ["*"]}, {"includeGroups": ["family"]}):
        change = {"spec": {"displayName": "lldap_admin", **spec}}
        assert next(iter(spec)) in refusal(bed, "LldapGroup", "admins", change)
    for time in ("2100-02-29", "2031-04-31", "2031-01-01T10:00:00", "01.02.2031", ""):
        assert "spec.expiresAt" in refusal(bed, "LldapUser", "alice", {"spec": {"expiresAt": time}})


def test_include_groups_cycle_is_reported_and_keeps_no_member_after_direct_removal(bed):
    bed.group("family", includeGroups=["all"])
    bed.group("media", includeGroups=["family"])
    bed.group("all", includeGroups=["media"])
    bed.user("alice", groups=["family"])
    has_members(bed, family=["alice"], media=["alice"], all=["alice"])
    for name in ("family", "media", "all"):
        becomes(bed, "LldapGroup", name, ("False", "IncludeCycle"))
    assert "all > media > family > all" in bed.message("LldapGroup", "all")
    assert len(bed.names("LldapMembership", "team-a")) == 1
    bed.user("alice")
    has_members(bed, family=[], media=[], all=[])


def test_include_groups_adds_members_of_other_namespace_only_when_allowed(bed):
    bed.group("guests", "team-b")
    bed.user("bob", "team-b", groups=["guests"])
    bed.group("media", includeGroups=["guests"])
    has_members(bed, guests=["bob"], media=[])
    bed.until(lambda: "allowedNamespaces: [team-b]" in bed.message("LldapGroup", "media"))
    bed.group("media", includeGroups=["guests"], allowedNamespaces=["team-b"])
    has_members(bed, media=["bob"])


@pytest.fixture
def media():
    """Return a test bed in which media includes family and friends, and alice is in family."""
    bed = Bed()
    bed.group("family")
    bed.group("friends")
    bed.group("media", includeGroups=["family", "friends"], exactMembers=True)
    bed.user("alice", groups=["family"])
    has_members(bed, media=["alice"])
    bed.clear_logs()
    return bed


def test_include_groups_follows_members_changed_in_lldap_after_resync(media):
    Directory(media).make_user("bob", "family")
    media.run(1400, step=100)
    has_members(media, media=["alice", "bob"])
    assert "removeUserFromGroup" not in media.mutations()
    Directory(media).remove("bob", "family")
    media.run(600, step=100)
    has_members(media, media=["alice"])


def test_parent_group_keeps_member_who_moves_between_included_groups(media):
    media.user("alice", groups=["friends"])
    media.settle()
    media.group("friends", displayName="pals")
    media.run(700, step=50)
    has_members(media, family=[], pals=["alice"], media=["alice"])
    assert media.mutations().count("removeUserFromGroup") == 1


def test_new_member_of_included_group_causes_lldap_calls_only_for_that_user(media):
    media.user("bob", groups=["family"])
    media.settle()
    assert media.mutations() == ["createUser", "updateUser", "addUserToGroup", "addUserToGroup"]
    assert set(media.operations()) <= {"user", *media.mutations()}


def test_user_dry_run_also_names_removal_from_parent_group(media):
    media.annotate("LldapUser", "alice", "dry-run")
    media.user("alice")
    media.settle()
    assert "take alice out of family; take alice out of media" in media.message(
        "LldapUser", "alice"
    )
    assert media.mutations() == []


def test_group_with_lldap_prefix_is_not_adopted_by_tenant_namespace():
    bed = Bed(adoption=Adoption.IF_UNPRIVILEGED)
    Directory(bed).make_group("lldap_mfa_disabled")
    bed.group("lldap_mfa_disabled")
    becomes(bed, "LldapGroup", "lldap-mfa-disabled", ("False", "NotAdopted"))
