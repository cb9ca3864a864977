"""Tests that the advice in a status is safe to follow, and possible for the object's namespace."""

from dataclasses import replace

import pytest

from controller.api import INSTANCE_LABEL
from controller.configuration.settings import Settings
from controller.configuration.values import Adoption
from tests.deploy.rights import config
from tests.support.directory import Directory
from tests.support.oneadmin import GROUP, USER
from tests.support.setups import bed_for, with_both_setups

MEMBERSHIP = "LldapMembership"
SCHEMA = "LldapAttributeSchema"
MAKES_ADMINS = "Anyone who may write lldap objects in team-b can then become an admin of lldap"
NEW_OBJECT = "in a new object that replaces this one"


@pytest.fixture
def bed(setup):
    return bed_for(setup)


def advice(bed, kind, name, namespace="team-b", condition="Ready"):
    bed.run(40, step=10)
    message = bed.condition(kind, name, condition, namespace)["message"]
    assert "…" not in message, "the message is too long"
    return message


def is_in_order(message, *phrases):
    places = [message.find(each) for each in phrases]
    return -1 not in places and places == sorted(places)


@with_both_setups
@pytest.mark.parametrize("policy", ["Delete", "Retain"])
def test_conflict_with_other_namespace_first_advises_another_name(bed, policy):
    for namespace in ("team-a", "team-b"):
        bed.user("grafana", namespace, deletionPolicy=policy)
        bed.group("admins", namespace, deletionPolicy=policy)
        bed.run(2)
    user = advice(bed, USER, "grafana")
    assert f"changes nothing. Choose another username, {NEW_OBJECT}. To move the account" in user
    assert "changes nothing. Choose another displayName. To share" in advice(bed, GROUP, "admins")

    uuid = Directory(bed).uuid("grafana")
    bed.delete(USER, "grafana", "team-b")
    bed.run(2)
    bed.user("grafana-b", "team-b", object="grafana")
    bed.merge(GROUP, "admins", {"spec": {"displayName": "admins-b"}}, "team-b")
    bed.run(2)
    assert bed.ready(USER, "grafana", "team-b") == ("True", "Verified")
    assert bed.ready(GROUP, "admins", "team-b") == ("True", "Verified")
    assert Directory(bed).uuid("grafana") == uuid


@with_both_setups
def test_advice_to_allow_namespace_in_lldap_admin_comes_last_and_names_its_effect(bed):
    web_ui = Directory(bed)
    bed.user("tom", "team-b", groups=["lldap_admin"])
    bed.membership("tom", "lldap_admin", "team-b")
    trusted = bed.operator.settings.virtual_group_namespace
    bed.group("ops", "team-b", includeGroups=["lldap_admin"], allowedNamespaces=[trusted])
    bed.user("val", "team-b")
    bed.run(2)
    web_ui.add("val", "lldap_admin")
    bed.run(40, step=10)
    bed.merge(USER, "val", {"spec": {"displayName": "Val"}}, "team-b")
    for message, harmless in (
        (advice(bed, USER, "tom", condition="GroupsReady"), "leave the group out"),
        (advice(bed, MEMBERSHIP, "tom-lldap-admin"), "leave the group out"),
        (advice(bed, GROUP, "ops"), "leave it out"),
        (advice(bed, USER, "val"), "remove it from the group"),
    ):
        assert is_in_order(message, harmless, "allowedNamespaces", MAKES_ADMINS), message


@with_both_setups
def test_not_adopted_offers_another_name_and_then_a_command_that_needs_no_plugin(bed):
    bed.start(settings={"adoption": Adoption.NEVER, "deployment": "security/logins"})
    Directory(bed).make_user("sam")
    bed.user("sam", "team-b")
    command = (
        "`kubectl -n security exec deploy/logins -- lldap-operator export --invite --user sam "
        "--for team-b/sam`"
    )
    message = advice(bed, USER, "sam")
    assert is_in_order(message, "another username", "this user with its groups", command), message


