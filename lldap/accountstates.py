"""Lists users without their attributes, to detect changes without downloading photos.

The date of the last password change is an attribute, so it is missing from such a list. Instead,
the request filters on the cached date, and a user whose password has changed is left out. lldap
passes the filter's value to its database as text. SQLite and MariaDB accept text for a date, but
PostgreSQL does not.
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from lldap import documents, responses
from lldap.classify import Asked
from lldap.errors import Unclassified
from lldap.models import User
from lldap.responses import ListedUser, understood
from lldap.session import Session


class AccountStateReader:
    """Reads users' names, e-mail addresses and groups, but no attributes. It is thread-safe."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self.compares_dates = True
        """Whether lldap can filter users by the date of their last password change.

        It is True until the filter turns out not to work. The filter is then not tried again,
        because lldap logs each failed query.
        """

    def read(self, users: Sequence[User]) -> list[ListedUser]:
        """List those of `users` that still exist in lldap, without their attributes.

        While `compares_dates` is true, a user is also left out if the password's date in lldap
        differs from the date in `users`. A user without a date in `users` is matched by id alone.
        """
        if self.compares_dates:
            try:
                return self.matching({"any": list(map(_with_same_date, users))})
            except Unclassified:
                # Retry without the date filter. If the error has another cause that persists, the
                # retry raises it.
                pass
        found = self.matching({"any": [_equals("id", user.id) for user in users]})
        self.compares_dates = False
        return found

    def matching(self, wanted: dict[str, Any] | None) -> list[ListedUser]:
        """List the users that match the GraphQL filter `wanted`, or all users if it is None."""
        document = documents.USERS_WITHOUT_ATTRIBUTES
        data = self._session.graphql(document, {"filters": wanted}, Asked("directory"))
        return understood("directory", partial(responses.listed_users, lists=["users"]), data)

    def ids_matching(self, wanted: dict[str, Any] | None) -> list[str]:
        """List only the ids of the users that `matching` would list, which costs lldap less."""
        document = replace(documents.USER_IDS, min_seconds=documents.DIRECTORY_SECONDS)
        data = self._session.graphql(document, {"filters": wanted}, Asked("directory"))
        return understood("directory", responses.ids, data.get("users"))


def _with_same_date(user: User) -> dict[str, Any]:
    if user.password_modified_date is None:
        return _equals("id", user.id)
    stored = user.password_modified_date.removesuffix("+00:00").replace("T", " ")
    return {"all": [_equals("id", user.id), _equals("password_modified_date", stored)]}


def _equals(field: str, value: str) -> dict[str, Any]:
    return {"eq": {"field": field, "value": value}}
