"""Parses lldap's GraphQL responses into the classes of `lldap.models`.

Each user and group is built during JSON parsing, as soon as the parser has read its closing brace.
This avoids holding a directory of 50,000 users as dicts, which would take four times the memory
and, because of garbage collection, five times as long.

A GraphQL response has its fields in the order of the query, so the sequence of keys identifies the
type of a JSON object. An object with other keys stays a dict, and code that expects a model rejects
it. A later lldap cannot cause that by adding a field, because GraphQL returns only the fields that
a query names.
"""

import json
import sys
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, TypeVar

import orjson

from lldap.classify import Asked, graphql_error, http_error, interception_error
from lldap.errors import BadAnswer
from lldap.intermediary import is_intercepted
from lldap.models import (
    AttributeSchema,
    AttributeType,
    CompactAttributes,
    Directory,
    Group,
    GroupWithMembers,
    Schema,
    Target,
    UnknownType,
    User,
    short,
)
from lldap.names import attribute_key
from lldap.transport import Answer

WRONG_SHAPE = (KeyError, TypeError, ValueError, AttributeError, RecursionError)
"""The exceptions that parsing raises if a response does not have the expected structure."""

ListedUser = tuple[User, tuple[int, ...]]
"""A user and the ids of its groups."""

_Result = TypeVar("_Result")
_Pairs = list[tuple[str, Any]]
# An attribute's single value, or a tuple of its values.
_Value = str | tuple[str, ...]
# An attribute's name and value.
_Column = tuple[str, _Value]
# Maps each string to itself, so that equal strings of one account can share one object.
_Known = dict[_Value, Any]


def data_of(asked: Asked, answer: Answer, read: Callable[[bytes], object]) -> dict[str, Any]:
    """Return the `data` of a GraphQL response, or raise the error that the response reports.

    Any data that accompanies an error is ignored. lldap sets `data` to null if one field fails.
    """
    if answer.status not in {200, 400}:
        raise http_error(asked, answer)
    document = json_object(asked, answer, read)
    errors = document.get("errors")
    if errors:
        raise graphql_error(asked, answer.status, _messages(asked, errors))
    data = document.get("data")
    if answer.status != 200 or not isinstance(data, dict):
        raise BadAnswer(f"{asked.operation}: lldap's response has no data")
    return data


def json_object(
    asked: Asked, answer: Answer, read: Callable[[bytes], object] = orjson.loads
) -> dict[str, Any]:
    """Parse the response's body as a JSON object.

    Raises BadAnswer for any other body, or the `interception_error` if a proxy has sent it.
    """
    try:
        document = read(answer.body)
    except WRONG_SHAPE:
        # Drop the exception, because it holds the whole body, which may contain a token.
        document = None
    if not isinstance(document, dict):
        if is_intercepted(answer):
            raise interception_error(answer)
        found = f"lldap's response (HTTP {answer.status}) is not the expected JSON object"
        raise BadAnswer(f"{asked.operation}: {found}")
    return document


def _messages(asked: Asked, errors: object) -> list[str]:
    if isinstance(errors, list):
        texts = [error.get("message") for error in errors if isinstance(error, dict)]
        known = [text for text in texts if isinstance(text, str)]
        if len(known) == len(errors):
            return known
    raise BadAnswer(f"{asked.operation}: lldap reported an error without a message")


def read(body: bytes) -> object:
    """Parse the JSON `body` into models. Raises WRONG_SHAPE."""
    return _Reader(digests=False).read(body)


def read_in_bulk(body: bytes) -> object:
    """Parse the JSON `body` into models that have digests in place of long attribute values."""
    return _Reader(digests=True).read(body)


def understood(operation: str, read: Callable[[Any], _Result], found: object) -> _Result:
    """Return `read(found)`, or raise BadAnswer if `found` does not have the expected structure."""
    try:
        return read(found)
    except WRONG_SHAPE:
        # Raise outside this handler, because the caught exception may quote the response.
        pass
    raise BadAnswer(f"{operation}: lldap's response does not have the expected content")


def listed_users(data: Mapping[str, Any], lists: Iterable[str]) -> list[ListedUser]:
    """Return the users from the named `lists` in a response's `data`. Raises WRONG_SHAPE."""
    found = [
        (user, tuple([_number(group_id) for (group_id,) in _tuples(groups)]))
        for name in lists
        for user, groups in _tuples(data[name])
    ]
    if not all(isinstance(user, User) for user, _ in found):
        raise TypeError
    return found