@pytest.mark.parametrize(
    ("pod", "deployment"),
    [
        ("lldap-operator-7d4b9c6f5-x2x4z", "security/lldap-operator"),
        ("logins-lldap-operator-team-5f6d8b7c9d-qqqqq", "security/logins-lldap-operator-team"),
        ("lldap-operator-0", None),
        ("my-little-laptop", None),
    ],
)
def test_operator_learns_its_deployment_from_the_name_of_its_pod(pod, deployment):
    assert Settings.of(replace(config("security"), pod_name=pod), "").deployment == deployment


@with_both_setups
def test_mistyped_name_in_membership_is_to_be_corrected_in_a_new_object(bed):
    bed.user("tom", "team-b")
    bed.group("chess", "team-b")
    bed.group("go", "team-a")
    bed.user("uma", "team-a")
    for user, group in (("tom", "ches"), ("tim", "chess"), ("tom", "x"), ("uma", "chess")):
        bed.membership(user, group, "team-b")
        message = advice(bed, MEMBERSHIP, f"{user}-{group}")
        assert "in a new LldapMembership and delete this one" in message


@with_both_setups
def test_replacing_mismatched_schema_as_advised_keeps_the_attribute_in_lldap(bed):
    web_ui = Directory(bed)
    web_ui.make_attribute("room")
    web_ui.make_user("tom", room="12")
    bed.schema("room", kind="Integer", deletionPolicy="Delete")
    assert NEW_OBJECT in advice(bed, SCHEMA, "user-room", "")
    bed.delete(SCHEMA, "user-room")
    bed.run(40, step=10)
    assert not bed.exists(SCHEMA, "user-room")
    assert "room" in web_ui.user("tom").attributes


@with_both_setups
def test_retained_account_is_locked_out_by_applying_its_object_again_as_advised(bed):
    bed.user("tom", "team-b", deletionPolicy="Retain", expiresAt="2999-01-01")
    bed.run(2)
    bed.delete(USER, "tom", "team-b")
    bed.run(40, step=10)
    assert any("apply the object again with disabled: true" in each[3] for each in bed.events.seen)
    bed.user("tom", "team-b", disabled=True)
    assert "To enable the account, remove spec.disabled" in advice(bed, USER, "tom")
    bed.merge(USER, "tom", {"spec": {"disabled": None}}, "team-b")
    assert "is in lldap as declared" in advice(bed, USER, "tom")


@with_both_setups
def test_no_advice_to_create_what_exists_under_another_name_or_in_another_state(bed):
    dry_run = {"lldap-operator.lukidoescode.com/dry-run": "true"}
    bed.apply(GROUP, "chess", {"displayName": "Chess Club"}, "team-b")
    bed.apply(GROUP, "go", {"displayName": "go"}, "team-b", annotations=dry_run)
    bed.group("by-object-name", "team-b", includeGroups=["chess"])
    bed.group("too-early", "team-b", includeGroups=["go"])
    assert 'has the displayName "Chess Club"' in advice(bed, GROUP, "by-object-name")
    assert "see what LldapGroup team-b/go says" in advice(bed, GROUP, "too-early")

    spec = {"attributeName": "room", "attributeType": "String", "target": "User"}
    bed.apply(SCHEMA, "room", spec, "team-b", annotations=dry_run)
    bed.user("tom", "team-b", attributes=[{"name": "room", "value": ["12"]}])
    assert "team-b/room is in dry-run" in advice(bed, USER, "tom")

    bed.user("uma", "team-b", labels={INSTANCE_LABEL: "other"})
    bed.membership("uma", "go", "team-b")
    assert "uma belongs to the instance other" in advice(bed, MEMBERSHIP, "uma-go")


@with_both_setups
def test_renamed_built_in_group_is_to_be_renamed_back_and_not_created_again(bed):
    bed.run(2)
    Directory(bed).rename_group("lldap_strict_readonly", "readers")
    home = bed.operator.settings.virtual_group_namespace
    message = advice(bed, GROUP, "default--lldap-strict-readonly", home)
    assert "open readers under Groups" in message
    assert "create" not in message.lower()
