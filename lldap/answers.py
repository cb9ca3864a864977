"""What lldap answers, made into `lldap.models`.

Objects are made while the text is parsed, each as soon as its closing brace is read. A directory
of 50,000 users so never exists as dicts: those take four times the memory and, because the
garbage collector walks through them, five times as long. GraphQL answers have the fields in the
order in which the document asks for them, so that the keys tell what an object is; an object with
other keys stays a dict, and is then no answer to whoever expects a model.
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
    User,
    short,
)
from lldap.names import attribute_key
from lldap.transport import Answer

WRONG_SHAPE = (KeyError, TypeError, ValueError, AttributeError, RecursionError)
"""What reading an answer of another shape raises."""

ListedUser = tuple[User, tuple[int, ...]]
"""A user and the ids of its groups."""

_Result = TypeVar("_Result")
_Pairs = list[tuple[str, Any]]
_Value = str | tuple[str, ...]  # the one value of an attribute, or its values
_Column = tuple[str, _Value]  # an attribute's name and value
_Known = dict[_Value, Any]  # texts by themselves


def data_of(asked: Asked, answer: Answer, read: Callable[[bytes], object]) -> dict[str, Any]:
    """Return the `data` of a GraphQL answer, or raise the error that the answer reports.

    Whatever came along with an error is no answer: lldap makes `data` null if one field fails.
    """
    if answer.status not in {200, 400}:
        raise http_error(asked, answer)
    document = json_object(asked, answer, read)
    errors = document.get("errors")
    if errors:
        raise graphql_error(asked, answer.status, _messages(asked, errors))
    data = document.get("data")
    if answer.status != 200 or not isinstance(data, dict):
        raise BadAnswer(f"{asked.operation}: an answer without data")
    return data


def json_object(
    asked: Asked, answer: Answer, read: Callable[[bytes], object] = orjson.loads
) -> dict[str, Any]:
    """Parse the body as a JSON object. Raises BadAnswer if it is none."""
    try:
        document = read(answer.body)
    except WRONG_SHAPE:
        document = None  # what was raised holds the whole body: it must not travel along
    if not isinstance(document, dict):
        if is_intercepted(answer):
            raise interception_error(answer)
        found = f"the answer (HTTP {answer.status}) is no JSON object of the right shape"
        raise BadAnswer(f"{asked.operation}: {found}")
    return document


def _messages(asked: Asked, errors: object) -> list[str]:
    if isinstance(errors, list):
        texts = [error.get("message") for error in errors if isinstance(error, dict)]
        known = [text for text in texts if isinstance(text, str)]
        if len(known) == len(errors):
            return known
    raise BadAnswer(f"{asked.operation}: errors without messages")


def read(body: bytes) -> object:
    """Parse the JSON `body` into models. Raises WRONG_SHAPE."""
    return _Reader(digests=False).read(body)


def read_in_bulk(body: bytes) -> object:
    """Parse the JSON `body` into models that have digests in place of long values."""
    return _Reader(digests=True).read(body)


def understood(operation: str, read: Callable[[Any], _Result], found: object) -> _Result:
    """Return what `read` makes of `found`. Raises BadAnswer if `found` has another shape."""
    try:
        return read(found)
    except WRONG_SHAPE:
        pass  # what was raised could quote the answer: it must not travel along
    raise BadAnswer(f"{operation}: the answer is not what was asked for")


def listed_users(data: Mapping[str, Any], lists: Iterable[str]) -> list[ListedUser]:
    """Return the users in `lists` of the answer to `documents.directory`. Raises WRONG_SHAPE."""
    found = [
        (user, tuple([_number(group_id) for (group_id,) in _tuples(groups)]))
        for name in lists
        for user, groups in _tuples(data[name])
    ]
    if not all(isinstance(user, User) for user, _ in found):
        raise TypeError
    return found


def listed_groups(data: Mapping[str, Any]) -> list[Group]:
    """Return the groups of the answer to `documents.directory`. Raises WRONG_SHAPE."""
    found = data["groups"]
    if type(found) is not list or not all(isinstance(each, Group) for each in found):
        raise TypeError
    return found


def directory(data: Mapping[str, Any], users: Sequence[ListedUser]) -> Directory:
    """Join `users` with the groups and the schema of an answer. Raises WRONG_SHAPE."""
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
    """Return all object classes of an lldap that lists only the added ones. Raises WRONG_SHAPE."""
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
        # lldap lets people add an attribute with the name of a built-in one: the built-in counts.
        if before is None or not before.is_hardcoded:
            found[attribute.name] = attribute
    return found


class _Reader:
    """Reads one answer; what is the same in many accounts is kept once."""

    def __init__(self, *, digests: bool) -> None:
        self._digests = digests
        self._shapes: dict[tuple[str, ...], tuple[str, ...]] = {}

    def read(self, body: bytes) -> object:
        return json.loads(body, object_pairs_hook=self._object)

    def _object(self, pairs: _Pairs) -> object:
        # Attributes and ids are nearly all objects of a directory: they come first.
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
        texts = [self._value(text) for text in value]
        return name, (texts[0] if len(texts) == 1 else tuple(texts))

    def _value(self, raw: object) -> str:
        text = _text(raw)
        return short(text) if self._digests else text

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
            AttributeType(attribute_type),
            *[_flag(value) for value in flags],
        )

    def _attributes(self, columns: list[_Column], known: _Known) -> CompactAttributes:
        """Build compact attributes.

        They share the texts in `known`, which the account's fields have already.
        """
        names = tuple([name for name, _ in _tuples(columns)])
        shape = self._shapes.get(names) or self._new_shape(names)
        return CompactAttributes(shape, tuple([known.get(value, value) for _, value in columns]))

    def _new_shape(self, names: tuple[str, ...]) -> tuple[str, ...]:
        shape = tuple(sys.intern(attribute_key(_text(name))) for name in names)
        self._shapes[names] = shape
        return shape


def _tuples(raw: list[Any]) -> list[Any]:
    """Check that `raw` is a list of parsed objects, which are tuples, and return it."""
    if type(raw) is not list or not _TUPLE.issuperset(map(type, raw)):
        raise TypeError
    return raw


def _text(raw: object) -> str:
    if type(raw) is not str:
        raise TypeError
    return raw


def _date(raw: object) -> str:
    """Write a date that ends in Z as lldap writes all others, so that they can be compared."""
    text = _text(raw)
    return f"{text[:-1]}+00:00" if text.endswith("Z") else text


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
