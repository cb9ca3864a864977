"""Converts lldap's error responses into the exceptions of `lldap.errors`.

lldap reports most errors only as text. The first row of `TABLE` that fits the request, the HTTP
status and the text determines the exception. HTTP 409 and the responses of a proxy are handled
without the table. The texts come from lldap and from its databases (SQLite, PostgreSQL and
MariaDB/MySQL). Patterns are anchored at the start, because the rest of a text can contain user
input.

If no text matches, the HTTP status determines the exception. An unknown text never becomes
NotFound, so callers do not conclude from it that an entry is missing.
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
REGISTER_FINISH = "/auth/opaque/register/finish"

# At most this much of a non-GraphQL error response is matched or kept as an error code.
MAX_TEXT = 400


@dataclass(frozen=True, slots=True)
class Asked:
    """Describes a request to lldap, so that its errors can be classified.

    `operation` is the GraphQL field, the URL path, or "directory" for a bulk read. The other fields
    name the user, group or attribute that the request is about, if any. If lldap reports that an
    entry does not exist, the entry's name or id is compared with these fields.
    """

    operation: str
    user: str | None = None
    group: int | None = None
    attribute: str | None = None


_Make = Callable[[Asked, re.Match[str]], errors.LldapError | None]


@dataclass(frozen=True, slots=True)
class Row:
    """One rule in `TABLE`, which maps HTTP statuses and an error text to an exception.

    `make` builds the exception, or returns None to let later rows try. If `operations` is not None,
    the rule applies only to those operations.
    """

    statuses: Container[int]
    pattern: re.Pattern[str]
    make: _Make
    operations: frozenset[str] | None = None

    def error(self, asked: Asked, status: int, text: str) -> errors.LldapError | None:
        """Return the exception for this status and error text, or None if the row does not fit."""
        if status not in self.statuses:
            return None
        if self.operations is not None and asked.operation not in self.operations:
            return None
        found = self.pattern.match(text)
        return self.make(asked, found) if found else None


def graphql_error(asked: Asked, status: int, messages: Iterable[str]) -> errors.LldapError:
    """Return the exception for the error messages of one GraphQL response.

    If there are several messages, Unsupported has the highest priority and Rejected the lowest.
    """
    return min((_first(asked, status, message) for message in messages), key=_finality)


def http_error(asked: Asked, answer: Answer) -> errors.LldapError:
    """Return the exception for an HTTP error response that is not a GraphQL error.

    The body may contain secrets, so the exception keeps none of it apart from the error code of a
    `Conflict` or the name of an attribute.
    """
    if is_intercepted(answer):
        return interception_error(answer)
    if answer.status == 409:
        return errors.Conflict(f"{asked.operation}: HTTP 409", _error_code(answer.body))
    if answer.status == 413:
        return errors.Rejected(f"{asked.operation}: the request exceeds lldap's limit of 16 MiB")
    error = _first(asked, answer.status, answer.body[:MAX_TEXT].decode(errors="replace"))
    error.server_text = ""
    return error


def interception_error(answer: Answer) -> errors.LldapError:
    """Return the exception for a response that came from a proxy or portal instead of lldap."""
    kind = _INTERCEPTED.get(answer.status, errors.BadAnswer)
    error = kind(describe_interception(answer.status))
    error.intercepted = True
    error.is_bad_gateway = answer.status == 502
    return error


def is_password_refused(answer: Answer) -> bool:
    """Return whether lldap itself has refused a login, a refresh token or a password change.

    A refused access token and the response of a proxy have other texts.
    """
    return answer.status == 401 and bool(re.match(_AUTHENTICATION, answer.body))


def logout_error(asked: Asked, answer: Answer) -> errors.LldapError:
    """Return the exception for an unexpected response while logging out another user.

    These requests use that user's credentials, so a 401 must not be reported as a problem with the
    operator's own account.
    """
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
            has_failed = status == 500 or re.match(_DATABASE, text) is not None
            error.is_internal = has_failed and isinstance(error, errors.Unavailable)
            return error
    raise AssertionError("the last row of the table takes everything")


def _finality(error: errors.LldapError) -> int:
    """Rank one of several errors in a response. The error with the lowest rank is raised.

    Unsupported ranks first, because it shows that lldap did not run the query at all. Rejected
    ranks last, because it means that a retry cannot succeed, which another error may contradict.
    """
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
    """Return NotFound if lldap reports as missing exactly the entry that the request named.

    Return None if the error text names another user, group or attribute.
    """
    for thing, named in found.groupdict().items():
        wanted = getattr(asked, thing)
        if wanted is None or _KEYS[thing](named) != _KEYS[thing](str(wanted)):
            return None
    what = " in ".join(f"{thing} {getattr(asked, thing)}" for thing in found.groupdict())
    return errors.NotFound(f"there is no {what}", server_text=found.string)


def _not_updated(asked: Asked, found: re.Match[str]) -> errors.LldapError | None:
    if not asked.operation.startswith("update"):
        return None
    what = f"{asked.operation}: the user or group to update does not exist"
    return errors.NotFound(what, server_text=found.string)


def _unknown_attribute(_: Asked, found: re.Match[str]) -> errors.LldapError:
    return errors.UnknownAttribute(found["name"], server_text=found.string)


def _invalid_value(_: Asked, found: re.Match[str]) -> errors.LldapError:
    reason = "lldap does not take its value"
    return errors.InvalidValue(found["name"], reason, server_text=found.string)


def _outdated(asked: Asked, found: re.Match[str]) -> errors.LldapError:
    error = errors.RegistrationOutdated(f"{asked.operation}: the password change is outdated")
    error.has_expired = "expired" in found.string
    return error


_SPEAKING = (200, 400, 500)
"""The HTTP statuses for which the error text is matched against the patterns in `TEXTS`.

