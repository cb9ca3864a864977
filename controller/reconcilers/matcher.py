"""Finds the account and the group that an LldapMembership names, without any I/O.

A candidate matches if it has the same namespace, operator instance and name. Names are normalized
as in lldap before they are compared. The caller, `membership/resolver.py`, builds the candidates
and handles sharing across namespaces.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import TypeVar

from lldap.names import group_key, user_key


@dataclass(frozen=True, slots=True)
class MembershipReference:
    """The user and group names in an LldapMembership, with its namespace and operator instance."""

    namespace: str
    instance: str
    user_name: str
    group_name: str


@dataclass(frozen=True, slots=True)
class UserCandidate:
    """An account that LldapMemberships of this namespace and operator instance may refer to."""

    namespace: str
    instance: str
    username: str


@dataclass(frozen=True, slots=True)
class GroupCandidate:
    """A group that LldapMemberships of this namespace and operator instance may refer to."""

    namespace: str
    instance: str
    display_name: str


class MembershipValidationError(Exception):
    """The user name or the group name in an LldapMembership matches no candidate."""


class UserNotFound(MembershipValidationError):  # noqa: N818 - also the reason of a condition
    """No candidate matches the user name in the LldapMembership."""


class GroupNotFound(MembershipValidationError):  # noqa: N818 - also the reason of a condition
    """No candidate matches the group name in the LldapMembership."""


def validate_membership_references(
    reference: MembershipReference,
    users: Iterable[UserCandidate],
    groups: Iterable[GroupCandidate],
) -> tuple[UserCandidate, GroupCandidate]:
    """Return the user and the group that `reference` names.

    Raises UserNotFound or GroupNotFound. If both are missing, the error is UserNotFound.
    """
    return match_user(reference, users), match_group(reference, groups)


def match_user(reference: MembershipReference, users: Iterable[UserCandidate]) -> UserCandidate:
    """Return the first of `users` that matches `reference`, or raise UserNotFound."""
    wanted = user_key(reference.user_name)
    found = _first(reference, users, lambda user: user_key(user.username) == wanted)
    if found is None:
        raise UserNotFound(reference.user_name)
    return found


def match_group(reference: MembershipReference, groups: Iterable[GroupCandidate]) -> GroupCandidate:
    """Return the first of `groups` that matches `reference`, or raise GroupNotFound."""
    wanted = group_key(reference.group_name)
    found = _first(reference, groups, lambda group: group_key(group.display_name) == wanted)
    if found is None:
        raise GroupNotFound(reference.group_name)
    return found


Candidate = TypeVar("Candidate", UserCandidate, GroupCandidate)


def _first(
    reference: MembershipReference,
    candidates: Iterable[Candidate],
    named: Callable[[Candidate], bool],
) -> Candidate | None:
    place = (reference.namespace, reference.instance)
    return next((c for c in candidates if (c.namespace, c.instance) == place and named(c)), None)
