"""The GraphQL API of the simulated lldap.

The schema comes from `introspection.json`, which was recorded from a real lldap. The graphql-core
library executes the requests.
"""

import functools
import json
import urllib.parse
from collections.abc import Callable, Mapping
from importlib import resources
from typing import Any

from graphql import (
    DocumentNode,
    ExecutionContext,
    FieldNode,
    GraphQLError,
    GraphQLObjectType,
    GraphQLResolveInfo,
    GraphQLSchema,
    build_client_schema,
    execute_sync,
    get_named_type,
    parse,
    validate,
)
from graphql.pyutils import Path

from sandbox.lldap.errors import DomainError, Kind, RefusedError
from sandbox.lldap.exchange import Body
from sandbox.lldap.fields import FIELDS, Field
from sandbox.lldap.mutations import MUTATIONS
from sandbox.lldap.sessions import Request
from sandbox.lldap.store import State
from sandbox.lldap.tables import Key, Row, Table
from sandbox.lldap.values import lower_ascii

Arguments = Mapping[str, Any]
Answer = tuple[int, dict[str, Any]]
Projection = Callable[[Any], Any]
_KEPT_DOCUMENTS = 256


def _user(request: Request, arguments: Arguments) -> Row:
    try:
        user_id = lower_ascii(urllib.parse.unquote(arguments["userId"], errors="strict"))
    except UnicodeDecodeError:
        raise RefusedError("Invalid user parameter") from None
    caller = request.caller
    request.require(caller.reads_all or caller.user_id == user_id, "access to user data")
    if user_id not in request.state.users.rows:
        raise DomainError(Kind.NOT_FOUND, user_id)
    return request.state.users.rows[user_id]


def _users(request: Request, arguments: Arguments) -> list[Row]:
    request.require(request.caller.reads_all, "access to user list")
    users = request.state.users.sorted_rows()
    if arguments.get("filters") is None:
        return users
    wanted = _selected(arguments["filters"], request.state.users)
    return [user for user in users if user.columns["user_id"] in wanted]


def _selected(wanted: Arguments, users: Table) -> set[Key]:  # noqa: PLR0911 - one per filter
    """Return the user IDs that match the GraphQL `RequestFilter` in `wanted`.

    Only the filters that the operator sends are supported. A filter can list thousands of users, so
    IDs and email addresses are looked up directly instead of being compared with every row.
    """
    match wanted:
        case {"any": list(filters)}:
            return set[Key]().union(*(_selected(each, users) for each in filters))
        case {"all": [first, *others]}:
            return _selected(first, users).intersection(*(_selected(f, users) for f in others))
        case {"eq": {"field": "password_modified_date" as column, "value": str(date)}}:
            # On SQLite, lldap compares the filter value with the stored date as text. The stored
            # text has a space instead of the "T", and no time zone.
            dates = {key: str(row.columns.get(column)) for key, row in users.rows.items()}
            return {key for key, each in dates.items() if each.replace("T", " ") == f"{date}+00:00"}
        case {"eq": {"field": "display_name" as column, "value": str(name)}}:
            return {key for key, row in users.rows.items() if row.columns.get(column) == name}
        case {"not": dict(negated)}:
            return users.rows.keys() - _selected(negated, users)
        case {"memberOfId": int(group_id)}:
            return {key for key, row in users.rows.items() if group_id in row.links}
        case {"eq": {"field": "id", "value": str(user_id)}}:
            return {lower_ascii(user_id)}
        case {"eq": {"field": "email", "value": str(email)}}:
            return {users.keys.get(email.lower(), "")}
    raise RefusedError("the sandbox does not know this filter")


def _groups(request: Request, _: Arguments) -> list[Row]:
    request.require(request.caller.reads_all, "access to group list")
    groups = request.state.groups.sorted_rows()
    return sorted(groups, key=lambda group: group.columns["display_name"].lower())


def _group(request: Request, arguments: Arguments) -> Row:
    request.require(request.caller.reads_all, "access to group data")
    group_id = arguments["groupId"]
    if group_id not in request.state.groups.rows:
        raise DomainError(Kind.NOT_FOUND, group_id)
    return request.state.groups.rows[group_id]


def _schema(request: Request, _: Arguments) -> State:
    return request.state


_QUERIES: dict[str, Callable[[Request, Arguments], Any]] = {
    "apiVersion": lambda *_: "1.0",
    "user": _user,
    "users": _users,
    "groups": _groups,
    "group": _group,
    "schema": _schema,
}


