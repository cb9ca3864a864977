"""The answer to "does this account belong in this group?"."""

import enum
from dataclasses import dataclass

from controller.access.grants import Grant
from controller.kubernetes.resource import Resource
from lldap import Group


class Verdict(enum.Enum):
    """What is to be so in lldap."""

    JOIN = enum.auto()  # it is a member
    KEEP = enum.auto()  # if it is a member it stays, but it is not added
    LEAVE = enum.auto()  # it is no member
    IGNORE = enum.auto()  # no object has a say


class Cause(enum.StrEnum):
    """Why, in words for events."""

    NONE = "no object asks for it"
    GROUPS = "spec.groups names the group"
    MEMBERSHIP = "an LldapMembership asks for it"
    INCLUDED = "it is in an included group"
    UNADMITTED = "its LldapMembership is not admitted yet"
    RESTORING = "a restore may bring back what asked for it"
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


@dataclass(frozen=True, slots=True)
class Decision:
    """The verdict on one account in one group."""

    group: Group
    verdict: Verdict
    cause: Cause = Cause.NONE
    source: Resource | None = None
    """The object that says so."""
    grant: Grant | None = None
    """What the record is to say."""
    through: Group | None = None
    """The included group by which the account gets in."""
    valid_seconds: float | None = None
    """After so long the verdict changes by itself."""

    @property
    def is_declared(self) -> bool:
        """Whether an object stands for the membership."""
        return self.verdict in {Verdict.JOIN, Verdict.KEEP} and self.cause is not Cause.UNADMITTED
