"""The exceptions of the lldap client, grouped by what a caller can conclude from them.

    LldapError
    ├── Unavailable             there was no usable response, so retry later
    │   ├── ConnectionFailed    the request was not sent
    │   └── OutcomeUnknown      the request was sent, so a write may have been carried out
    │       ├── BadAnswer       the response was not understood
    │       └── AnswerTooLarge  the response exceeded the call's size limit
    ├── Transient               the database rolled back after a lock conflict, so retry
    ├── RegistrationOutdated    the password was not stored, so start the password change again
    ├── Unclassified            `lldap.classify` does not know the error text, so retry
    │   └── SessionsRemain      some of a user's tokens stay valid, and a retry will not help
    ├── LoginRefused            lldap refused the operator's username and password
    │   └── SecondFactorRequired
    ├── Forbidden               the operator's account lacks a privilege
    │   └── NotAdmin            the operator's account is not in lldap_admin
    ├── Unsupported             this version of lldap lacks a required feature
    └── Rejected                repeating the same request would give the same error
        ├── NotFound            the entry that the request named does not exist
        ├── ConstraintViolation the database rejected the write, so read the entries to see why
        │   ├── UniqueViolation
        │   └── ForeignKeyViolation
        ├── InvalidValue        a value does not fit its attribute's type
        ├── UnknownAttribute    the schema has no attribute with that name
        ├── Refused             the account, group or attribute is protected
        └── Conflict            HTTP 409 with an error code

Conclude that an entry is missing only from `NotFound`, and only for the entry that the request
named. Exceptions contain no response body, token or password. `server_text` is the message of
lldap's GraphQL error, cut to 200 characters.
"""

# ruff: noqa: N818  (names such as NotFound read better without the suffix "Error")

MAX_SERVER_TEXT = 200


class LldapError(Exception):
    """The base class of the errors that a call to lldap raises."""

    intercepted = False
    """Whether the response appears to come from something in front of lldap, such as a proxy.

    If so, the message gives advice about the proxy. The exception's class keeps its usual meaning.
    """

    is_bad_gateway = False
    """Whether a proxy has responded with HTTP 502, as it does if it cannot reach lldap."""

    is_internal = False
    """Whether lldap itself has reported that it or its database failed, as with HTTP 500."""

    timed_out = False
    """Whether lldap did not answer within the request's timeout, and may still be working on it."""

    is_overload = False
    """Whether the error began a pause (see `lldap.pacing`), or was raised because of a pause."""

    caused_pause = False
    """Whether the call's own request timed out, or was refused by a rate limit for too long."""

    may_have_written = False
    """After a time-out, whether the method that raised it may have changed something in lldap.

    It is False if only a read timed out, or if a pause kept the write from being sent.
    """

    def __init__(self, message: str, *, server_text: str = "") -> None:
        super().__init__(message)
        self.server_text = server_text[:MAX_SERVER_TEXT]


class Unavailable(LldapError):
    """lldap gave no usable response. The error implies nothing about the data in lldap."""


class ConnectionFailed(Unavailable):
    """The request was not sent, usually because no connection to lldap could be established."""


class OutcomeUnknown(Unavailable):
    """The request was sent, but its outcome is unknown.

    Either no complete and valid response arrived, or lldap lost the connection to its database.
    If the request was a write, lldap may have carried it out. Read the entry before writing again.
    """

    is_ldap_port = False
    """Whether the request went to a port that is usual for LDAP, which gives no HTTP response."""
    stale_connection = False
    """Whether a reused keep-alive connection was closed before any response arrived.

    A retry on a new connection may succeed.
    """


def time_out(seconds: float) -> OutcomeUnknown:
    """Return the error for a request that was sent, but not answered within `seconds`."""
    error = OutcomeUnknown(f"lldap timed out: no whole answer within {seconds:.3g} s")
    error.timed_out = True
    return error


class BadAnswer(OutcomeUnknown):
    """The response could not be understood or used, or had an unexpected HTTP status."""


class AnswerTooLarge(OutcomeUnknown):
    """The response exceeded the call's size limit, and was discarded."""


class Transient(LldapError):
    """lldap's database rolled back a transaction or a query after a lock conflict, so retry."""


class RegistrationOutdated(LldapError):
    """lldap refused to finish a password change, which must be started again.

    From 0.6.4 on, lldap does so if another client has changed the password since the start, or if
    the start was more than 30 seconds ago.
    """

    has_expired = False
    """Whether the cause is the time since the start, and not another client."""


class Unclassified(LldapError):
    """lldap reported an error that `lldap.classify` does not recognize, or a logout failed.

    Do not conclude that an entry is missing. Unless the error is `SessionsRemain`, the failure may
    be temporary, so read the entry again and retry.
    """


class SessionsRemain(Unclassified):
    """A user's tokens could not all be invalidated, and a retry will not help."""

    def __init__(self, message: str, *, needs_second_factor: bool = False) -> None:
        super().__init__(message)
        self.needs_second_factor = needs_second_factor
        """Whether the logout was impossible because the user's login needs a second factor.

        If False, one lldap replica carried out the logout, but another still accepts the tokens.
        """


class LoginRefused(LldapError):
    """lldap refused the operator's user name and password, or no longer has that account."""

    def __init__(self, message: str, *, server_text: str = "", username: str = "") -> None:
        super().__init__(message, server_text=server_text)
        self.username = username


class SecondFactorRequired(LoginRefused):
    """The operator's password is correct, but lldap requires a second factor for its account."""


class Forbidden(LldapError):
    """The operator's account lacks the privileges for this request.

    lldap stores the account's groups in the token at login. So after the account has been given the
    privileges, the error can continue until the next login (`Session.renew`).
    """


class NotAdmin(Forbidden):
    """A read of lldap shows that the operator's account is not a member of lldap_admin."""


class Unsupported(LldapError):
    """lldap lacks a feature that the request needs, usually because it is older than 0.6.0."""


class Rejected(LldapError):
    """The request was rejected, and repeating it unchanged would give the same error."""


class NotFound(Rejected):
    """The user, group, membership or attribute that the request named does not exist in lldap."""


class ConstraintViolation(Rejected):
    """lldap's database rejected the write because of a constraint.

    The error does not reliably identify the cause, so read the affected entries to find it.
    """


class UniqueViolation(ConstraintViolation):
    """The id, name, e-mail address or membership already exists, possibly on another entry."""


class ForeignKeyViolation(ConstraintViolation):
    """The user or the group in the request does not exist. lldap does not report which."""


class InvalidValue(Rejected):
    """The value of `attribute` is not accepted, usually because it does not fit the type."""

    def __init__(self, attribute: str, reason: str, *, server_text: str = "") -> None:
        super().__init__(f"attribute {attribute}: {reason}", server_text=server_text)
        self.attribute = attribute
        self.reason = reason


class UnknownAttribute(Rejected):
    """lldap's schema has no attribute `name`."""

    def __init__(self, name: str, *, server_text: str = "") -> None:
        super().__init__(f"attribute {name} is not in lldap's schema", server_text=server_text)
        self.name = name


class Refused(Rejected):
    """The request would change something that is protected.

    That is the operator's own account, the group lldap_admin or a built-in attribute.
    """


class Conflict(Rejected):
    """lldap responded with HTTP 409. `error_code` is the code in the response, or None."""

    def __init__(self, message: str, error_code: str | None) -> None:
        super().__init__(message)
        self.error_code = error_code
