"""The one place where answers of lldap become errors.

`TABLE` is read from above; the first row whose text fits decides. The texts are lldap's own and
those of its three databases (SQLite, PostgreSQL, MariaDB/MySQL). A pattern starts at the beginning
of the text, because further on a text can hold what people wrote. Where no text is known the HTTP
status decides: try again, and conclude nothing.
"""

import re
from collections.abc import Callable, Container, Iterable
from dataclasses import dataclass

import orjson

from lldap import errors, names
from lldap.intermediary import describe_interception, is_intercepted
from lldap.transport import Answer

LOGIN = "/auth/simple/login"
LOGOUT = "/auth/logout"
REGISTER_START = "/auth/opaque/register/start"

MAX_TEXT = 400  # characters of an answer that are looked at


@dataclass(frozen=True, slots=True)
class Asked:
    """Says what a call asked for: its GraphQL field or path, and the things that it named."""

    operation: str
    user: str | None = None
    group: int | None = None
    attribute: str | None = None


_Make = Callable[[Asked, re.Match[str]], errors.LldapError | None]


@dataclass(frozen=True, slots=True)
class Row:
    """Holds one row: `make` gives the error, or None if the text speaks of something else."""

    statuses: Container[int]
    pattern: re.Pattern[str]
    make: _Make
    operations: frozenset[str] | None = None

    def error(self, asked: Asked, status: int, text: str) -> errors.LldapError | None:
        """Return the error, if this row fits."""
        if status not in self.statuses:
            return None
        if self.operations is not None and asked.operation not in self.operations:
            return None
        found = self.pattern.match(text)
        return self.make(asked, found) if found else None


def graphql_error(asked: Asked, status: int, messages: Iterable[str]) -> errors.LldapError:
    """Return the least final of the errors that the messages of one GraphQL answer stand for."""
    return min((_first(asked, status, message) for message in messages), key=_finality)


def http_error(asked: Asked, answer: Answer) -> errors.LldapError:
    """Return the error for an answer that is no GraphQL.

    Nothing of its body is kept: see `Conflict`.
    """
    if is_intercepted(answer):
        return interception_error(answer)
    if answer.status == 409:
        return errors.Conflict(f"{asked.operation}: HTTP 409", _error_code(answer.body))
    error = _first(asked, answer.status, answer.body[:MAX_TEXT].decode(errors="replace"))
    error.server_text = ""
    return error


def interception_error(answer: Answer) -> errors.LldapError:
    """Return the error for a response that something in front of lldap has written."""
    kind = _INTERCEPTED.get(answer.status, errors.BadAnswer)
    error = kind(describe_interception(answer.status))
    error.intercepted = True
    return error


def is_password_refused(answer: Answer) -> bool:
    """Tell whether lldap itself, and not a proxy before it, has refused a login."""
    return answer.status == 401 and bool(re.match(_AUTHENTICATION, answer.body))


def logout_error(asked: Asked, answer: Answer) -> errors.LldapError:
    """Classify a call in another user's name, which says nothing of the operator's login."""
    if answer.status == 429 or answer.status >= 500:
        return http_error(asked, answer)
    error = errors.Unclassified(
        f"the logout of {asked.user} was not confirmed (HTTP {answer.status}): "
        f"a proxy before lldap must pass on {LOGIN} and {LOGOUT}, with cookies and without caching"
    )
    error.intercepted = is_intercepted(answer)
    return error


def _first(asked: Asked, status: int, text: str) -> errors.LldapError:
    for row in TABLE:
        error = row.error(asked, status, text)
        if error is not None:
            return error
    raise AssertionError("the last row of the table takes everything")


def _finality(error: errors.LldapError) -> int:
    """Rank an error. A schema error proves that nothing was done; a final no is believed last."""
    if isinstance(error, errors.Unsupported):
        return 0
    return 2 if isinstance(error, errors.Rejected) else 1


