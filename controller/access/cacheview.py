"""Looks up what people declared and what lldap has, by user or group."""

import datetime
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Self

from controller.access.edge import Edge
from controller.access.grants import Author, GrantRecord, stored_values
from controller.access.recovery import GrantRecords
from controller.access.specs import allows, has_disabled_address, named_groups
from controller.api import LLDAP_GROUP, LLDAP_MEMBERSHIP
from controller.api.names import DISABLED_BY, DISABLED_BY_SEAL
from controller.api.reasons import Reason
from controller.configuration.settings import Settings
from controller.harness import Resource, seconds_since
from controller.kubernetes.cache import Cache, pair
from controller.kubernetes.resource import is_suspended
from controller.login.disabled import disabled_reason, inherited_lock_out
from controller.ownership.entries import (
    Entry,
    is_built_in,
    kind_of,
    lldap_name_of,
    name_of,
    virtual_name,
)
from controller.ownership.ownership import Ownership
from controller.ownership.signature import Signer
from lldap import Group, Mirror, User
from lldap.names import BUILT_IN_GROUPS

RESTORE_SECONDS = 60.0  # for objects that are applied or restored one after the other


@dataclass(frozen=True, slots=True, kw_only=True)
class Account:
    """Holds one account, its LldapUser, and what is recorded for it."""

    user: User
    owner: Resource | None
    active_owner: Resource | None
    """The owner, unless it is paused or in dry-run."""
    named: Mapping[str, str]
    """spec.groups of the active owner; see `named_groups`."""
    disabled: bool
    group_ids: frozenset[int]
    record: GrantRecord