def listed_groups(data: Mapping[str, Any]) -> list[Group]:
    """Return the groups from the response to `documents.directory`. Raises WRONG_SHAPE."""
    found = data["groups"]
    if type(found) is not list or not all(isinstance(each, Group) for each in found):
        raise TypeError
    return found


def directory(data: Mapping[str, Any], users: Sequence[ListedUser]) -> Directory:
    """Build a `Directory` from `users` and the groups and schema in `data`. Raises WRONG_SHAPE."""
    members: dict[int, list[str]] = defaultdict(list)
    for user, group_ids in users:
        for group_id in group_ids:
            members[group_id].append(user.id)
    groups = [group.with_members(members[group.id]) for group in listed_groups(data)]
    return Directory([user for user, _ in users], groups, schema(data["schema"]))


def ids(raw: list[Any]) -> list[str]:
    """Return the ids of users. Raises WRONG_SHAPE."""
    return [_text(user_id) for (user_id,) in _tuples(raw)]


def group_names(raw: list[Any]) -> dict[int, str]:
    """Return the names of groups by their ids. Raises WRONG_SHAPE."""
    return dict(_tuples(raw))


def group_uuids(user: Mapping[str, Any]) -> dict[str, str]:
    """Return the uuids of a user's groups by their names. Raises WRONG_SHAPE."""
    return {_text(each["displayName"]): _text(each["uuid"]) for each in user["groups"]}


def schema(raw: Mapping[str, Any]) -> Schema:
    """Return the attributes that users and groups may have. Raises WRONG_SHAPE."""
    return Schema(
        _by_name(raw["userSchema"]["attributes"]), _by_name(raw["groupSchema"]["attributes"])
    )


def object_classes(raw: Mapping[str, Any]) -> dict[Target, list[str]]:
    """Return the LDAP object classes of all users and of all groups. Raises WRONG_SHAPE."""
    return {
        target: [_text(each["objectClass"]) for each in raw[name]["ldapObjectClasses"]]
        for target, name in ((Target.USER, "userSchema"), (Target.GROUP, "groupSchema"))
    }


def object_classes_before_0_6_2(raw: Mapping[str, Any]) -> dict[Target, list[str]]:
    """Return the LDAP object classes of users and groups for an lldap older than 0.6.2.

    These versions list only the added classes, so the built-in classes are filled in here. Raises
    WRONG_SHAPE.
    """
    user, group = (raw[name]["extraLdapObjectClasses"] for name in ("userSchema", "groupSchema"))
    if type(user) is not list or type(group) is not list:
        raise TypeError
    return {
        Target.USER: ["inetOrgPerson", "posixAccount", "mailAccount", "person", *map(_text, user)],
        Target.GROUP: ["groupOfUniqueNames", *map(_text, group)],
    }


def _by_name(attributes: list[AttributeSchema]) -> dict[str, AttributeSchema]:
    found: dict[str, AttributeSchema] = {}
    for attribute in attributes:
        before = found.get(attribute.name)
        # lldap allows a custom attribute with the name of a built-in one. Keep the built-in one.
        if before is None or not before.is_hardcoded:
            found[attribute.name] = attribute
    return found


