"""The path that `controller.reconcilers.membership.resolver` had in 0.2.0."""

from controller.reconcilers.membership.resolver import (
    GroupCandidate,
    GroupNotFound,
    MembershipReference,
    MembershipValidationError,
    UserCandidate,
    UserNotFound,
    allow_namespace_advice,
    resolve,
    validate_membership_references,
)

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
