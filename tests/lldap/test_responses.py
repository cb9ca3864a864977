"""Tests that any server response, however malformed, yields a valid model or an LldapError."""

import copy
from collections.abc import Mapping

import orjson
import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from lldap import (
    Answer,
    AttributeType,
    BadAnswer,
    Client,
    Directory,
    Group,
    LldapError,
    NotFound,
    Unclassified,
    UnknownType,
    User,
)
from lldap.models import Digest
from tests.lldap.answer_bodies import group_json, user_json
from tests.lldap.session_bed import ScriptedTransport, session_of
from tests.support.clock import FakeClock, SleepingClock

LOGIN_START = "/auth/opaque/login/start"


def outcome_of(answer, call):
    """Run `call` on a client that receives `answer`, and return the result or the LldapError."""
    client = Client(session_of(ScriptedTransport(answer), SleepingClock(FakeClock())))
    try:
        return call(client)
    except LldapError as error:
        return error


@pytest.mark.parametrize(
    ("body", "kind"),
    [
        (b'{"errors":[]}', BadAnswer),
        (b'{"data":null,"errors":[]}', BadAnswer),
        (b'{"data":"x"}', BadAnswer),
        (b"null", BadAnswer),
        (b"", BadAnswer),
        (b'{"data":{"user":[{"id":"bo', BadAnswer),
        (b'{"data":null,"errors":{"message":"Entity not found: `bob`"}}', BadAnswer),
        (b'{"data":null,"errors":["Entity not found: `bob`"]}', BadAnswer),
        (b'{"data":null,"errors":[{"message":7}]}', BadAnswer),
        (b"[" * 100_000, BadAnswer),
        (b'{"data":{"user":null},"errors":[{"message":"odd"}]}', Unclassified),
        (b'{"data":null,"errors":[{"message":"Entity not found: `bob`"}]}', NotFound),
    ],
)
def test_malformed_or_error_response_body_raises_matching_error_class(body, kind):
    error = outcome_of(Answer(200, "", body), lambda client: client.user("bob"))
    assert type(error) is kind
    assert error.__context__ is None


@pytest.mark.parametrize("status", [400, 500])
def test_response_with_data_is_rejected_when_http_status_is_an_error(status):
    answer = Answer(status, "", b'{"data":{"users":[]}}')
    found = outcome_of(answer, lambda client: client.find_user_by_email("a@b.c"))
    assert type(found) is BadAnswer


@given(st.binary(max_size=200), st.integers(100, 599))
@example(b"", 429)
def test_random_response_bytes_raise_lldap_error_but_never_not_found(body, status):
    answer = Answer(status, "", body)
    calls = [
        lambda client: client.user("bob"),
        lambda client: client.group(7),
        lambda client: client.read_directory(),
        lambda client: client.schema(),
        lambda client: client.delete_user("bob"),
    ]
    for call in calls:
        found = outcome_of(answer, call)
        assert isinstance(found, LldapError)
        assert not isinstance(found, NotFound)


USER = user_json(attributes=[{"name": "mail", "value": ["a"]}])
GROUPS = [{"id": 7, "displayName": "devs"}]
ATTRIBUTE = {
    "name": "mail",
    "attributeType": "STRING",
    "isList": False,
    "isVisible": True,
    "isEditable": True,
    "isHardcoded": True,
    "isReadonly": False,
}
DIRECTORY = {
    "rest": [{**USER, "groups": [{"id": 7}]}],
    "page0": [{**USER, "groups": [{"id": 7}]}],
    "groups": [group_json()],
    "schema": {"userSchema": {"attributes": [ATTRIBUTE]}, "groupSchema": {"attributes": []}},
}
# Each entry holds a client call and the `data` of a valid response to that call.
READS = {
    "create": (lambda client: client.create_user("bob", "b@c.de"), {"createUser": USER}),
    "user_with_groups": (
        lambda client: client.user_with_groups("bob"),
        {"user": {**USER, "groups": GROUPS}},
    ),
    "group": (lambda client: client.group(7), {"group": group_json(users=[{"id": "bob"}])}),
    "create_group": (
        lambda client: client.create_group_with_details("devs"),
        {"createGroupWithDetails": group_json()},
    ),
    "email": (lambda client: client.find_user_by_email("b@c.de"), {"users": [{"id": "bob"}]}),
    "name": (lambda client: client.find_group_by_name("devs"), {"groups": GROUPS}),
    "directory": (lambda client: client.read_directory(), DIRECTORY),
}


