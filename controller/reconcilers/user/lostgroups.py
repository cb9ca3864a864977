"""Keeps in the status the groups that a disabled account loses and no manifest brings back."""

from collections.abc import Sequence
from dataclasses import dataclass, field

from controller.access.plan import lost_groups
from controller.access.privileges import may_write
from controller.harness import StatusWriter
from controller.login.status import LOST_GROUPS
from controller.reconcilers.common.changes import Change
from controller.reconcilers.common.progress import mark_progressing
from controller.reconcilers.common.publisher import list_names
from controller.reconcilers.common.reading import full_pass_asked
from controller.reconcilers.entry.passes import UserPass

MAX_LOST_GROUPS = 1000


@dataclass(frozen=True)
class LostGroups:
    """The step that writes status.lostGroups. It runs before the account leaves its groups."""

    status: StatusWriter
    # A reconcile that starts from an older version of the object would write the status without
    # these names. So they are kept, by uid, until the informer's cache shows them.
    _unseen: dict[str, list[str]] = field(default_factory=dict)

    def plan(self, task: UserPass) -> list[Change]:
        """Return a change without words if the list has to change."""
        uid, listed = task.resource.uid, task.resource.status.get(LOST_GROUPS, [])
        if self._unseen.get(uid) == listed:
            self.forget(uid)
        return [Change("")] if _names(task, self._unseen.get(uid, ())) != listed else []

    def apply(self, task: UserPass, _changes: Sequence[Change]) -> None:
        """Update the list. New names are stored at once, because lldap is about to forget them."""
        resource = task.resource
        if names := _names(task, self._unseen.pop(resource.uid, ())):
            resource.status[LOST_GROUPS] = self._unseen[resource.uid] = names
        else:
            resource.status.pop(LOST_GROUPS, None)
        if task.disabled:
            words = f"{task.words} is being disabled"
            mark_progressing(resource, "False", words, task.declarations.now)
            self.status.persist(resource)

    def forget(self, uid: str) -> None:
        """Drop what is kept in memory for an object."""
        self._unseen.pop(uid, None)


def describe_lost_groups(task: UserPass) -> str:
    """Return a sentence for the Ready message of an account that is enabled again."""
    names = task.resource.status.get(LOST_GROUPS)
    if task.disabled or not names:
        return ""
    return (
        f"When it was disabled it left {list_names(names)}, which no manifest brings back: see "
        f"status.{LOST_GROUPS}"
    )


def _names(task: UserPass, unseen: Sequence[str]) -> list[str]:
    declared, resource = task.declarations, task.resource
    names, mirror = {*resource.status.get(LOST_GROUPS, ()), *unseen}, declared.mirror
    if task.disabled:
        if mirror.groups_of(task.claim) and may_write(declared, resource.namespace, task.user):
            names.update(lost_groups(declared, task.user))
    elif full_pass_asked(resource):
        names.clear()
    elif names:
        names -= {each.display_name for each in declared.groups(mirror.groups_of(task.claim))}
    return sorted(names)[:MAX_LOST_GROUPS]