class _Reader:
    """Parses one JSON response into models, and shares repeated strings to save memory."""

    def __init__(self, *, digests: bool) -> None:
        self._digests = digests
        self._shapes: dict[tuple[str, ...], tuple[str, ...]] = {}

    def read(self, body: bytes) -> object:
        return json.loads(body, object_pairs_hook=self._object)

    def _object(self, pairs: _Pairs) -> object:
        # Check for attributes and ids first, because most JSON objects in a response are one of
        # these.
        if len(pairs) == 2:
            (first, name), (second, value) = pairs
            if first == "name" and second == "value":
                return self._attribute(name, value)
        elif len(pairs) == 1 and pairs[0][0] == "id":
            return (pairs[0][1],)
        make = _MAKERS.get(tuple([key for key, _ in pairs]))
        return dict(pairs) if make is None else make(self, [value for _, value in pairs])

    def _attribute(self, name: str, value: object) -> _Column:
        if type(value) is not list:
            raise TypeError
        texts = [self._value(name, text) for text in value]
        return name, (texts[0] if len(texts) == 1 else tuple(texts))

    def _value(self, name: object, raw: object) -> str:
        text = _text(raw)
        return short(text, _text(name)) if self._digests else text

    def id_and_name(self, values: list[object]) -> tuple[int, str]:
        return _number(values[0]), _text(values[1])

    def user(self, values: list[Any]) -> User:
        known: _Known = {}
        texts = [*map(_text, values[:6]), _date(values[6])]
        user_id, email, display_name, first_name, last_name, uuid, creation_date = [
            known.setdefault(text, text) for text in texts
        ]
        return User(
            user_id,
            email,
            display_name,
            first_name,
            last_name,
            uuid,
            creation_date,
            self._attributes(values[7], known),
        )

    def user_with_groups(self, values: list[Any]) -> tuple[User, list[Any]]:
        return self.user(values), values[8]

    def user_without_attributes(self, values: list[Any]) -> tuple[User, list[Any]]:
        return self.user([*values[:7], []]), values[7]

    def group(self, values: list[Any]) -> Group:
        display_name, uuid = map(_text, values[1:3])
        attributes = self._attributes(values[4], {})
        return Group(_number(values[0]), display_name, uuid, _date(values[3]), attributes)

    def group_with_members(self, values: list[Any]) -> GroupWithMembers:
        return self.group(values).with_members(ids(values[5]))

    def attribute_schema(self, values: list[Any]) -> AttributeSchema:
        name, attribute_type, *flags = values
        return AttributeSchema(
            sys.intern(attribute_key(_text(name))),
            _attribute_type(attribute_type),
            *[_flag(value) for value in flags],
        )

    def _attributes(self, columns: list[_Column], known: _Known) -> CompactAttributes:
        """Build the attributes of one user or group.

        To save memory, a value that equals a string in `known`, such as the account's e-mail
        address, reuses that string.
        """
        names = tuple([name for name, _ in _tuples(columns)])
        shape = self._shapes.get(names) or self._new_shape(names)
        return CompactAttributes(shape, tuple([known.get(value, value) for _, value in columns]))

    def _new_shape(self, names: tuple[str, ...]) -> tuple[str, ...]:
        shape = tuple(sys.intern(attribute_key(_text(name))) for name in names)
        self._shapes[names] = shape
        return shape


def _tuples(raw: list[Any]) -> list[Any]:
    """Check that `raw` is a list of JSON objects that were parsed into tuples, and return it."""
    if type(raw) is not list or not _TUPLE.issuperset(map(type, raw)):
        raise TypeError
    return raw


def _text(raw: object) -> str:
    if type(raw) is not str:
        raise TypeError
    return raw


def _date(raw: object) -> str:
    """Replace a date's trailing Z with +00:00, so that it compares equal to dates in attributes."""
    text = _text(raw)
    return f"{text[:-1]}+00:00" if text.endswith("Z") else text


def _attribute_type(raw: object) -> AttributeType | UnknownType:
    """Parse an attribute's type. One that a later lldap has added must not fail the whole read."""
    name = _text(raw)
    if not name.isidentifier():
        raise ValueError
    return AttributeType.__members__.get(name) or UnknownType(name)


def _number(raw: object) -> int:
    if type(raw) is not int:
        raise TypeError
    return raw


def _flag(raw: object) -> bool:
    if type(raw) is not bool:
        raise TypeError
    return raw


_TUPLE = frozenset({tuple})
_USER = (
    "id",
    "email",
    "displayName",
    "firstName",
    "lastName",
    "uuid",
    "creationDate",
    "attributes",
)
_GROUP = ("id", "displayName", "uuid", "creationDate", "attributes")
_ATTRIBUTE_SCHEMA = (
    "name",
    "attributeType",
    "isList",
    "isVisible",
    "isEditable",
    "isHardcoded",
    "isReadonly",
)
_MAKERS: dict[tuple[str, ...], Callable[[_Reader, list[Any]], object]] = {
    ("id", "displayName"): _Reader.id_and_name,
    _USER: _Reader.user,
    (*_USER, "groups"): _Reader.user_with_groups,
    (*_USER[:-1], "groups"): _Reader.user_without_attributes,
    _GROUP: _Reader.group,
    (*_GROUP, "users"): _Reader.group_with_members,
    _ATTRIBUTE_SCHEMA: _Reader.attribute_schema,
}
