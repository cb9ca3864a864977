"""The GraphQL queries and mutations that the client sends to lldap.

They are built with sgqlc, which checks them against lldap's schema. Except for `directory`, each
document selects one top-level field, and its variables are named after that field's arguments.
"""

import functools
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Any

import orjson
from sgqlc.operation import Operation, Selector
from sgqlc.types import Arg, Variable

from lldap import schema
from lldap.responses import read, read_in_bulk

MAX_BYTES = 64 * 2**20
"""The default size limit of a response.

It leaves room for one user who has photos of up to 12 MB in several attributes.
"""

DIRECTORY_MAX_BYTES = 256 * 2**20
"""The response size limit for a bulk read that cannot be split (one account, or all groups)."""

DIRECTORY_SECONDS = 300.0
"""The minimum timeout for each request of a bulk read.

It is long because lldap's time for a list grows with the square of the attribute values in it.
"""


@dataclass(frozen=True, slots=True)
class Document:
    """A GraphQL query or mutation, with the parser and the limits for its response.

    `name` is the top-level field that the document selects, or "directory" for a bulk read.
    `min_seconds` extends the session's timeout if that is shorter.
    """

    name: str
    text: str
    is_write: bool = False
    read: Callable[[bytes], object] = read
    max_bytes: int = MAX_BYTES
    min_seconds: float = 0.0

    def body(self, variables: Mapping[str, Any]) -> bytes:
        """Return the JSON body of an HTTP request that runs this document with `variables`."""
        return orjson.dumps({"query": self.text, "variables": variables})


_USER = ("id", "email", "display_name", "first_name", "last_name", "uuid", "creation_date")
_GROUP = ("id", "display_name", "uuid", "creation_date")
_ATTRIBUTE_SCHEMA = (
    "name",
    "attribute_type",
    "is_list",
    "is_visible",
    "is_editable",
    "is_hardcoded",
    "is_readonly",
)


def directory(lists: Iterable[str], *, users_alone: bool = False) -> Document:
    """Build a query with one list of users for each name in `lists`.

    Each name is both the alias of its list and the variable that holds the list's filter. Unless
    `users_alone` is true, the query also selects all groups and the schema.
    """
    return _directory(tuple(lists), users_alone=users_alone)


# Cache the built queries, because successive reads of lldap need the same few queries.
@functools.lru_cache(maxsize=8)
def _directory(lists: tuple[str, ...], *, users_alone: bool) -> Document:
    variables = {name: Arg(schema.RequestFilter) for name in lists}
    operation = Operation(schema.Query, variables=variables)
    for name in variables:
        users = operation.users(filters=Variable(name), __alias__=name)
        _user(users)
        users.groups().id()
    if not users_alone:
        _group(operation.groups())
        _schema(operation.schema())
    return Document(
        "directory",
        _text(operation),
        read=read_in_bulk,
        max_bytes=DIRECTORY_MAX_BYTES,
        min_seconds=DIRECTORY_SECONDS,
    )


def _document(root: type, field: str, select: "_Select") -> Document:
    described = getattr(root, field)
    operation = Operation(
        root, variables={name: Arg(arg.type) for name, arg in described.args.items()}
    )
    select(operation[field](**{name: Variable(name) for name in described.args}))
    # A response of `{ok: true}` contains no user or group, so the plain JSON parser is enough.
    reader = orjson.loads if select is _ok else read
    return Document(described.graphql_name, _text(operation), root is schema.Mutation, reader)


def _text(operation: Operation) -> str:
    return " ".join(str(operation).split())


_Select = Callable[[Selector], None]


def _user(user: Selector) -> None:
    user.__fields__(*_USER)
    user.attributes().__fields__("name", "value")


def _user_with_groups(user: Selector) -> None:
    _user(user)
    user.groups().__fields__("id", "display_name")


def _user_without_attributes(user: Selector) -> None:
    user.__fields__(*_USER)
    user.groups().id()


def _group_uuids(user: Selector) -> None:
    user.groups().__fields__("display_name", "uuid")


def _id(selector: Selector) -> None:
    selector.id()


def _id_and_name(group: Selector) -> None:
    group.__fields__("id", "display_name")


def _group(group: Selector) -> None:
    group.__fields__(*_GROUP)
    group.attributes().__fields__("name", "value")


def _group_with_members(group: Selector) -> None:
    _group(group)
    group.users().id()


def _schema(selector: Selector) -> None:
    selector.user_schema().attributes().__fields__(*_ATTRIBUTE_SCHEMA)
    selector.group_schema().attributes().__fields__(*_ATTRIBUTE_SCHEMA)


def _object_classes(selector: Selector) -> None:
    selector.user_schema().ldap_object_classes().object_class()
    selector.group_schema().ldap_object_classes().object_class()


def _extra_object_classes(selector: Selector) -> None:
    selector.user_schema().extra_ldap_object_classes()
    selector.group_schema().extra_ldap_object_classes()


def _ok(success: Selector) -> None:
    success.ok()


API_VERSION = _document(schema.Query, "api_version", lambda _: None)
USER = _document(schema.Query, "user", _user_with_groups)
USER_IDS = _document(schema.Query, "users", _id)
USERS_WITHOUT_ATTRIBUTES = replace(
    _document(schema.Query, "users", _user_without_attributes), min_seconds=DIRECTORY_SECONDS
)
GROUP_UUIDS_OF_USER = _document(schema.Query, "user", _group_uuids)
GROUP_NAMES = _document(schema.Query, "groups", _id_and_name)
GROUP = _document(schema.Query, "group", _group_with_members)
GROUP_WITHOUT_MEMBERS = _document(schema.Query, "group", _group)
SCHEMA = _document(schema.Query, "schema", _schema)
OBJECT_CLASSES = _document(schema.Query, "schema", _object_classes)
EXTRA_OBJECT_CLASSES = _document(schema.Query, "schema", _extra_object_classes)

CREATE_USER = _document(schema.Mutation, "create_user", _user)
UPDATE_USER = _document(schema.Mutation, "update_user", _ok)
DELETE_USER = _document(schema.Mutation, "delete_user", _ok)

CREATE_GROUP_WITH_DETAILS = _document(schema.Mutation, "create_group_with_details", _group)
UPDATE_GROUP = _document(schema.Mutation, "update_group", _ok)
DELETE_GROUP = _document(schema.Mutation, "delete_group", _ok)

ADD_USER_TO_GROUP = _document(schema.Mutation, "add_user_to_group", _ok)
REMOVE_USER_FROM_GROUP = _document(schema.Mutation, "remove_user_from_group", _ok)

ADD_USER_ATTRIBUTE = _document(schema.Mutation, "add_user_attribute", _ok)
ADD_GROUP_ATTRIBUTE = _document(schema.Mutation, "add_group_attribute", _ok)
DELETE_USER_ATTRIBUTE = _document(schema.Mutation, "delete_user_attribute", _ok)
DELETE_GROUP_ATTRIBUTE = _document(schema.Mutation, "delete_group_attribute", _ok)

ADD_USER_OBJECT_CLASS = _document(schema.Mutation, "add_user_object_class", _ok)
ADD_GROUP_OBJECT_CLASS = _document(schema.Mutation, "add_group_object_class", _ok)
