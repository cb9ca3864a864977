"""Lists cached users without their attributes, which leaves their photos off the wire.

A password's date is an attribute too, but a filter can compare it. lldap passes the filter's value
to its database as text. SQLite and MariaDB accept that, and PostgreSQL does not.
"""

from collections.abc import Sequence
from functools import partial
from typing import Any

from lldap import answers, documents
from lldap.answers import ListedUser, understood
from lldap.classify import Asked
from lldap.errors import Unclassified
from lldap.models import User
from lldap.session import Session


class BriefReader:
    """Reads names, addresses and groups. It is thread-safe."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self.compares_dates = True
        """It turns False for good once the filter fails, because lldap logs each failure."""

    def read(self, users: Sequence[User]) -> list[ListedUser]:
        """List those that exist. While `compares_dates`, leave out those with a new password."""
        if self.compares_dates:
            try:
                return self._list(list(map(_with_same_date, users)))
            except Unclassified:
                pass  # If the filter is not the cause, the next request fails too.
        found = self._list([_equals("id", user.id) for user in users])
        self.compares_dates = False
        return found

    def _list(self, filters: list[dict[str, Any]]) -> list[ListedUser]:
        document, variables = documents.USERS_WITHOUT_ATTRIBUTES, {"filters": {"any": filters}}
        data = self._session.graphql(document, variables, Asked("directory"))
        return understood("directory", partial(answers.listed_users, lists=["users"]), data)


def _with_same_date(user: User) -> dict[str, Any]:
    if user.password_modified_date is None:
        return _equals("id", user.id)
    stored = user.password_modified_date.removesuffix("+00:00").replace("T", " ")
    return {"all": [_equals("id", user.id), _equals("password_modified_date", stored)]}


def _equals(field: str, value: str) -> dict[str, Any]:
    return {"eq": {"field": field, "value": value}}
