"""Finds and describes the users and groups of lldap that have an owner or an invitation."""

from collections.abc import Collection, Iterator

from controller.api.commands import folder_command
from controller.ownership.losses import describe_loss
from controller.ownership.ownerattribute import Invitation, OwnerAttribute, parse_owner
from controller.ownership.recyclestate import RecycleState, format_time
from lldap import Directory, Group, GroupWithMembers, User


def owned_entries(
    directory: Directory, instance: str, clusters: Collection[str]
) -> Iterator[tuple[User | Group, OwnerAttribute]]:
    """Yield the users and groups that have marks of one instance of these clusters."""
    targets: list[User | Group] = [*directory.users, *directory.groups]
    for target in targets:
        owner_attr = parse_owner(target.attributes)
        if (
            isinstance(owner_attr, OwnerAttribute)
            and owner_attr.instance == instance
            and owner_attr.cluster in clusters
        ):
            yield target, owner_attr


def invited(directory: Directory, instance: str) -> Iterator[tuple[User | Group, Invitation]]:
    """Yield the users and groups that have an invitation for an object of the instance."""
    targets: list[User | Group] = [*directory.users, *directory.groups]
    for target in targets:
        owner_attr = parse_owner(target.attributes)
        if isinstance(owner_attr, Invitation) and owner_attr.instance == instance:
            yield target, owner_attr


def describe_coming_loss(entry: User | Group, state: RecycleState) -> str:
    """Say what the end of an entry's delay in the recycle bin destroys, and when."""
    members = len(entry.members) if isinstance(entry, GroupWithMembers) else 0
    when = "when you confirm" if state.held else f"at {format_time(state.lock_out_at)}"
    return describe_loss(entry, members, when)


def how_to_restore(state: RecycleState) -> str:
    """Say how an entry leaves the recycle bin, also if its file is lost."""
    adopt = folder_command("adopt", state.name, instance=state.owner_attr.instance)
    return f"To restore it, apply its file, or the one that {adopt} writes"


def label_of(target: User | Group) -> str:
    """Name the user or group for a message."""
    return f"user {target.id}" if isinstance(target, User) else f"group {target.display_name}"