def answer(request: Request, body: Body) -> Answer:
    """Execute a GraphQL request, and return the HTTP status and the JSON value of the response.

    The caller must hold the lock of the `Lldap` server. Execution stops at the first field that
    fails, so later mutations in the same request are not run. Raises BodyError if the body has no
    query.
    """
    query = body.text_of("query")
    variables = body.fields.get("variables")
    try:
        result = execute_sync(
            _executable_schema(),
            _valid(query),
            context_value=request,
            variable_values=variables if isinstance(variables, dict) else None,
            operation_name=body.fields.get("operationName"),
            execution_context_class=_Execution,
        )
    except _InvalidError as invalid:
        return 400, {"errors": [error.formatted for error in invalid.errors]}
    if not result.errors:
        return 200, {"data": result.data}
    return _failed(result.errors)


class _InvalidError(Exception):
    """The GraphQL query has a syntax error or does not match the schema."""

    def __init__(self, errors: list[GraphQLError]) -> None:
        super().__init__()
        self.errors = errors


@functools.lru_cache(_KEPT_DOCUMENTS)
def _valid(query: str) -> DocumentNode:
    try:
        document = parse(query)
    except GraphQLError as error:
        raise _InvalidError([error]) from None
    if errors := validate(_executable_schema(), document):
        raise _InvalidError(errors)
    return document


def _failed(errors: list[GraphQLError]) -> Answer:
    """Return the error response for a request that could not start or in which a field failed."""
    error = errors[0]
    if error.path is None:
        return 400, {"errors": [each.formatted for each in errors]}
    if not isinstance(error.original_error, RefusedError):
        raise error.original_error or error
    # A real lldap omits list indexes from the `path` of a GraphQL error.
    path = [name for name in error.path if isinstance(name, str)]
    return 200, {"data": None, "errors": [{**error.formatted, "path": path}]}


@functools.cache
def _executable_schema() -> GraphQLSchema:
    """Build the GraphQL schema and attach its resolvers.

    All simulated servers share the cached result, so callers must not modify it.
    """
    text = resources.files(__package__).joinpath("introspection.json").read_bytes()
    schema = build_client_schema(json.loads(text)["data"])
    for root, functions in (("Query", _QUERIES), ("Mutation", MUTATIONS)):
        for name, function in functions.items():
            _object_type(schema, root).fields[name].resolve = _root_resolver(function)
    for shown, fields in FIELDS.items():
        for name, field in fields.items():
            _object_type(schema, shown).fields[name].resolve = _resolver(field)
    return schema


def _object_type(schema: GraphQLSchema, name: str) -> GraphQLObjectType:
    found = schema.type_map[name]
    assert isinstance(found, GraphQLObjectType)
    return found


def _root_resolver(function: Callable[[Request, Arguments], Any]) -> Callable[..., Any]:
    return lambda _, info, **arguments: function(info.context, arguments)


def _resolver(field: Callable[[Any, Request], Any]) -> Callable[..., Any]:
    return lambda source, info: field(source, info.context)


class _Execution(ExecutionContext):
    """A GraphQL executor with a fast path for serializing users, groups and schemas.

    graphql-core takes about 10 µs per field, which adds up to seconds for a list of 10,000 users.
    This class instead compiles the selected fields into a plain function (a `Projection`). That
    function has no error handling, so it is used only for callers with read access to everything,
    for whom no field can fail.
    """

    def __init__(self, *arguments: Any) -> None:  # noqa: ANN401 - graphql-core's signature
        super().__init__(*arguments)
        self._projection = functools.cache(self._compiled)

    def complete_object_value(
        self,
        return_type: GraphQLObjectType,
        field_nodes: list[FieldNode],
        info: GraphQLResolveInfo,
        path: Path,
        result: Any,  # noqa: ANN401 - graphql-core's signature
    ) -> Any:  # noqa: ANN401 - graphql-core's signature
        """Serialize one object, using the fast path if the caller may read all users and groups."""
        if return_type.name in FIELDS and self.context_value.caller.reads_all:
            return self._projection(return_type, tuple(field_nodes))(result)
        return super().complete_object_value(return_type, field_nodes, info, path, result)

    def _compiled(self, shown: GraphQLObjectType, nodes: tuple[FieldNode, ...]) -> Projection:
        request: Request = self.context_value
        parts: list[tuple[str, Field, Projection | None]] = []
        for key, children in self.collect_subfields(shown, list(nodes)).items():
            name = children[0].name.value
            if name == "__typename":
                parts.append((key, lambda _source, _request: shown.name, None))
                continue
            named = get_named_type(shown.fields[name].type)
            inner = (
                self._projection(named, tuple(children))
                if isinstance(named, GraphQLObjectType)
                else None
            )
            parts.append((key, FIELDS[shown.name][name], inner))

        def project(source: Any) -> Any:  # noqa: ANN401 - an object or a list of objects
            if isinstance(source, list):
                return [project(each) for each in source]
            return {
                key: inner(show(source, request)) if inner else show(source, request)
                for key, show, inner in parts
            }

        return project
