"""Restores an account or group from the recycle bin when an object for it is applied again."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace

from controller.access.cacheview import CacheView
from controller.access.plan import decide_one
from controller.access.verdict import Verdict
from controller.api.commands import purge_command
from controller.harness import Resource
from controller.login.status import MAX_LOST_GROUPS
from controller.ownership.entries import Entry, kind_of, lldap_name_of, name_of
from controller.ownership.recyclestate import (
    RecycleState,
    describe_recycled,
    format_time,
)
from controller.reconcilers.common.changes import Update
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.locks import group_lock
from controller.reconcilers.common.telemetry import list_names
from controller.reconcilers.membership.writer import MembershipWriter
from controller.reconcilers.recyclebin.memberships import Pair, Returning, plan_return
from controller.reconcilers.recyclebin.recyclebin import RecycleBin
from controller.telemetry.events import EventReason, EventRecorder
from lldap import Group, User


@dataclass(frozen=True, kw_only=True)
class Restorer:
    """Restores a group's name, and the memberships that were stored when an entry was locked out.

    The ordinary steps of a reconcile then set the account's e-mail address and any password, and
    add the memberships that manifests declare. The caller must hold the lock of the account or
    group.
    """

    cache_view: Callable[[], CacheView]
    directory: LiveDirectory
    members: MembershipWriter
    events: EventRecorder
    bin: RecycleBin

    def preview(self, resource: Resource, entry: Entry, state: RecycleState) -> list[str]:
        """Describe the memberships that restoring the entry would add back, for a dry run."""
        view = self.cache_view().of(resource, entry)
        back = plan_return(view, entry, state).back
        if isinstance(entry, Group):
            return [f"add {user.id} to {state.name}" for user, _ in back]
        groups = [group for _, group in back]
        groups += _including_groups(view, entry, groups)
        return [f"add {entry.id} to {group.display_name}" for group in groups]

    def lost_groups(self, resource: Resource, entry: Entry, state: RecycleState) -> list[str]:
        """Return status.lostGroups for the object that restores an account."""
        if isinstance(entry, Group):
            return []
        lost = plan_return(self.cache_view().of(resource, entry), entry, state).lost
        return sorted({*state.lost_groups, *_names(entry, lost)})[:MAX_LOST_GROUPS]

    @contextmanager
    def restore(
        self, resource: Resource, entry: Entry, state: RecycleState, dropped: Update
    ) -> Iterator[Update]:
        """Add the entry's stored memberships back, and yield an update for the caller to send.

        The caller sends that update in the same request as the new owner attribute. The memberships
        are added first, because that request erases the stored list of memberships.

        When an account is restored, its groups stay locked until the `with` block ends. Otherwise
        an account and a group that are restored concurrently could each see the other as still in
        the recycle bin, and neither restore would add the membership.
        """
        groups = state.memberships if isinstance(entry, User) else ()
        with self.directory.locks.hold(group_lock(each.group_id) for each in groups):
            self.bin.forget(kind_of(entry), entry.id)
            view = self.cache_view().of(resource, entry)
            returning = plan_return(view, entry, state)
            try:
                for user, group in returning.back:
                    self.members.add_by_hand_locked(view, user, group)
                yield replace(dropped, fields={**dropped.fields, **self._name(resource, entry)})
            except Exception:
                # The restore failed, so the entry may still be in the recycle bin. Let the sweeper
                # remove the memberships that were just added.
                self.bin.enqueue(entry)
                raise
        note = _describe_restore(entry, state, returning, dropped)
        self.events.warning(resource, EventReason.RESTORED, note)
        if lost := list_names(_names(entry, returning.lost), 10):
            without = "not put back into" if isinstance(entry, User) else "without the members"
            note = f"{describe_recycled(entry, state)} was restored, but {without} {lost}"
            self.events.warning(resource, EventReason.NOT_RESTORED, note)

    def _name(self, resource: Resource, entry: Entry) -> dict[str, str]:
        """Return the field update that renames a restored group to spec.displayName.

        The result is empty for an account, or if a group already has that name. The later reconcile
        step that renames groups reports a name conflict.
        """
        if isinstance(entry, User) or self.directory.named_by(resource) is not None:
            return {}
        return {"display_name": resource.spec["displayName"]}


def _including_groups(view: CacheView, user: User, groups: list[Group]) -> list[Group]:
    """Return the groups that the account would join because they include one of `groups`."""
    account = view.account(user)
    account = replace(account, group_ids=account.group_ids | {each.id for each in groups})
    above = map(lldap_name_of, view.cache.groups_above(map(name_of, groups)))
    return [
        group
        for group in filter(None, map(view.mirror.group_by_name, sorted(above)))
        if group.id not in account.group_ids
        and decide_one(view, account, group).verdict is Verdict.JOIN
    ]


def _names(entry: Entry, pairs: list[Pair]) -> list[str]:
    return [group.display_name if isinstance(entry, User) else user.id for user, group in pairs]


def _describe_restore(
    entry: Entry, state: RecycleState, returning: Returning, dropped: Update
) -> str:
    is_user = isinstance(entry, User)
    kept = (", password and groups" if is_user else " and members") * (not state.is_locked_out)
    back = list_names(_names(entry, returning.back), 10)
    removed = list_names(dropped.remove, 10)
    # Advise the original name, because a restored group no longer has its name from the recycle
    # bin. After the advised deletion, it is the group of that name that was deleted last.
    purge = purge_command(kind_of(entry), state.name, state.owner_attr.instance)
    sentences = (
        (
            f"{describe_recycled(entry, state)} was restored from the recycle bin: it is the one "
            f"that {state.owner_attr.key} had until {format_time(state.deleted_at)}, with the same "
            f"uuid{kept}"
        ),
        back and (f"It is back in {back}" if is_user else f"Members put back: {back}"),
        removed and f"The spec no longer has these attributes, so they were removed: {removed}",
        (
            "If the name is meant for something or somebody new, apply this object with "
            "deletionPolicy: Delete, delete it, run "
            f"{purge} unless that deletion was final, and apply the object again"
        ),
    )
    return ". ".join(filter(None, sentences))
