"""Tests that the client detects lists with dropped attributes and lookups of the wrong user."""

import orjson
import pytest

from lldap import AttributeSchema, AttributeType, BadAnswer, NotFound, Target, bulk
from sandbox.lldap.faults import garble, on
from tests.lldap.photos import RecordingTransport
from tests.support.bed import Bed

STORED = {"first_name", "last_name", "room", "kubernetes-owner", "kubernetes-grants"}


def strip(entries):
    for each in entries:
        each["attributes"] = [a for a in each["attributes"] if a["name"] not in STORED]
        if "firstName" in each:
            each["firstName"] = each["lastName"] = ""


def creating_users(lldap, ids):
    """Return a hook that creates the next user of `ids` during each request that lists users.

    The hook simulates a race in lldap. In each list that would include the new user, the users
    that sort after the new user lose their stored attributes.
    """
    ids = list(ids)

    def hook(call, forward):
        response = forward(call)
        if call.operation != "users" or b"attributes" not in call.data or not ids:
            return response
        new, answer = ids.pop(0), orjson.loads(response.body)
        with lldap.database() as store:
            store.create_user(new, f"{new}@example.org", attributes={"first_name": ["New"]})
        for name, wanted in orjson.loads(call.data)["variables"].items():
            is_named = f'"{new}"'.encode() in orjson.dumps(wanted)
            if is_named != (name == "rest"):
                strip(user for user in answer["data"][name] if user["id"] > new)
        return response._replace(body=orjson.dumps(answer))

    return hook


def with_rooms(users, **options):
    bed = RecordingTransport(users, **options)
    for target in Target:
        bed.client.add_attribute(target, AttributeSchema("room", AttributeType.STRING))
    with bed.lldap.database() as store:
        for name in bed.ids[::2]:
            store.state.users.rows[name].attributes["room"] = [name]
    bed.requests()
    return bed


@pytest.mark.parametrize("ids_first", [False, True])
@pytest.mark.parametrize("known", ["nobody", "those that exist", "the new ones too"])
@pytest.mark.parametrize("users", [9, 129])
def test_read_directory_loses_no_attribute_when_users_are_created_concurrently(
    users, known, ids_first, monkeypatch
):
    monkeypatch.setattr(bulk, "SMALL_DIRECTORY", 5)
    bed, new = with_rooms(users, ids_first=ids_first), [f"u00002-{n}" for n in range(9)]
    bed.lldap.hooks.append(creating_users(bed.lldap, new))
    ids = {"nobody": [], "those that exist": bed.ids, "the new ones too": bed.ids + new}[known]
    found = bed.client.read_directory(ids).users
    assert sorted(user.id for user in found if user.id not in new) == ["admin", *bed.ids]
    assert sorted(user.id for user in found if "room" in user.attributes) == bed.ids[::2]


def test_read_directory_needs_one_request_when_last_user_has_stored_attribute():
    bed = with_rooms(9)
    bed.client.read_directory()
    assert bed.requests() == (1, 0)


def test_dropped_attributes_are_detected_when_lldap_has_unknown_built_in_attribute():
    bed = with_rooms(9)
    column = {"name": "login_enabled", "value": ["1"]}

    def with_column(body):
        answer = orjson.loads(body)
        for user in answer["data"].get("rest", []):
            user["attributes"].append(column)
        if schema := answer["data"].get("schema"):
            attributes = schema["userSchema"]["attributes"]
            attributes.append({**attributes[0], "name": column["name"], "isHardcoded": True})
        return orjson.dumps(answer)

    bed.lldap.hooks += [garble(with_column), creating_users(bed.lldap, ["bob"])]
    assert sum("room" in user.attributes for user in bed.client.read_directory().users) == 5


def committed_late(group_ids):
    """Return a hook that simulates groups whose creation commits while lldap lists the groups.

    Each list omits the groups that remain in `group_ids`, and then the first of them commits.
    Groups with a higher id than that group lose their stored attributes in the list.
    """
    group_ids = list(group_ids)

    def damage(body):
        answer = orjson.loads(body)
        if group_ids and "groups" in answer["data"]:
            groups = [each for each in answer["data"]["groups"] if each["id"] not in group_ids]
            late = group_ids.pop(0)
            strip(each for each in groups if each["id"] > late)
            answer["data"]["groups"] = groups
        return orjson.dumps(answer)

    return garble(damage)


def with_groups(count):
    bed = with_rooms(1)
    for number in range(count):
        bed.client.create_group_with_details(f"g{number}", {"room": ["1"]})
    return bed


@pytest.mark.parametrize("late", [[4], [4, 5], [5, 4]])
def test_read_directory_loses_no_attribute_when_groups_are_created_concurrently(late):
    bed = with_groups(4)
    bed.lldap.hooks.append(committed_late(late))
    groups = bed.client.read_directory().groups
    assert [each.id for each in groups if "room" in each.attributes] == [4, 5, 6, 7]


def test_read_directory_fails_when_group_list_changes_on_every_retry():
    bed = with_groups(9)
    bed.lldap.hooks.append(committed_late(range(4, 12)))
    with pytest.raises(BadAnswer, match="the groups changed"):
        bed.client.read_directory()


def test_group_without_attributes_after_gap_in_ids_costs_one_extra_request():
    bed = with_groups(1)
    bed.client.create_group_with_details("plain")
    bed.client.delete_group(4)
    bed.requests()
    assert len(bed.client.read_directory().groups) == 4
    assert bed.requests() == (2, 0)


def test_attribute_in_use_is_not_deleted_while_users_are_created_concurrently():
    bed = Bed()
    bed.schema("room", deletionPolicy="Delete")
    bed.user("yves")
    bed.settle()
    with bed.lldap.database() as store:
        store.create_user("zoe", "zoe@example.org", attributes={"room": ["1"]})
    bed.lldap.hooks.append(creating_users(bed.lldap, [f"new{n}" for n in range(99)]))
    bed.delete("LldapAttributeSchema", "user-room")
    bed.run(700, step=10)
    assert bed.ready("LldapAttributeSchema", "user-room") == ("False", "AttributeInUse")
    assert bed.ready("LldapUser", "yves") == ("True", "Verified")


@pytest.mark.parametrize(
    ("answered", "error"), [("josé", NotFound), ("jose ", NotFound), ("bob", BadAnswer)]
)
def test_user_lookup_raises_when_lldap_returns_different_user_id(answered, error):
    bed = RecordingTransport(0)
    bed.client.create_user("jose", "jose@example.org")
    another = garble(lambda body: body.replace(b'"jose"', orjson.dumps(answered)))
    bed.lldap.hooks.append(on("user", another))
    with pytest.raises(error):
        bed.client.user("jose")


def test_poll_that_skips_a_photo_keeps_attributes_while_a_user_is_created():
    bed = with_rooms(9)
    bed.upload(slice(1))
    before = bed.client.read_directory()
    users = {user.id: user for user in before.users}

    def cached(user_id):
        groups = frozenset(group.id for group in before.groups if user_id in group.members)
        return users.get(user_id), groups

    bed.lldap.hooks.append(creating_users(bed.lldap, ["u00002-x"]))
    found = bed.client.read_directory_without_photos(users, cached).users
    assert sorted(user.id for user in found if "room" in user.attributes) == bed.ids[::2]
