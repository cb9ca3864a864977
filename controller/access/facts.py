"""The input of the decision: frozen facts about one account and the groups that concern it."""

import enum
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from typing import NamedTuple, Self

from controller.access.grants import Author, Grant, Source
from controller.access.specs import allows, says_retain
from controller.access.verdict import Cause
from controller.harness import Resource
from lldap import Group


class Admission(enum.Enum):
    """Says what the API server thinks of a name in spec.groups."""

    ADMITTED = enum.auto()  # Its generated membership exists.
    PENDING = enum.auto()  # Its generated membership is still to be created.
    DENIED = enum.auto()  # The API server has just refused that.
    REPLACED = enum.auto()  # A written LldapMembership takes the place of the generated one.


class SpecName(NamedTuple):
    """Describes the name in spec.groups that means a group."""

    name: str
    admission: Admission
    generated: Resource | None = None


class ExplicitMembership(NamedTuple):
    """Describes an LldapMembership that a person wrote for the account and a group."""

    resource: Resource
    is_active: bool = True
    """It is neither paused nor in dry-run."""
    has_expired: bool = False
    may_name_user: bool = True
    """Its namespace may put the account into groups."""


class Inclusion(NamedTuple):
    """Describes a name in spec.includeGroups. Unless it `adds`, it only keeps members."""

    group: Group
    name: str
    adds: bool = True
    is_outdated: bool = False
    """Only an older release allowed it; see GroupFacts.keeps_old_members."""
    valid_seconds: float | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupFacts:
    """Holds what is known about one group, as far as it concerns the account."""

    group: Group
    is_member: bool = False
    owner: Resource | None = None
    is_active: bool = False
    """The group has an LldapGroup that is neither paused nor in dry-run."""
    is_returning: bool = False
    """The account is a member, and a restored LldapGroup is about to take the group back."""
    is_built_in: bool = False
    is_guarded: bool = False
    """The group is built in, and the guard against mass deletion is on."""
    former_objects: tuple[Resource, ...] = ()
    """These stood for the built-in group before its namespace was changed."""
    is_open_to_all: bool = False
    """No object manages the group, and LLDAP_ALLOW_UNMANAGED_REFERENCES is on."""
    joinable_name: str | None = None
    """The name under which the group can be joined now. It has none while it is being renamed."""
    names: tuple[str, ...] = ()
    """All names that mean the group for this account, as lldap compares them."""
    grants: tuple[Grant, ...] = ()
    """The recorded reasons that this operator answers for."""
    foreign_grants: tuple[Grant, ...] = ()
    spec_name: SpecName | None = None
    memberships: tuple[ExplicitMembership, ...] = ()
    inclusions: tuple[Inclusion, ...] = ()
    new_for_seconds: float = 0.0
    """For so long the LldapGroup is so new that a restore or a move may still be under way."""
    keeps_old_members: bool = False
    """The group's spec has not changed since an upgrade, which must take nobody out."""
    is_overdue: bool = False
    """The account was named for removal a minute ago."""

    def accepts(self, namespace: str) -> bool:
        """Tell whether users of the namespace may join the group."""
        if self.owner is None:
            return self.is_open_to_all
        return (
            allows(self.owner, namespace) if self.is_active else self.owner.namespace == namespace
        )

    def can_join(self, namespace: str, name: str) -> bool:
        """Tell whether they may join it under this name, which is as lldap compares it."""
        return name == self.joinable_name and self.accepts(namespace)

    def grant_of(self, source: Source) -> Grant | None:
        """Return a recorded reason of the source. spec.groups has at most one."""
        return next((each for each in self.grants if each.source is source), None)

    def granted_to(self, namespace: str) -> Grant | None:
        """Return a recorded reason by which the namespace itself has put the account here."""
        direct = (each for each in self.grants if each.source is not Source.INCLUDE)
        return next((each for each in direct if each.namespace == namespace), None)

    def replaceable_by(self, namespace: str) -> Grant | None:
        """Return a recorded reason that a name or a membership of the namespace may take over.

        That is its own, or an inclusion whose LldapGroup is gone and so could never end it.
        """
        granted = self.granted_to(namespace)
        if granted is None and self.owner is None and self.is_member and not self.is_returning:
            included = self.grant_of(Source.INCLUDE)
            return included and replace(
                included, namespace=namespace, shared=included.namespace != namespace
            )
        return granted

    @property
    def was_given(self) -> bool:
        """Tell whether the operator added the member, or is about to."""
        if self.grants or self.foreign_grants:
            return all(each.given for each in (*self.grants, *self.foreign_grants))
        return not self.is_member

    def new_grant(
        self,
        source: Source,
        author: Author,
        *,
        namespace: str,
        name: str,
        by: str = "",
        owner_uid: str = "",
    ) -> Grant:
        """Return the reason to record for something that asks for the group."""
        return Grant(
            source=source,
            group_id=self.group.id,
            group_uuid=self.group.uuid,
            given=source is Source.INCLUDE or self.was_given,
            shared=self.owner is not None and self.owner.namespace != namespace,
            namespace=namespace,
            by=by,
            owner_uid=owner_uid,
            name=name,
            author=author,
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class AccountFacts:
    """Holds all that the decision knows about one account."""

    author: Author
    """This is the operator that decides."""
    groups: Mapping[int, GroupFacts] = field(default_factory=dict)
    owner: Resource | None = None
    is_active: bool = False
    """The account has an LldapUser that is neither paused nor in dry-run."""
    is_disabled: bool = False
    has_disabled_address: bool = False
    is_protected: bool = False
    """It has rights from elsewhere, so its LldapUser may not disable it."""
    is_finalizing: bool = False
    """Its LldapUser is about to go and to leave the account in lldap."""
    is_returning: bool = False
    """A restored LldapUser is about to take the account back."""
    is_own_account: bool = False
    is_managed_elsewhere: bool = False
    """Its objects are in another cluster, or in a namespace that is not watched."""
    is_untouchable: bool = False
    """It is in the recycle bin, and the deletion delay is not over."""
    new_for_seconds: float = 0.0
    """For so long the LldapUser is so new that the rest of a restore may still follow."""
    waiting_namespaces: frozenset[str] = frozenset()
    """These namespaces have an LldapUser that waits for the account."""
    joining_blocked: Cause | None = None
    """This keeps the account from joining any group."""
    is_from_other_namespace: bool = False
    """It was adopted without a hand-over or invitation, so it joins no built-in group."""
    privileged_namespace: str = ""
    """This is LLDAP_VIRTUAL_GROUP_NAMESPACE."""

    @property
    def is_going(self) -> bool:
        """Tell whether the deletion of its LldapUser may be about to take groups away."""
        owner = self.owner
        is_deleted = owner is not None and owner.deleting and not says_retain(owner)
        return is_deleted and self.is_active and not self.is_finalizing

    def after_leaving(self, group_ids: Collection[int]) -> Self:
        """Return the facts as they are once the account has left these groups."""
        left = {key: replace(self.groups[key], is_member=False, grants=()) for key in group_ids}
        return replace(self, groups={**self.groups, **left})

    def once_admitted(self) -> Self:
        """Return the facts as they are if admission agrees to each name that waits for it."""
        admitted = {
            key: replace(each, spec_name=each.spec_name._replace(admission=Admission.ADMITTED))
            for key, each in self.groups.items()
            if each.spec_name and each.spec_name.admission is Admission.PENDING
        }
        return replace(self, groups={**self.groups, **admitted})

    def without_owner(self) -> Self:
        """Return the facts as they are once the LldapUser is gone and the account is unmanaged."""
        groups = {
            key: replace(each, memberships=tuple(map(_without_user, each.memberships)))
            for key, each in self.groups.items()
        }
        return replace(
            self,
            groups=groups,
            owner=None,
            is_active=False,
            is_disabled=self.has_disabled_address if self.is_protected else self.is_disabled,
            is_finalizing=False,
            joining_blocked=None,
        )


def _without_user(membership: ExplicitMembership) -> ExplicitMembership:
    return membership._replace(may_name_user=False)
