"""Takes a user or group out of the recycle bin for an object that names it."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace

from controller.access.cacheview import CacheView
from controller.access.plan import decide_one
from controller.access.verdict import Verdict
from controller.harness import Resource
from controller.ownership.entries import Entry, kind_of, lldap_name_of, name_of
from controller.ownership.recyclestate import (
    RecycleState,
    describe_recycled,
    format_time,
    purge_command,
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

MAX_LOST_GROUPS = 1000  # The CRD allows no more in the status.


@dataclass(frozen=True, kw_only=True)
class Restorer:
    """Undoes the lock-out of an entry in the recycle bin. The caller holds the entry's lock.

    The address and the password of an account come back by the ordinary steps of a reconcile, and
    so do the memberships that manifests declare.
    """

    cache_view: Callable[[], CacheView]
    directory: LiveDirectory
    members: MembershipWriter
    events: EventRecorder
    bin: RecycleBin

    def preview(self, resource: Resource, entry: Entry, state: RecycleState) -> list[str]:
        """Name the remembered memberships that come back, for a dry run."""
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
        """Give the memberships back, and yield what to send together with the new owner.

        The memberships come first, because the change of owner erases the list of them. An account
        holds the locks of its groups until then: if it and a group were restored at once, each
        would leave their membership to the other.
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
                self.bin.enqueue(entry)  # It must not stay in the bin with these memberships.
                raise
        note = _describe_restore(entry, state, returning, dropped)
        self.events.warning(resource, EventReason.RESTORED, note)
        if lost := list_names(_names(entry, returning.lost), 10):
            without = "not put back into" if isinstance(entry, User) else "without the members"
            note = f"{describe_recycled(entry, state)} was restored, but {without} {lost}"
            self.events.warning(resource, EventReason.NOT_RESTORED, note)

    def _name(self, resource: Resource, entry: Entry) -> dict[str, str]:
        """Return a group's name, unless it is taken. The step that renames groups reports that."""
        if isinstance(entry, User) or self.directory.named_by(resource) is not None:
            return {}
        return {"display_name": resource.spec["displayName"]}


def _including_groups(view: CacheView, user: User, groups: list[Group]) -> list[Group]:
    """List the groups that the account joins because they include one of these."""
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
            f"{purge_command(entry, state)}, and apply the object again"
        ),
    )
    return ". ".join(filter(None, sentences))