def _error_code(body: bytes) -> str | None:
    try:
        document = orjson.loads(body)
    except orjson.JSONDecodeError:
        return None
    code = document.get("error_code") if isinstance(document, dict) else None
    return code[:MAX_TEXT] if isinstance(code, str) else None


def _error(kind: type[errors.LldapError], message: str) -> _Make:
    def make(asked: Asked, found: re.Match[str]) -> errors.LldapError:
        return kind(f"{asked.operation}: {message}", server_text=found.string)

    return make


_KEYS: dict[str, Callable[[str], str]] = {
    "user": names.user_key,
    "group": str,
    "attribute": names.attribute_key,
}


def _absent(asked: Asked, found: re.Match[str]) -> errors.LldapError | None:
    """Return NotFound if the text names only what the call asked for."""
    for thing, named in found.groupdict().items():
        wanted = getattr(asked, thing)
        if wanted is None or _KEYS[thing](named) != _KEYS[thing](str(wanted)):
            return None
    what = " in ".join(f"{thing} {getattr(asked, thing)}" for thing in found.groupdict())
    return errors.NotFound(f"there is no {what}", server_text=found.string)


def _not_updated(asked: Asked, found: re.Match[str]) -> errors.LldapError | None:
    if not asked.operation.startswith("update"):
        return None
    what = f"{asked.operation}: what should be updated is not there"
    return errors.NotFound(what, server_text=found.string)


def _unknown_attribute(_: Asked, found: re.Match[str]) -> errors.LldapError:
    return errors.UnknownAttribute(found["name"], server_text=found.string)


def _invalid_value(_: Asked, found: re.Match[str]) -> errors.LldapError:
    reason = "lldap does not take its value"
    return errors.InvalidValue(found["name"], reason, server_text=found.string)


_SPEAKING = (200, 400, 500)
"""Statuses with a text of lldap: GraphQL's are 200, those of /auth the others."""

_AUTHENTICATION = b"`?Authentication (?:protocol )?error"

_Q = "[`'\"]?"  # some quote or none
_ABSENT = f"`?Entity not found: {_Q}"
_DATABASE = "`?Database (?:transaction )?error: `(?:(?:Execution|Query) Error: )?"
_FROM_DATABASE = _DATABASE + "error returned from database: "

# SQLite gives its result codes, MySQL and MariaDB their error numbers, PostgreSQL words.
_LOCK = (
    r"(?:\(code: (?:5|6|261|517)\)|1020 |1205 |1213 |deadlock detected|could not serialize access"
    "|canceling statement due to lock)"
)
_UNIQUE = r"(?:\(code: \d+\) UNIQUE constraint failed|1062 |duplicate key value violates unique)"
_FOREIGN_KEY = (
    r"(?:\(code: \d+\) FOREIGN KEY constraint failed|1452 "
    r"|insert or update on table \S+ violates foreign key)"
)
_UNFIT = "(?:1406 |1366 |value too long for type|invalid byte sequence)"

_OTHER_SCHEMA = (
    "Unknown (?:field|argument|type|directive) "
    r'|Variable "\S+" got invalid value\. (?:In field "\S+": )+Unknown field'
    r'|Variable "\S+" of type "\S+" used in position expecting type '
    r'|Field "\S+" argument "\S+" of type "\S+" is required'
)
_OWN_GUARD = (
    "Cannot (?:delete current user|delete admin group|change lldap_admin group name"
    "|remove admin rights for current user)$"
)

