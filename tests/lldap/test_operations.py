"""Tests the queries and mutations that `Client` sends, and how it parses the responses."""

import gzip

import pytest

from lldap import (
    AttributeSchema,
    AttributeType,
    BadAnswer,
    Client,
    Credentials,
    NotFound,
    Session,
    Target,
)
from lldap.bulk import SMALL_DIRECTORY
from lldap.documents import USERS_WITHOUT_ATTRIBUTES
from lldap.models import Digest
from lldap.search import NAMED_IDS, all_but
from sandbox.lldap.server import Lldap
from sandbox.lldap.transport import InProcessTransport
from tests.lldap.answer_bodies import (
    GROUP_FIELDS,
    USER_FIELDS,
    as_selected,
    recorded_directory,
    user_json,
)
from tests.lldap.recordings import DATABASES, exchange
from tests.lldap.session_bed import ScriptedTransport, data, failed, session_of
from tests.support.clock import FakeClock


def client_of(answer):
    transport = ScriptedTransport(data(answer))
    return Client(session_of(transport)), transport


@pytest.mark.parametrize("database", DATABASES)
def test_read_directory_parses_users_groups_and_schema_from_recorded_response(database):
    whole = recorded_directory(database)
    client, transport = client_of({**whole, "page0": whole["rest"]})
    directory = client.read_directory()
    assert [user.id for user in directory.users] == ["admin"]
    members = {group.display_name: group.members for group in directory.groups}
    assert members == {
        "lldap_admin": frozenset({"admin"}),
        "lldap_password_manager": frozenset(),
        "lldap_strict_readonly": frozenset(),
    }
    assert directory.schema.user["tags"] == AttributeSchema(
        "tags", AttributeType.STRING, is_list=True, is_visible=True, is_editable=True
    )
    assert directory.schema.user["mail"].is_hardcoded
    assert directory.schema.of(Target.GROUP).keys() >= {"display_name", "uuid"}
    assert len(transport.calls) == 2, "admin has no stored attribute, so it is asked for again"


def test_long_values_are_digests_in_bulk_read_and_complete_in_single_user_read():
    photo = "/9j/" + "A" * 4000
    user = {**user_json(attributes=[{"name": "avatar", "value": [photo]}]), "groups": []}
    client, _ = client_of({**recorded_directory("sqlite"), "rest": [user]})
    (read,) = client.read_directory().users
    assert read.attributes["avatar"] == (Digest.of(photo),)
    assert isinstance(read.attributes["avatar"][0], Digest)
    alone = Client(session_of(ScriptedTransport(data({"user": user}))))
    assert alone.user("bob").attributes["avatar"] == (photo,)


def test_built_in_attribute_wins_over_custom_attribute_with_same_name():
    whole = recorded_directory("sqlite")
    attributes = whole["schema"]["userSchema"]["attributes"]
    built_in = next(each for each in attributes if each["name"] == "mail")
    added = {**built_in, "attributeType": "INTEGER", "isHardcoded": False}
    for both in ([built_in, added], [added, built_in]):
        whole["schema"]["userSchema"]["attributes"] = both
        client, _ = client_of({**whole, "page0": whole["rest"]})
        attribute = client.read_directory().schema.user["mail"]
        assert attribute.attribute_type is AttributeType.STRING


# Paged reads


def embedded_client():
    clock = FakeClock()
    transport = InProcessTransport(Lldap(clock, admin_password="password"))
    credentials = Credentials("admin", "password")
    return Client(Session(transport, lambda: credentials, clock=clock, call_seconds=8.0))


def embedded():
    client = embedded_client()
    client.add_attribute(Target.USER, AttributeSchema("mark", AttributeType.STRING))
    group = client.create_group_with_details("devs")
    for number in range(SMALL_DIRECTORY + 20):
        user = f"user-{number}"
        client.create_user(user, f"{user}@b.c", attributes={"mark": [str(number)]})
        if number % 3 == 0:
            client.add_user_to_group(user, group.id)
    return client


def content(directory):
    users = {user.id: user for user in directory.users}
    assert len(users) == len(directory.users)
    return users, {group.id: group for group in directory.groups}, directory.schema


def test_paged_read_returns_same_directory_as_unpaged_read():
    client = embedded()
    whole = client.read_directory()
    ids = [user.id for user in whole.users]
    gone = [f"gone-{number}" for number in range(SMALL_DIRECTORY)]
    for known in (ids, [*ids[:100], *gone], [name.upper() for name in ids]):
        assert content(client.read_directory(known)) == content(whole)


def test_users_in_many_groups_are_read_in_smaller_pages(monkeypatch):
    client, ids = embedded_client(), [f"user-{number:03}" for number in range(130)]
    groups = [client.create_group_with_details(name).id for name in "abc"]
    for user in ids:
        client.create_user(user, f"{user}@b.c", first_name="A")
        for group in groups:
            client.add_user_to_group(user, group)
    whole, asked, graphql = client.read_directory(ids), [], Session.graphql

    def note(session, document, variables, *rest):
        asked.extend(len(each["any"]) for each in variables.values() if "any" in each)
        return graphql(session, document, variables, *rest)

    monkeypatch.setattr(Session, "graphql", note)
    assert content(client.read_directory(ids)) == content(whole)
    assert asked[:6] == [25, 25, 25, 25, 25, 6]


