"""Keeps in the status the groups that a disabled account loses and no manifest brings back."""

from collections.abc import Sequence
from dataclasses import dataclass, field

from controller.access.plan import lost_groups
from controller.access.privileges import may_write
from controller.harness import StatusWriter
from controller.login.status import LOST_GROUPS
from controller.reconcilers.common.changes import Change
from controller.reconcilers.common.progress import mark_progressing
from controller.reconcilers.common.reading import is_full_reconcile_requested
from controller.reconcilers.common.telemetry import list_names
from controller.reconcilers.entry.context import UserContext

MAX_LOST_GROUPS = 1000


@dataclass(frozen=True)
class LostGroups:
    """The step that writes status.lostGroups. It runs before the account leaves its groups."""

    status: StatusWriter
    # A reconcile that starts from an older version of the object would write the status without
    # these names. So they are kept, by uid, until the informer's cache shows them.
    _unseen: dict[str, list[str]] = field(default_factory=dict)

    def plan(self, ctx: UserContext) -> list[Change]:
        """Return a change without words if the list has to change."""
        uid, listed = ctx.resource.uid, ctx.resource.status.get(LOST_GROUPS, [])
        if self._unseen.get(uid) == listed:
            self.forget(uid)
        return [Change("")] if _names(ctx, self._unseen.get(uid, ())) != listed else []

    def apply(self, ctx: UserContext, _changes: Sequence[Change]) -> None:
        """Update the list. New names are stored at once, because lldap is about to forget them."""
        resource = ctx.resource
        if names := _names(ctx, self._unseen.pop(resource.uid, ())):
            resource.status[LOST_GROUPS] = self._unseen[resource.uid] = names
        else:
            resource.status.pop(LOST_GROUPS, None)
        if ctx.disabled:
            message = f"{ctx.label} is being disabled"
            mark_progressing(resource, "False", message, ctx.cache_view.now)
            self.status.persist(resource)

    def forget(self, uid: str) -> None:
        """Drop what is kept in memory for an object."""
        self._unseen.pop(uid, None)


def describe_lost_groups(ctx: UserContext) -> str:
    """Return a sentence for the Ready message of an account that is enabled again."""
    names = ctx.resource.status.get(LOST_GROUPS)
    if ctx.disabled or not names:
        return ""
    return (
        f"When it was disabled it left {list_names(names)}, which no manifest brings back: see "
        f"status.{LOST_GROUPS}"
    )


def _names(ctx: UserContext, unseen: Sequence[str]) -> list[str]:
    view, resource = ctx.cache_view, ctx.resource
    names, mirror = {*resource.status.get(LOST_GROUPS, ()), *unseen}, view.mirror
    if ctx.disabled:
        if mirror.groups_of(ctx.lldap_name) and may_write(view, resource.namespace, ctx.user):
            names.update(lost_groups(view, ctx.user))
    elif is_full_reconcile_requested(resource):
        names.clear()
    elif names:
        names -= {each.display_name for each in view.groups(mirror.groups_of(ctx.lldap_name))}
    return sorted(names)[:MAX_LOST_GROUPS]
