"""Tests lookups, updates and refreshes of `Mirror`, the in-memory cache of lldap."""

import pytest

from lldap import (
    AttributeSchema,
    AttributeType,
    GroupWithMembers,
    Mirror,
    NotAdmin,
    Schema,
    Target,
    Unavailable,
)
from lldap.models import Digest
from tests.lldap.mirror_bed import ADMINS, MAIL, PHONE, Source, alone, group, mark, mirror_of, user
from tests.support.clock import FakeClock

# Lookups


def test_user_group_and_attribute_lookups_are_case_insensitive():
    bob = user("bob")
    devs = group(7, "bob", "al", name="Devs Ä")
    mirror = mirror_of(Source(bob, devs))
    assert mirror.user("BOB") == bob
    assert mirror.group(7) == alone(devs)
    assert mirror.group_by_name("devs ä") == alone(devs)

    assert mirror.groups_of("Bob") == {7}
    assert mirror.member("BOB", 7)
    assert not mirror.member("bob", 1)
    assert mirror.attribute(Target.USER, "MAIL") == MAIL
    assert mirror.schema() == Schema({"mail": MAIL}, {})
    assert mirror.users() == (bob,)
    assert mirror.groups() == (alone(ADMINS), alone(devs))


def test_index_finds_users_and_groups_by_current_attribute_value():
    bob, al = user("bob", mark="m"), user("al", mark="m")
    devs = group(7, mark="g")
    mirror = mirror_of(Source(bob, al, user("eve"), devs))
    assert mirror.users_by_index("m") == (bob, al)
    assert mirror.groups_by_index("g") == (alone(devs),)
    moved = user("bob", mark="other")
    mirror.put_user(moved)
    assert mirror.users_by_index("m") == (al,)
    assert mirror.users_by_index("other") == (moved,)
    mirror.drop_user("al")
    mirror.drop_group(7)
    assert mirror.users_by_index("m") == ()
    assert mirror.groups_by_index("g") == ()


def test_refresh_sets_age_generation_and_server_uuid():
    clock = FakeClock()
    mirror = Mirror("admin", mark, clock=clock)
    assert (mirror.generation, mirror.age, mirror.server_uuid) == (0, None, None)
    source = Source()
    source.during = lambda: clock.advance(2.0)
    assert mirror.refresh(source).generation == 1
    clock.advance(3.0)
    assert (mirror.generation, mirror.age, mirror.server_uuid) == (1, 5.0, "server-uuid")


def test_refresh_passes_cached_and_expected_user_ids_to_read_directory():
    source = Source(user("bob"))
    mirror = mirror_of(source)
    mirror.refresh(source, expected=["al"])
    mirror.refresh(source)
    assert source.known == [[], ["bob", "al"], ["bob"]]


def test_long_attribute_values_are_cached_as_digests():
    photo = "A" * 4000
    mirror = mirror_of(Source())
    mirror.put_user(user("bob", avatar=photo))
    mirror.put_group(group(7, logo=photo))
    for shown, name in ((mirror.user("bob"), "avatar"), (mirror.group(7), "logo")):
        (value,) = shown.attributes[name]
        assert isinstance(value, Digest)


# Updates after the operator's own writes


def test_renaming_group_keeps_name_lookup_of_group_that_took_its_old_name():
    mirror = mirror_of(Source(group(7, name="devs"), group(8)))
    mirror.put_group(group(8, name="Devs"))
    mirror.put_group(group(7, name="ops"))
    assert mirror.group_by_name("devs") == alone(group(8, name="Devs"))


def test_drop_attribute_removes_schema_and_values_ignoring_case():
    mirror = mirror_of(Source(user("bob", phone="1", mark="m"), group(7, phone="2")))
    mirror.put_attribute(Target.USER, AttributeSchema("Phone", AttributeType.STRING))
    assert mirror.attribute(Target.USER, "phone") == PHONE
    mirror.drop_attribute(Target.USER, "PHONE")
    assert mirror.attribute(Target.USER, "phone") is None
    assert mirror.user("bob") == user("bob", mark="m")
    assert mirror.users_by_index("m") == (user("bob", mark="m"),)
    assert mirror.group(7) == alone(group(7, phone="2"))
    mirror.drop_attribute(Target.GROUP, "phone")
    assert mirror.group(7) == alone(group(7))


def test_holders_lists_users_or_groups_with_value_for_attribute():
    mirror = mirror_of(Source(user("bob", phone="1"), user("al"), group(7, phone="2")))
    assert mirror.holders(Target.USER, "Phone") == ["bob"]
    assert mirror.holders(Target.GROUP, "phone") == ["group-7"]
    assert mirror.holders(Target.USER, "nosuch") == []


# Refreshes that fail


@pytest.mark.parametrize(
    "groups",
    [
        [],
        [GroupWithMembers(1, "lldap_admin", "", "")],
        [GroupWithMembers(1, "lldap_admin", "", "", {}, frozenset({"al"}))],
        [GroupWithMembers(1, "renamed", "", "", {}, frozenset({"admin"}))],
    ],
)
def test_refresh_raises_and_keeps_cache_when_operator_is_not_in_lldap_admin(groups):
    source = Source(user("bob"))
    source.groups = [GroupWithMembers(9, "LLDAP_Admin", "", "", {}, frozenset({"admin"}))]
    mirror = mirror_of(source)
    source.groups, source.users = groups, []
    with pytest.raises(NotAdmin, match="admin is not in lldap_admin"):
        mirror.refresh(source)
    assert mirror.user("bob") is not None
    assert mirror.generation == 1


def test_failed_refresh_keeps_generation_and_stops_tracking_changes():
    source = Source(user("bob"))
    mirror = mirror_of(source)

    def fail():
        raise Unavailable("no")

    source.during = fail
    with pytest.raises(Unavailable):
        mirror.refresh(source)
    assert mirror.generation == 1
    assert mirror._changes is None, "nobody collects changes for it any more"


# Changes while lldap is read


def test_refresh_keeps_and_reports_cache_updates_made_during_read():
    source = Source(user("al"), user("bob", mark="old"), group(7, "al"), group(8))
    mirror = mirror_of(source)

    def change():
        mirror.put_user(user("bob", mark="new"))
        mirror.drop_user("al")
        mirror.put_group(group(8, name="new"))
        mirror.add_edge("eve", 1)
        mirror.put_attribute(Target.USER, PHONE)

    source.during = change
    refreshed = mirror.refresh(source)
    assert mirror.user("bob") == user("bob", mark="new")
    assert mirror.user("al") is None
    assert mirror.group(7) is not None
    assert not mirror.has_members(7)
    assert mirror.group(8) == alone(group(8, name="new"))
    assert mirror.member("eve", 1)
    assert mirror.attribute(Target.USER, "phone") == PHONE
    assert refreshed.generation == 2
    assert refreshed.users == {"bob", "al"}
    assert refreshed.groups == {8}
    assert refreshed.edges == {("eve", 1)}
    assert refreshed.attributes == {(Target.USER, "phone")}
