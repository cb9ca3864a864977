"""Takes a user or group out of the recycle bin for an object that names it."""

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass

from controller.access.declarations import Declarations
from controller.access.specs import disabled_reason, is_exact
from controller.harness import Resource
from controller.ownership.binned import Binned, describe_binned, format_time
from controller.ownership.entries import Entry, is_reserved, kind_of
from controller.reconcilers.common.publisher import list_names
from controller.reconcilers.membership.writer import Members
from controller.reconcilers.recyclebin.recyclebin import RecycleBin
from controller.telemetry.events import EventReason, EventRecorder
from lldap import Group, User


@dataclass(frozen=True, kw_only=True)
class Restoring:
    """Undoes the lock-out of an entry in the recycle bin. The caller holds the entry's lock.

    The address and the password of an account come back by the ordinary steps of a reconcile.
    """

    declarations: Callable[[], Declarations]
    members: Members
    events: EventRecorder
    bin: RecycleBin

    @contextmanager
    def restore(
        self, resource: Resource, entry: Entry, state: Binned
    ) -> Iterator[Mapping[str, str]]:
        """Give the groups back, and yield the fields to send together with the new owner.

        The groups come first, because the change of owner erases the list of them.
        """
        note = (
            f"{describe_binned(entry, state)} was restored from the recycle bin: it is the one "
            f"that {state.mark.key} had until {format_time(state.deleted_at)}"
        )
        if isinstance(entry, User):
            note += f", with the same uuid{self._rejoin(resource, entry, state)}"
        else:
            note += ", with the same members"
        self.bin.forget(kind_of(entry), entry.id)
        yield {"display_name": state.name} if isinstance(entry, Group) else {}
        self.events.warning(
            resource,
            EventReason.RESTORED,
            f"{note}. If the name is meant for something or somebody new, delete this object, run "
            "lldap-operator purge, and apply the object again",
        )

    def _rejoin(self, resource: Resource, user: User, state: Binned) -> str:
        """Add the account to the groups that it had by hand, and say what came of it."""
        if not state.is_locked_out:
            return ", password and groups"
        declared, back, lost = self.declarations(), list[str](), list[str]()
        is_disabled = disabled_reason(resource, declared.now) is not None
        for group in declared.groups(number for number, _ in state.groups):
            if (group.id, group.uuid) not in state.groups:
                continue  # lldap has given the number to another group.
            owner = declared.owner(group)
            if is_disabled or is_reserved(group.display_name) or (owner and is_exact(owner)):
                lost.append(group.display_name)
            else:
                self.members.add_by_hand(declared, user, group)
                back.append(group.display_name)
        return (f". It is back in {list_names(back, 10)}" if back else "") + (
            f". It was not put back into {list_names(lost, 10)}" if lost else ""
        )
