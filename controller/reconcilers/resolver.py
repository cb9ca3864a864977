"""Re-exports `membership.resolver`, so that imports written for release 0.2.0 still work."""

from controller.access.cacheview import CacheView
from controller.harness import Resource
from controller.reconcilers.membership import resolver
from controller.reconcilers.membership.resolver import (
    GroupCandidate,
    GroupNotFound,
    MembershipReference,
    MembershipValidationError,
    UserCandidate,
    UserNotFound,
    allow_namespace_advice,
    validate_membership_references,
)
from lldap import Group, User

__all__ = [
    "GroupCandidate",
    "GroupNotFound",
    "MembershipReference",
    "MembershipValidationError",
    "UserCandidate",
    "UserNotFound",
    "allow_namespace_advice",
    "resolve",
    "validate_membership_references",
]


def resolve(
    declared: CacheView, asker: Resource, user_name: str, group_name: str
) -> tuple[User, Group]:
    """Call `resolve_references`, accepting the argument names of release 0.2.0."""
    return resolver.resolve_references(declared, asker, user_name, group_name)