def test_filter_that_excludes_the_most_ids_fits_the_limits_of_sqlite_and_proxies():
    wanted = all_but([f"user-{number:05}" for number in range(NAMED_IDS + 1)])
    chunks = [each["any"] for each in wanted["any"][-1]["not"]["any"]]
    assert sum(map(len, chunks)) == NAMED_IDS
    assert len(chunks) + max(map(len, chunks)) < 1_000, "SQLite limits an expression's depth"
    body = USERS_WITHOUT_ATTRIBUTES.body({"filters": wanted})
    assert len(gzip.compress(body, compresslevel=1)) < 2**19, "proxies take a mebibyte"


# Lookups of single users and groups


@pytest.fixture
def client():
    client = embedded_client()
    client.add_attribute(Target.USER, AttributeSchema("note", AttributeType.STRING))
    client.create_user("bob", "Bob@b.c", attributes={"note": ["x"]})
    group = client.create_group_with_details("Devs Ä")
    client.add_user_to_group("bob", group.id)
    return client


def test_find_user_by_email_is_case_insensitive(client):
    assert client.find_user_by_email("bOB@B.C") == "bob"
    assert client.find_user_by_email("nobody@b.c") is None


def test_find_group_by_name_is_case_insensitive(client):
    found = client.find_group_by_name("dEVS ä")
    assert client.group(found).members == {"bob"}
    assert client.find_group_by_name("nosuch") is None


def test_user_with_groups_returns_user_and_group_names(client):
    user, groups = client.user_with_groups("BOB")
    assert user == client.user("bob")
    assert groups == client.user_groups("bob")
    assert list(groups.values()) == ["Devs Ä"]
    with pytest.raises(NotFound):
        client.user_with_groups("nobody")


# Responses recorded from a real lldap


@pytest.mark.parametrize("database", DATABASES)
def test_create_user_parses_all_fields_of_recorded_response(database):
    raw = exchange("createUser ok", database).answered["data"]["createUser"]
    client, transport = client_of({"createUser": as_selected(raw, USER_FIELDS)})
    user = client.create_user("alice", "alice@example.com")
    assert (user.id, user.email, user.display_name) == ("alice", "alice@example.com", "Alice")
    assert (user.first_name, user.last_name) == ("Al", "Ice")
    assert user.uuid == raw["uuid"]
    assert dict(user.attributes) == {
        each["name"]: tuple(each["value"]) for each in raw["attributes"]
    }
    created = user.attributes["creation_date"][0]
    assert user.creation_date == user.password_modified_date == user.modified_date == created
    assert len(transport.calls) == 1


@pytest.mark.parametrize("database", DATABASES)
def test_user_lookup_parses_empty_list_and_integer_from_recorded_response(database):
    raw = exchange("alice after 2", database).answered["data"]["user"]
    selected = as_selected({**raw, "uuid": "u", "creationDate": "d"}, USER_FIELDS)
    client, _ = client_of({"user": {**selected, "groups": []}})
    user = client.user("ALICE")
    assert user.attributes["tags"] == ()
    assert user.attributes["age"] == ("-7",)
    assert "phone" not in user.attributes


@pytest.mark.parametrize("database", DATABASES)
def test_create_group_parses_name_and_attributes_of_recorded_response(database):
    raw = exchange("createGroupWithDetails attributes", database).answered["data"]
    selected = as_selected(raw["createGroupWithDetails"], GROUP_FIELDS)
    client, _ = client_of({"createGroupWithDetails": selected})
    group = client.create_group_with_details("owned", {"owner": ["alice"]})
    assert group.display_name == "owned"
    assert group.attributes["owner"] == ("alice",)
    assert group.creation_date == group.attributes["creation_date"][0]
    assert group.attributes["group_id"] == (str(group.id),)


# Request encoding, mutation results and older lldap versions


def test_user_lookup_escapes_percent_sign_in_user_id():
    client, transport = client_of({"user": {**user_json(id="a%20b"), "groups": []}})
    assert client.user("a%20b").id == "a%20b"
    assert transport.calls[0].json["variables"] == {"userId": "a%2520b"}


ATTRIBUTE = AttributeSchema("tags", AttributeType.JPEG_PHOTO)
CHANGES = {
    "updateUser": lambda client: client.update_user("bob"),
    "deleteUser": lambda client: client.delete_user("bob"),
    "updateGroup": lambda client: client.update_group(7),
    "deleteGroup": lambda client: client.delete_group(7),
    "addUserToGroup": lambda client: client.add_user_to_group("bob", 7),
    "removeUserFromGroup": lambda client: client.remove_user_from_group("bob", 7),
    "addUserAttribute": lambda client: client.add_attribute(Target.USER, ATTRIBUTE),
    "deleteGroupAttribute": lambda client: client.delete_attribute(Target.GROUP, "tags"),
}


@pytest.mark.parametrize("field", CHANGES)
def test_mutation_raises_when_response_is_not_ok_true(field):
    for answer in ({"ok": 1}, {"ok": False}, {"ok": None}, {}, True, None, [{"ok": True}]):
        client, _ = client_of({field: answer})
        with pytest.raises(BadAnswer):
            CHANGES[field](client)


def test_object_classes_are_read_from_an_lldap_before_0_6_2():
    added = {"userSchema": [], "groupSchema": ["posixGroup"]}

    def reply(sent):
        if "ldapObjectClasses" in sent.json["query"]:
            return failed('Unknown field "ldapObjectClasses" on type "AttributeList"', status=400)
        return data({"schema": {key: {"extraLdapObjectClasses": added[key]} for key in added}})

    transport = ScriptedTransport(reply)
    client = Client(session_of(transport))
    assert client.object_classes()[Target.GROUP] == ["groupOfUniqueNames", "posixGroup"]
    assert "posixAccount" in client.object_classes()[Target.USER]
    assert len(transport.calls) == 3