@dataclass(frozen=True, slots=True, kw_only=True)
class CacheView:
    """Reads the caches of Kubernetes and lldap at the time `now`. It is thread-safe.

    An object counts for an account or group only if the owner attribute in lldap names it. What a
    spec or a status claims is not enough.
    """

    settings: Settings
    cache: Cache
    mirror: Mirror
    ownership: Ownership
    signer: Signer
    records: GrantRecords
    now: datetime.datetime
    subject: Resource | None = None
    """The object that is reconciled. It acts even in dry-run: that is what a preview shows."""
    subject_entry: Entry | None = None
    """The account or group that the subject has, or would get."""
    retaining: bool = False
    """The subject, an LldapUser, is about to go and leave its account. An LldapGroup has gone."""
    password_fails: bool = False
    """The subject, an LldapUser in dry-run, could not replace its account's password."""
    admissions: Mapping[str, Resource | None] = field(default_factory=dict)
    """Generated memberships that the API server has just admitted, or refused (None), by `pair`."""

    def of(self, subject: Resource, entry: Entry | None = None) -> Self:
        """Return a copy for a pass over `subject`."""
        return replace(self, subject=subject, subject_entry=entry)

    @property
    def author(self) -> Author:
        """Return the name under which this operator records its reasons."""
        return Author(self.settings.cluster, self.settings.instance)

    def is_own(self, author: Author) -> bool:
        """Tell whether it is this operator, or its predecessor in a cluster that is gone."""
        return self.settings.is_responsible_for(*author)

    # --- objects ---------------------------------------------------------------------------

    def is_subject(self, resource: Resource | None) -> bool:
        """Tell whether this object is the one that is reconciled."""
        return bool(resource and self.subject and resource.uid == self.subject.uid)

    def is_active(self, resource: Resource) -> bool:
        """Tell whether its spec counts: it is neither paused nor in dry-run."""
        return self.is_subject(resource) or not is_suspended(resource)

    def restore_seconds_left(self, resource: Resource) -> float:
        """Return for how long the object is so new that the rest of a restore may still follow."""
        return max(0.0, RESTORE_SECONDS - seconds_since(resource.created, lambda: self.now))

    def owner(self, entry: Entry) -> Resource | None:
        """Return the object of an account or group; that of a built-in group has it by its name."""
        own = self.subject_entry
        if own is not None and (own.id, own.uuid) == (entry.id, entry.uuid):
            return None if self.retaining and isinstance(entry, Group) else self.subject
        if isinstance(entry, User) or not is_built_in(entry.display_name):
            return self.ownership.owner(entry)
        if name_of(entry) not in BUILT_IN_GROUPS:
            return None
        name = virtual_name(self.settings.instance, name_of(entry))
        return self.cache.get(LLDAP_GROUP, self.settings.virtual_group_namespace, name)

    def active_owner(self, entry: Entry) -> Resource | None:
        """Return the owner, unless it is paused or in dry-run."""
        owner = self.owner(entry)
        return owner if owner is not None and self.is_active(owner) else None

    def account(self, user: User) -> Account:
        """Return the account with its LldapUser, its groups and its record."""
        owner = self.owner(user)
        active = owner if owner is not None and self.is_active(owner) else None
        return Account(
            user=user,
            owner=owner,
            active_owner=active,
            named=named_groups(active) if active else {},
            disabled=bool(
                self.disabled_reason(active, user) if active else has_disabled_address(user)
            ),
            group_ids=self.mirror.groups_of(user.id),
            record=self._record(user, owner),
        )

    def disabled_reason(self, owner: Resource, user: User | None) -> Reason | None:
        """Return Disabled or Expired, if the account is to have no access."""
        return disabled_reason(owner, self.now, user, is_signed=self._has_signed_lock_out(owner))

    def inherited_lock_out(self, owner: Resource, user: User) -> str:
        """Return the uid of an earlier object whose spec.disabled still holds, or else ""."""
        return inherited_lock_out(owner, user, is_signed=self._has_signed_lock_out(owner))

    def copy_lock_out_to_status(self, owner: Resource, user: User) -> None:
        """Write the signed copy of an inherited lock-out, or remove it."""
        uid = self.inherited_lock_out(owner, user) or None
        signature = uid and self.signer.sign(owner.uid, self.settings.instance, (DISABLED_BY, uid))
        owner.status.update({DISABLED_BY: uid, DISABLED_BY_SEAL: signature})

    def _has_signed_lock_out(self, owner: Resource) -> bool:
        uid, signature = owner.recorded.get(DISABLED_BY), owner.recorded.get(DISABLED_BY_SEAL)
        instance = self.settings.instance
        return bool(uid) and self.signer.verify(signature, owner.uid, instance, (DISABLED_BY, uid))

    def _record(self, user: User, owner: Resource | None) -> GrantRecord:
        """Return the account's record of grants, from memory if lldap has lost it.

        A lost record with only another operator's grants stays lost: that one may have erased it.
        """
        record = self.records.read(user, owner)
        if owner is not None or stored_values(user):
            return record
        authors = (each.author for each in record.all_grants())
        return record if any(not each or self.is_own(each) for each in authors) else GrantRecord()

    def groups(self, group_ids: Iterable[int]) -> list[Group]:
        """Return the groups with these ids that exist, sorted by id."""
        return [group for group in map(self.mirror.group, sorted(group_ids)) if group is not None]

    def memberships(self, user_id: str, group_name: str) -> list[Resource]:
        """Return all memberships that name the two, except those whose finalizer has run."""
        cached = self.cache.by_lldap_name(LLDAP_MEMBERSHIP, pair(user_id, group_name))
        found = [self.subject if self.subject and self.is_subject(m) else m for m in cached]
        return [each for each in found if not is_finalized(each)]

    def signed_edge(self, membership: Resource) -> Edge | None:
        """Return the user and group in its status, if this operator has signed them."""
        status = membership.recorded
        edge = Edge.recorded(status)
        if edge is None or status.get("server") != self.mirror.server_uuid:
            return None
        signature, instance = status.get("seal"), self.settings.instance
        return (
            edge
            if self.signer.verify(signature, membership.uid, instance, edge.signed_values)
            else None
        )

    # --- namespaces ------------------------------------------------------------------------

    def may_name(self, namespace: str, account: Account) -> bool:
        """Tell whether an LldapMembership there may put the account into groups."""
        if account.owner is not None:
            return account.owner.namespace == namespace
        return self.is_open_to_all(account.user)

    def may_join(self, namespace: str, group: Group) -> bool:
        """Tell whether users there may join the group under the name that it has in lldap."""
        owner = self.owner(group)
        if owner is None:
            return self.is_open_to_all(group)
        if not self.is_active(owner):
            return owner.namespace == namespace
        # The name of a group that is being renamed may be meant for another one.
        return lldap_name_of(owner) == name_of(group) and allows(owner, namespace)

    def is_open_to_all(self, entry: Entry) -> bool:
        """Tell whether nobody manages the entry, and unmanaged references are allowed."""
        if not self.settings.allow_unmanaged_references:
            return False
        if isinstance(entry, Group) and is_built_in(entry.display_name):
            return False
        candidates = self.cache.active_by_lldap_name(kind_of(entry), name_of(entry))
        return self.ownership.is_unowned(entry) and not candidates


def is_finalized(membership: Resource) -> bool:
    """Tell whether it is deleted and only the finalizers of others hold it."""
    return membership.deleting and LLDAP_MEMBERSHIP.finalizer not in membership.finalizers
