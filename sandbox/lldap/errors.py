"""The errors of the simulated lldap, with the same messages as a real lldap."""

import enum


class RefusedError(Exception):
    """A GraphQL resolver rejected the request. The text becomes the GraphQL error message."""


class Kind(enum.Enum):
    """The kinds of error in lldap's back end, each with a message template and an HTTP status.

    The status is used by the /auth endpoints. GraphQL reports these errors with status 200.
    """

    AUTHENTICATION = "Authentication error {}", 401
    NOT_FOUND = "Entity not found: `{}`", 400
    CRYPTO = "Unknown crypto error: `{}`", 500
    INTERNAL = "Internal error: `{}`", 500
    DATABASE = "Database error: `{}`", 500
    TRANSACTION = "Database transaction error: `{}`", 500


class DomainError(RefusedError):
    """An error from lldap's back end, such as a missing user or a violated database constraint."""

    def __init__(self, kind: Kind, detail: object) -> None:
        text, self.status = kind.value
        super().__init__(text.format(detail))


NO_ROW = "None of the records are updated"


def unique(code: int, columns: str) -> str:
    """Return SQLite's message for a failed UNIQUE (code 2067) or PRIMARY KEY (1555) constraint."""
    return _sqlite(code, f"UNIQUE constraint failed: {columns}")


def foreign_key() -> str:
    """Return SQLite's message for a violated foreign key, which does not name the missing row."""
    return _sqlite(787, "FOREIGN KEY constraint failed")


def _sqlite(code: int, text: str) -> str:
    return f"Execution Error: error returned from database: (code: {code}) {text}"
