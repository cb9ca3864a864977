"""spec.allowedNamespaces and spec.includeGroups of an LldapGroup."""

import pytest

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


def test_an_application_reads_from_its_own_namespace_while_that_is_allowed(bed):
    becomes(bed, "LldapGroup", READERS, ("True", "BuiltIn"), VIRTUAL)
    bed.user("app", groups=["lldap_strict_readonly"])
    becomes(bed, "LldapUser", "app")
    assert groups_ready(bed, "app")["status"] == "False"
    advice = f'add "allowedNamespaces: [team-a]" to the spec of LldapGroup {VIRTUAL}/{READERS}'
    assert groups_ready(bed, "app")["message"].endswith(advice)
    bed.merge("LldapGroup", READERS, {"spec": {"allowedNamespaces": ["team-a"]}}, VIRTUAL)
    bed.until(lambda: groups_ready(bed, "app")["status"] == "True")
    bed.merge("LldapUser", "app", {"spec": {"displayName": "App"}})
    becomes(bed, "LldapUser", "app")
    has_members(bed, lldap_strict_readonly=["app"])
    bed.annotate("LldapUser", "app", "paused")
    bed.merge("LldapGroup", READERS, {"spec": {"allowedNamespaces": None}}, VIRTUAL)
    has_members(bed, lldap_strict_readonly=[])


def test_what_a_namespace_retained_goes_when_it_is_taken_off_the_list(bed):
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


def test_a_new_object_of_a_built_in_group_leaves_accounts_without_an_object_alone():
    """As after an uninstall and a new install."""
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


def test_rights_are_given_by_name_and_times_are_real(bed):
    bed.group("admins")
    bed.user("alice")
    for spec in ({"allowedNamespaces": ["*"]}, {"includeGroups": ["family"]}):
        change = {"spec": {"displayName": "lldap_admin", **spec}}
        assert next(iter(spec)) in refusal(bed, "LldapGroup", "admins", change)
    for time in ("2100-02-29", "2031-04-31", "2031-01-01T10:00:00", "01.02.2031", ""):
        assert "spec.expiresAt" in refusal(bed, "LldapUser", "alice", {"spec": {"expiresAt": time}})


def test_members_flow_up_and_a_cycle_keeps_nobody_in(bed):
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


def test_a_group_of_another_namespace_is_included_only_if_that_is_allowed(bed):
    bed.group("guests", "team-b")
    bed.user("bob", "team-b", groups=["guests"])
    bed.group("media", includeGroups=["guests"])
    has_members(bed, guests=["bob"], media=[])
    bed.until(lambda: "allowedNamespaces: [team-b]" in bed.message("LldapGroup", "media"))
    bed.group("media", includeGroups=["guests"], allowedNamespaces=["team-b"])
    has_members(bed, media=["bob"])


@pytest.fixture
def media():
    """It includes family, where alice is, and friends."""
    bed = Bed()
    bed.group("family")
    bed.group("friends")
    bed.group("media", includeGroups=["family", "friends"], exactMembers=True)
    bed.user("alice", groups=["family"])
    has_members(bed, media=["alice"])
    bed.clear_logs()
    return bed


def test_members_by_hand_count_from_the_next_resync(media):
    Directory(media).make_user("bob", "family")
    media.run(1400, step=100)
    has_members(media, media=["alice", "bob"])
    assert "removeUserFromGroup" not in media.mutations()
    Directory(media).remove("bob", "family")
    media.run(600, step=100)
    has_members(media, media=["alice"])


def test_moving_between_included_groups_and_renaming_one_take_nobody_out(media):
    media.user("alice", groups=["friends"])
    media.settle()
    media.group("friends", displayName="pals")
    media.run(700, step=50)
    has_members(media, family=[], pals=["alice"], media=["alice"])
    assert media.mutations().count("removeUserFromGroup") == 1


def test_one_person_joining_costs_calls_for_that_person_only(media):
    media.user("bob", groups=["family"])
    media.settle()
    assert media.mutations() == ["createUser", "updateUser", "addUserToGroup", "addUserToGroup"]
    assert set(media.operations()) <= {"user", *media.mutations()}


def test_a_dry_run_names_the_included_groups_too(media):
    media.annotate("LldapUser", "alice", "dry-run")
    media.user("alice")
    media.settle()
    assert "take alice out of family; take alice out of media" in media.message(
        "LldapUser", "alice"
    )
    assert media.mutations() == []


def test_a_group_with_a_name_of_lldap_is_not_adopted_by_a_tenant():
    bed = Bed()
    Directory(bed).make_group("lldap_mfa_disabled")
    bed.group("lldap_mfa_disabled")
    becomes(bed, "LldapGroup", "lldap-mfa-disabled", ("False", "NotAdopted"))