TEXTS: tuple[tuple[str, _Make], ...] = (
    # The operator's own account.
    (
        r"Unauthorized |Permission denied: Attribute \S* is not editable by regular users",
        _error(errors.Forbidden, "the operator's account may not do this"),
    ),
    # What was asked for is not there.
    (_ABSENT + f"(?:No such user: {_Q})?(?P<user>.*?){_Q}{_Q}$", _absent),
    (_ABSENT + f"(?:No such group: {_Q})?(?P<group>[0-9]+){_Q}{_Q}$", _absent),
    (
        _ABSENT + f"No such membership: {_Q}(?P<user>.*?){_Q} -> (?P<group>[0-9]+){_Q}$",
        _absent,
    ),
    ("Database error: `None of the records are updated`", _not_updated),
    (r"Attribute (?P<attribute>\S*) is not defined in the schema", _absent),
    # Attributes and their values.
    (r"Attribute (?P<name>\S*) is not defined in the schema", _unknown_attribute),
    (
        r"Internal error: `\w+ attribute name (?P<name>\S*) doesn't exist in the schema",
        _unknown_attribute,
    ),
    (r"While deserializing attribute (?P<name>\S*)$", _invalid_value),
    (
        "Cannot create attribute with invalid name",
        _error(errors.Rejected, "a name may have letters, digits and dashes only"),
    ),
    (
        "Email is required when creating a new user",
        _error(errors.Rejected, "a user needs an e-mail"),
    ),
    # lldap's own guards.
    (
        _OWN_GUARD,
        _error(errors.Refused, "lldap guards the operator's own account and the admin group"),
    ),
    (
        r"Permission denied: Attribute \S* (?:is read-only|cannot be deleted)",
        _error(errors.Refused, "lldap guards its built-in attributes"),
    ),
    # The databases.
    (
        _FROM_DATABASE + _LOCK,
        _error(errors.Transient, "the database gave up waiting for a lock"),
    ),
    (
        _DATABASE + "Failed to acquire connection",
        _error(errors.Unavailable, "lldap has no connection to its database"),
    ),
    (
        _DATABASE + "error communicating with database",
        _error(errors.OutcomeUnknown, "lldap lost the connection to its database"),
    ),
    (
        _FROM_DATABASE + _UNIQUE,
        _error(errors.UniqueViolation, "something like it is there already"),
    ),
    (
        _FROM_DATABASE + _FOREIGN_KEY,
        _error(errors.ForeignKeyViolation, "the user or the group is not there"),
    ),
    (
        _FROM_DATABASE + _UNFIT,
        _error(errors.Rejected, "the database cannot store the value"),
    ),
    # A server whose schema is another than the one that the documents were made for.
    (
        _OTHER_SCHEMA,
        _error(errors.Unsupported, "this lldap lacks what is needed; use 0.6.0 or newer"),
    ),
    (
        r'Variable "\S+" (?:got invalid value|of required type)',
        _error(errors.Rejected, "lldap does not take an argument"),
    ),
    (
        "Bad request: |Json deserialize error: ",
        _error(errors.Rejected, "lldap does not take the request"),
    ),
)

_INTERCEPTED: dict[int, type[errors.LldapError]] = {413: errors.Rejected, 429: errors.Unavailable}
"""The statuses of a proxy that prove that lldap has not carried the request out."""

_STATUSES: tuple[tuple[Container[int], type[errors.LldapError], str], ...] = (
    ((200, 400), errors.Unclassified, "an error that is not known"),
    ((401,), errors.Forbidden, "the operator's account may not do this"),
    ((404, 405), errors.BadAnswer, "lldap is not at this URL (HTTP 404)"),
    (range(500, 600), errors.BadAnswer, "a server error (HTTP 5xx)"),
    (range(1000), errors.BadAnswer, "no answer of lldap"),
)

_ANY_TEXT = re.compile("")
_WRONG_PASSWORD = _error(errors.LoginRefused, "user name or password is wrong")

TABLE = (
    *(Row(_SPEAKING, re.compile(pattern, re.DOTALL), make) for pattern, make in TEXTS),
    Row((401,), _ANY_TEXT, _WRONG_PASSWORD, frozenset({LOGIN})),
    *(Row(statuses, _ANY_TEXT, _error(kind, message)) for statuses, kind, message in _STATUSES),
)