def well_typed(value):
    """Return whether the fields of a parsed model have plausible types, checking recursively."""
    match value:
        case Directory():
            schema = [*value.schema.user.values(), *value.schema.group.values()]
            entries = [*value.users, *value.groups]
            kinds = {type(each.attribute_type) for each in schema}
            return kinds <= {AttributeType, UnknownType} and all(map(well_typed, entries))
        case User():
            texts = [value.id, value.email, value.display_name, value.uuid]
            return well_typed(texts) and well_typed(value.attributes)
        case Group():
            members = getattr(value, "members", ())
            return type(value.id) is int and well_typed([value.display_name, *members])
        case Mapping():
            return all(map(well_typed, value.values()))
        case list() | tuple():
            return all(map(well_typed, value))
    return type(value) in {str, int, Digest, type(None)}


# For these calls, the client must check that this field of the result matches the request.
ASKED = {"create": "id", "group": "id", "create_group": "display_name"}
ODD = [None, True, 8, "al", [], [8], {}, {"id": 8}]


def spoilt(whole):
    """Yield copies of the JSON value `whole`, each with one part replaced by junk or removed."""
    yield from ODD
    if not isinstance(whole, dict | list):
        return
    for position in whole if isinstance(whole, dict) else range(len(whole)):
        for odd in spoilt(whole[position]):
            changed = copy.copy(whole)
            changed[position] = odd
            yield changed
        changed = copy.copy(whole)
        del changed[position]
        yield changed


@pytest.mark.parametrize("name", READS)
def test_response_with_one_corrupted_field_yields_error_or_correctly_typed_model(name):
    call, right = READS[name]
    whole = outcome_of(Answer(200, "", orjson.dumps({"data": right})), call)
    assert well_typed(whole)
    for data in spoilt(right):
        found = outcome_of(Answer(200, "", orjson.dumps({"data": data})), call)
        assert not isinstance(found, NotFound), data
        assert isinstance(found, LldapError) or well_typed(found), data
        if name in ASKED and not isinstance(found, LldapError):
            assert getattr(found, ASKED[name]) == getattr(whole, ASKED[name]), data


@given(st.binary(max_size=100), st.sampled_from([200, 400, 401, 409, 500]))
def test_random_response_from_auth_endpoint_yields_dict_or_lldap_error(body, status):
    session = session_of(ScriptedTransport(Answer(status, "", body)))
    found = outcome_of(
        Answer(status, "", body),
        lambda _: session.post(LOGIN_START, {}, authenticated=False, write=False),
    )
    assert isinstance(found, dict | LldapError)
    assert isinstance(found, LldapError) or status == 200


def test_schema_keeps_name_of_unknown_type_but_rejects_text_that_is_no_name():
    def read(kind):
        listed = {"attributes": [{**ATTRIBUTE, "attributeType": kind}]}
        data = {"schema": {"userSchema": listed, "groupSchema": listed}}
        return outcome_of(Answer(200, "", orjson.dumps({"data": data})), Client.schema)

    assert read("BOOLEAN").user["mail"].attribute_type == UnknownType("BOOLEAN")
    assert read("STRING").user["mail"].attribute_type is AttributeType.STRING
    assert all(isinstance(read(kind), BadAnswer) for kind in ("", "two\nlines", None))


def test_user_lookup_raises_when_attribute_value_is_string_instead_of_list():
    def look_up(value):
        user = {**USER, "groups": GROUPS, "attributes": [{"name": "mail", "value": value}]}
        answer = Answer(200, "", orjson.dumps({"data": {"user": user}}))
        return outcome_of(answer, lambda client: client.user("bob"))

    assert not isinstance(look_up(["ab"]), Exception)
    assert isinstance(look_up("ab"), BadAnswer)
