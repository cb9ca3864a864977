"""The output of the decision: what each source answers, and the verdict that follows."""

import enum
from dataclasses import dataclass
from typing import NamedTuple

from controller.access.grants import Grant
from controller.harness import Resource
from lldap import Group


class GrantState(enum.Enum):
    """Says how a source answers for one of its reasons."""

    ACTIVE = enum.auto()  # The account is to be a member.
    KEEP_ONLY = enum.auto()  # A member stays, but nobody is added.
    ENDED = enum.auto()  # The member leaves, unless another reason asks or holds.


class Verdict(enum.Enum):
    """Says what is to be so in lldap."""

    JOIN = enum.auto()  # The account is a member.
    KEEP = enum.auto()  # A member stays, but nobody is added.
    LEAVE = enum.auto()  # The account is no member.
    IGNORE = enum.auto()  # No object has a say.


class Cause(enum.StrEnum):
    """Says why, in words that follow "since" in events and messages."""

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


# No object stands for these, so they do not protect a member from exactMembers.
_UNDECLARED = frozenset({Cause.RETAINED, Cause.LEFT_BEHIND, Cause.UNADMITTED})


class Evaluation(NamedTuple):
    """Holds what a source says about one reason."""

    state: GrantState
    cause: Cause
    source: Resource | None = None
    """The object that says so."""
    grant: Grant | None = None
    """What the record is to say while this answer counts."""
    namespace: str = ""
    """The group has to allow this namespace. It is empty if the group has no say."""
    gives_way: bool = False
    """The reason is forgotten as soon as a name or a membership of its own is recorded."""
    through: Group | None = None
    """The included group by which the account gets in."""
    valid_seconds: float | None = None
    """After so long the answer changes by itself."""
    is_outdated: bool = False
    """The reason holds only because an upgrade takes nobody out."""
    ends_soon: bool = False
    """The reason ends a minute after the group's object has named the member."""

    @property
    def is_declared(self) -> bool:
        """Tell whether an object stands for the membership."""
        return self.state is not GrantState.ENDED and self.cause not in _UNDECLARED


@dataclass(frozen=True, slots=True)
class Decision:
    """Holds the verdict on one account in one group."""

    group: Group
    verdict: Verdict
    cause: Cause = Cause.NONE
    source: Resource | None = None
    """The object that says so."""
    grants: tuple[Grant, ...] = ()
    """What the record is to say."""
    evaluations: tuple[Evaluation, ...] = ()
    """The answers from which the verdict follows."""
    through: Group | None = None
    """The included group by which the account gets in."""
    leaves_soon: bool = False
    """The group's object is to name the member, and to take it out a minute later."""

    @property
    def is_declared(self) -> bool:
        """Tell whether an object stands for the membership."""
        return any(each.is_declared for each in self.evaluations)

    @property
    def valid_seconds(self) -> float | None:
        """Return after how long the verdict may change by itself."""
        return min(
            (each.valid_seconds for each in self.evaluations if each.valid_seconds), default=None
        )
