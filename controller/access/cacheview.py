"""Looks up the Kubernetes objects and the lldap state of an account or group in the caches."""

import datetime
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Self

from controller.access.edge import Edge
from controller.access.grants import Author, Grant, GrantRecord, Source, stored_values
from controller.access.recovery import GrantRecords
from controller.access.specs import KEPT_AT_GENERATION, allows, has_disabled_address, named_groups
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
from controller.ownership.status import OwnershipStatus
from lldap import Group, Mirror, User
from lldap.names import BUILT_IN_GROUPS

RESTORE_SECONDS = 60.0
"""How long a new object waits for related objects that are applied or restored after it."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Account:
    """An lldap account with its LldapUser, its groups and its record of grants."""

    user: User
    owner: Resource | None
    active_owner: Resource | None
    """The account's LldapUser, or None if there is none or if it is paused or in dry-run.

    An LldapUser in dry-run is not left out during its own reconcile.
    """
    named: Mapping[str, str]
    """The names in spec.groups of `active_owner`, keyed by their normalised form."""
    disabled: bool
    group_ids: frozenset[int]
    record: GrantRecord


@dataclass(frozen=True, slots=True, kw_only=True)
class CacheView:
    """A thread-safe view of the informer cache and the mirror of lldap at the time `now`.

    An object normally owns an account or group if the owner attribute in lldap names that object.
    If the attribute is missing or names an object that is gone, a status that the operator has
    signed also counts. Naming the account or group in a spec or an unsigned status is not enough.
    """

    settings: Settings
    cache: Cache
    mirror: Mirror
    ownership: Ownership
    signer: Signer
    records: GrantRecords
    now: datetime.datetime
    subject: Resource | None = None
    """The object that is being reconciled, or None if the view is not for one object.

    Its spec counts even in dry-run, so that the preview shows what a real reconcile would do.
    """
    subject_entry: Entry | None = None
    """The account or group that the reconciled object owns, or would own after this reconcile.

    If it is None, the owners of all accounts and groups are looked up in the caches.
    """
    retaining: bool = False
    """Whether the reconciled object is being deleted and leaves its account or group unmanaged.

    An example is deletionPolicy Retain. A move to the recycle bin does not count. While this is
    set, an LldapUser still counts as its account's owner, but an LldapGroup counts as already gone.
    For an LldapGroup, it is set only to preview what happens after the deletion.
    """
    password_fails: bool = False
    """Whether the dry run of an LldapUser found that replacing the password would fail.

    It is set only for an account that may join no group until its password is replaced.
    """
    admissions: Mapping[str, Resource | None] = field(default_factory=dict)
    """The admission results for generated LldapMemberships that the informer cache may lack.

    The key is `pair(user, group)`. The value is None if the LldapMembership could not be created.
    Otherwise it counts as admitted, and the value is the LldapMembership or, as a stand-in, its
    LldapUser. The stand-in is used after a server-side dry run, for example.

    Not every entry comes from a request. `assume_admitted` adds entries for missing objects, and
    the `access` command adds entries for existing objects instead of caching them.
    """

    def of(self, subject: Resource, entry: Entry | None = None) -> Self:
        """Return a copy of this view for a reconcile of `subject`."""
        return replace(self, subject=subject, subject_entry=entry)

    @property
    def author(self) -> Author:
        """The cluster and instance that this operator records as the author of its grants."""
        return Author(self.settings.cluster, self.settings.instance)

    def is_own(self, author: Author) -> bool:
        """Return whether `author` is this operator, under its present or a former cluster id."""
        return self.settings.is_responsible_for(*author)

    # --- objects ---------------------------------------------------------------------------

    def is_subject(self, resource: Resource | None) -> bool:
        """Return whether `resource` is the object that is being reconciled."""
        return bool(resource and self.subject and resource.uid == self.subject.uid)

    def is_active(self, resource: Resource) -> bool:
        """Return whether the object is neither paused nor in dry-run, so that its spec applies.

        The object that is being reconciled always counts as active, so that a dry run can preview
        its spec.
        """
        return self.is_subject(resource) or not is_suspended(resource)

    def restore_seconds_left(self, resource: Resource) -> float:
        """Return the seconds left of the first minute after the object was created.

        A restore creates objects one by one, so related objects may still arrive in that time.
        """
        return max(0.0, RESTORE_SECONDS - seconds_since(resource.created, lambda: self.now))

    def owner(self, entry: Entry) -> Resource | None:
        """Return the LldapUser or LldapGroup that owns the account or group, if any.

        The LldapGroup of a built-in group is found by its fixed name, not by the owner attribute.
        """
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
        """Return the object that owns the account or group, unless it is paused or in dry-run.

        The object that is being reconciled is returned even in dry-run.
        """
        owner = self.owner(entry)
        return owner if owner is not None and self.is_active(owner) else None

    def account(self, user: User) -> Account:
        """Return the account with its LldapUser, its groups and its record of grants."""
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
        """Return Disabled or Expired if the account must be locked out, and otherwise None."""
        return disabled_reason(owner, self.now, user, is_signed=self._has_signed_lock_out(owner))

    def inherited_lock_out(self, owner: Resource, user: User) -> str:
        """Return the uid of an earlier LldapUser whose spec.disabled still applies, or ""."""
        return inherited_lock_out(owner, user, is_signed=self._has_signed_lock_out(owner))

    def copy_lock_out_to_status(self, owner: Resource, user: User) -> None:
        """Write the uid of the earlier LldapUser that disabled the account to status.disabledBy.

        If the operator has a signing key, status.disabledBySeal gets the uid's signature. Both
        fields are cleared if no earlier LldapUser's lock-out applies.
        """
        uid = self.inherited_lock_out(owner, user) or None
        signature = uid and self.signer.sign(owner.uid, self.settings.instance, (DISABLED_BY, uid))
        owner.status.update({DISABLED_BY: uid, DISABLED_BY_SEAL: signature})

    def _has_signed_lock_out(self, owner: Resource) -> bool:
        uid = owner.recorded.get(DISABLED_BY)
        signature = owner.recorded.get(DISABLED_BY_SEAL)
        instance = self.settings.instance
        return bool(uid) and self.signer.verify(signature, owner.uid, instance, (DISABLED_BY, uid))

    def _record(self, user: User, owner: Resource | None) -> GrantRecord:
        """Return the account's record of grants, or a copy if the attribute is missing in lldap.

        The copy is ignored if the account has no LldapUser here and all its grants are from other
        operators, because those operators may have erased the attribute on purpose.
        """
        record = self.records.read(user, owner)
        if stored_values(user):
            return record
        if owner is not None:
            grants = {
                key: tuple(map(self._with_author, each)) for key, each in record.grants.items()
            }
            return replace(record, grants=grants)
        authors = (each.author for each in record.all_grants())
        return record if any(not each or self.is_own(each) for each in authors) else GrantRecord()

    def _with_author(self, grant: Grant) -> Grant:
        """Name this operator as the author of a recovered grant that would otherwise look old.

        The copy in an LldapUser's status names no authors, and neither did release 0.2. Grants of
        that release can keep a member whom includeGroups, or a group that has moved to another
        namespace, no longer allows. So a recovered grant from includeGroups or for a moved group
        gets an author, unless the LldapGroup's status shows that the group has such members.
        """
        group = None if grant.author else self.mirror.group(grant.group_id)
        owner = self.owner(group) if group else None
        if owner is None or KEPT_AT_GENERATION in owner.recorded:
            return grant
        has_moved = not grant.shared and grant.namespace != owner.namespace
        if grant.source is Source.INCLUDE or has_moved:
            return replace(grant, author=self.author)
        return grant

    def groups(self, group_ids: Iterable[int]) -> list[Group]:
        """Return the groups with these ids, sorted by id. Unknown ids are skipped."""
        return [group for group in map(self.mirror.group, sorted(group_ids)) if group is not None]

    def memberships(self, user_id: str, group_name: str) -> list[Resource]:
        """Return the LldapMemberships that name this user and this group.

        Deleted objects from which the operator has already removed its finalizer are left out.
        """
        cached = self.cache.by_lldap_name(LLDAP_MEMBERSHIP, pair(user_id, group_name))
        found = [self.subject if self.subject and self.is_subject(m) else m for m in cached]
        return [each for each in found if not is_finalized(each)]

    def signed_edge(self, membership: Resource) -> Edge | None:
        """Return the user and group that the LldapMembership's status records.

        Return None unless this operator signed that status, and the status is for the current lldap
        server.
        """
        status = OwnershipStatus(membership.recorded)
        edge = Edge.recorded(membership.recorded)
        if edge is None or not status.is_from_server(self.mirror.server_uuid):
            return None
        signature = status.seal
        instance = self.settings.instance
        return (
            edge
            if self.signer.verify(signature, membership.uid, instance, edge.signed_values)
            else None
        )

    # --- namespaces ------------------------------------------------------------------------

    def may_name(self, namespace: str, account: Account) -> bool:
        """Return whether an LldapMembership in `namespace` may add the account to groups."""
        if account.owner is not None:
            return account.owner.namespace == namespace
        return self.is_open_to_all(account.user)

    def may_join(self, namespace: str, group: Group) -> bool:
        """Return whether users in `namespace` may join the group under its current lldap name."""
        owner = self.owner(group)
        if owner is None:
            return self.is_open_to_all(group)
        if not self.is_active(owner):
            return owner.namespace == namespace
        # A group that is being renamed cannot be joined under its old name, because that name may
        # be intended for another group.
        return lldap_name_of(owner) == name_of(group) and allows(owner, namespace)

    def is_open_to_all(self, entry: Entry) -> bool:
        """Return whether objects in any namespace may refer to this account or group.

        That requires LLDAP_ALLOW_UNMANAGED_REFERENCES, and that no object owns the entry or is
        about to. It never applies to a built-in group.
        """
        if not self.settings.allow_unmanaged_references:
            return False
        if isinstance(entry, Group) and is_built_in(entry.display_name):
            return False
        candidates = self.cache.active_by_lldap_name(kind_of(entry), name_of(entry))
        return self.ownership.is_unowned(entry) and not candidates


def is_finalized(membership: Resource) -> bool:
    """Return whether the LldapMembership is being deleted and our finalizer is already gone."""
    return membership.deleting and LLDAP_MEMBERSHIP.finalizer not in membership.finalizers
