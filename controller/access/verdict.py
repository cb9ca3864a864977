"""Defines the output of `decide`: the state of each grant, and the verdict that follows."""

import enum
from dataclasses import dataclass
from typing import NamedTuple

from controller.access.grants import Grant
from controller.harness import Resource
from lldap import Group


class GrantState(enum.Enum):
    """The effect that one grant (one cause for a membership) currently has."""

    ACTIVE = enum.auto()
    """The grant asks for the account to be a member."""
    KEEP_ONLY = enum.auto()
    """The grant normally keeps an existing member in the group, but does not add the account."""
    ENDED = enum.auto()
    """The grant has ended. The member normally leaves unless another grant keeps it."""


class Verdict(enum.Enum):
    """The desired state of one account's membership in one lldap group."""

    JOIN = enum.auto()
    """The account must be a member, and is added if necessary."""
    KEEP = enum.auto()
    """The account stays if it is a member, but is not added."""
    LEAVE = enum.auto()
    """The account must not be a member, and is removed if necessary."""
    IGNORE = enum.auto()
    """The operator does not manage this membership, and leaves it as it is."""


class Cause(enum.StrEnum):
    """The explanation of a verdict, worded to follow "since" in events and messages."""

    NONE = "no object asks for it"
    GROUPS = "spec.groups names the group"
    MEMBERSHIP = "an LldapMembership asks for it"
    INCLUDED = "it is in an included group"
    FOREIGN = "another cluster or instance asks for it"
    RETAINED = "its LldapMembership was deleted and left it in the group"
    LEFT_BEHIND = "the object that asked for it is gone"
    UNADMITTED = "its LldapMembership is not admitted yet"
    RESTORING = "a restore or a move may bring back what asked for it"
    NOT_NAMED = "spec.groups does not name the group"
    NOT_INCLUDED = "it is in no included group"
    NOT_ALLOWED = "the group does not allow its namespace"
    NAME_REUSED = "the name means another group now"
    MEMBERSHIP_DELETED = "its LldapMembership was deleted"
    MEMBERSHIP_EXPIRED = "its LldapMembership has expired"
    USER_DELETED = "its LldapUser was deleted"
    DISABLED = "the account is disabled"
    NOT_EXACT = "the group has exactMembers"
    PROTECTED = "it is protected from this namespace"
    AWAITS_PASSWORD = "the account joins no group until its new password and e-mail address are set"  # noqa: S105
    OTHER_NAMESPACE = (
        "the account was adopted from another namespace or cluster, whose user may still be "
        "logged in"
    )
    FORMER_NAME = "the name still means a renamed group that the account is in"


# A grant with one of these causes does not protect a member from removal by exactMembers, because
# the object that asked for the membership was deleted or its request is not in effect yet.
_UNDECLARED = frozenset({Cause.RETAINED, Cause.LEFT_BEHIND, Cause.UNADMITTED})


class Evaluation(NamedTuple):
    """The current state of one grant (one cause for a membership), with an explanation."""

    state: GrantState
    cause: Cause
    source: Resource | None = None
    """The Kubernetes object to which this state is attributed, or None."""
    grant: Grant | None = None
    """The grant for the account's record of grants, or None. An ended grant is usually erased."""
    namespace: str = ""
    """The namespace that the LldapGroup must allow. If it is empty, no namespace is checked."""
    gives_way: bool = False
    """Whether to drop this grant once spec.groups or an LldapMembership has its own grant."""
    through: Group | None = None
    """The included group through which the account is a member or would join, or None."""
    valid_seconds: float | None = None
    """The seconds after which this state may change even if no object changes, or None."""
    is_outdated: bool = False
    """Whether the grant is kept only because an upgrade must not remove existing members."""
    ends_soon: bool = False
    """Whether the grant ends a minute after the LldapGroup announces the member's removal."""

    @property
    def is_declared(self) -> bool:
        """Whether the grant has not ended and counts as declared by a Kubernetes object."""
        return self.state is not GrantState.ENDED and self.cause not in _UNDECLARED


@dataclass(frozen=True, slots=True)
class Decision:
    """The verdict on one account's membership in one group, with its explanation."""

    group: Group
    verdict: Verdict
    cause: Cause = Cause.NONE
    source: Resource | None = None
    """The Kubernetes object to which the verdict is attributed, or None."""
    grants: tuple[Grant, ...] = ()
    """The grants that the account's record of grants should have for this group.

    If the verdict is LEAVE, these are ended grants, which the removal of the member erases.
    """
    evaluations: tuple[Evaluation, ...] = ()
    """The states of the individual grants from which the verdict follows."""
    through: Group | None = None
    """The included group through which the account is a member or would join, or None."""
    leaves_soon: bool = False
    """Whether the LldapGroup should announce now that this member is removed in a minute."""

    @property
    def is_declared(self) -> bool:
        """Whether at least one grant in `evaluations` counts as declared by a Kubernetes object."""
        return any(each.is_declared for each in self.evaluations)

    @property
    def valid_seconds(self) -> float | None:
        """The seconds after which the verdict may change even if no object changes, or None."""
        return min(
            (each.valid_seconds for each in self.evaluations if each.valid_seconds), default=None
        )