GraphQL errors usually come with 200. The /auth endpoints respond with 400 to an invalid request,
and with 500 to a database error. Their 401 and 404 have rows of their own in `TABLE`.
"""

_AUTHENTICATION = b"`?Authentication (?:protocol )?error"

# This matches an optional quotation mark of any kind.
_Q = "[`'\"]?"
_ABSENT = f"`?Entity not found: {_Q}"
_DATABASE = "`?Database (?:transaction )?error: `(?:(?:Execution|Query) Error: )?"
_FROM_DATABASE = _DATABASE + "error returned from database: "

# These patterns match SQLite's result codes, the error numbers of MySQL and MariaDB, and
# PostgreSQL's messages.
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
    # The operator's account lacks a privilege.
    (
        r"Unauthorized |Permission denied: Attribute \S* is not editable by regular users",
        _error(errors.Forbidden, "the operator's account may not do this"),
    ),
    # The user, group, membership or attribute in the request does not exist.
    (_ABSENT + f"(?:No such user: {_Q})?(?P<user>.*?){_Q}{_Q}$", _absent),
    (_ABSENT + f"(?:No such group: {_Q})?(?P<group>[0-9]+){_Q}{_Q}$", _absent),
    (
        _ABSENT + f"No such membership: {_Q}(?P<user>.*?){_Q} -> (?P<group>[0-9]+){_Q}$",
        _absent,
    ),
    ("Database error: `None of the records are updated`", _not_updated),
    (r"Attribute (?P<attribute>\S*) is not defined in the schema", _absent),
    # An attribute's name or value is invalid or missing.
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
    # lldap protects the logged-in account, the admin group and its built-in attributes.
    (
        _OWN_GUARD,
        _error(errors.Refused, "lldap guards the operator's own account and the admin group"),
    ),
    (
        r"Permission denied: Attribute \S* (?:is read-only|cannot be deleted)",
        _error(errors.Refused, "lldap guards its built-in attributes"),
    ),
    # lldap passes on an error from its database.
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
        _error(errors.UniqueViolation, "the name, e-mail address or membership already exists"),
    ),
    (
        _FROM_DATABASE + _FOREIGN_KEY,
        _error(errors.ForeignKeyViolation, "the user or the group is not there"),
    ),
    (
        _FROM_DATABASE + _UNFIT,
        _error(errors.Rejected, "the database cannot store the value"),
    ),
    # The server's GraphQL schema differs from the one that the queries were built for.
    (
        _OTHER_SCHEMA,
        _error(errors.Unsupported, "lldap lacks a required API feature; use 0.6.0 or newer"),
    ),
    # lldap rejects an argument, or the request as a whole.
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
"""The exceptions for those statuses of a proxy that mean the request did not reach lldap."""

_STATUSES: tuple[tuple[Container[int], type[errors.LldapError], str], ...] = (
    ((200, 400), errors.Unclassified, "lldap reported an unrecognized error"),
    ((401,), errors.Forbidden, "the operator's account may not do this"),
    ((404, 405), errors.BadAnswer, "lldap is not at this URL (HTTP 404)"),
    (range(500, 600), errors.BadAnswer, "a server error (HTTP 5xx)"),
    (range(1000), errors.BadAnswer, "the response has an unexpected HTTP status"),
)

_ANY_TEXT = re.compile("")
_RESTART = re.compile(".*restart the password change`?$")
_WRONG_PASSWORD = _error(errors.LoginRefused, "user name or password is wrong")

TABLE = (
    *(Row(_SPEAKING, re.compile(pattern, re.DOTALL), make) for pattern, make in TEXTS),
    Row((401,), _RESTART, _outdated, frozenset({REGISTER_FINISH})),
    Row((401,), _ANY_TEXT, _WRONG_PASSWORD, frozenset({LOGIN})),
    *(Row(statuses, _ANY_TEXT, _error(kind, message)) for statuses, kind, message in _STATUSES),
)
