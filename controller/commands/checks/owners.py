"""Finds lldap accounts and groups by their owner attribute, and describes them in messages.

The owner attribute (`kubernetes-owner`) either names the object that owns the account or group, or
holds an invitation, which lets one named object adopt it.
"""

from collections.abc import Iterator

from controller.api.commands import folder_command
from controller.configuration.settings import Settings
from controller.ownership.losses import describe_loss
from controller.ownership.ownerattribute import Invitation, OwnerAttribute, parse_owner
from controller.ownership.recyclestate import RecycleState, format_time
from lldap import Directory, Group, GroupWithMembers, User


def owned_entries(
    directory: Directory, settings: Settings
) -> Iterator[tuple[User | Group, OwnerAttribute]]:
    """Yield the accounts and groups whose owner attribute names this operator's objects.

    Each is paired with its parsed owner attribute.
    """
    targets: list[User | Group] = [*directory.users, *directory.groups]
    for target in targets:
        owner_attr = parse_owner(target.attributes)
        if isinstance(owner_attr, OwnerAttribute) and settings.is_responsible_for(
            owner_attr.cluster, owner_attr.instance
        ):
            yield target, owner_attr


def invited(directory: Directory, instance: str) -> Iterator[tuple[User | Group, Invitation]]:
    """Yield the accounts and groups that an object of `instance` is invited to adopt.

    Each is paired with the invitation from its owner attribute.
    """
    targets: list[User | Group] = [*directory.users, *directory.groups]
    for target in targets:
        owner_attr = parse_owner(target.attributes)
        if isinstance(owner_attr, Invitation) and owner_attr.instance == instance:
            yield target, owner_attr


def describe_coming_loss(entry: User | Group, state: RecycleState) -> str:
    """Describe what an account or group in the recycle bin is about to lose, and when.

    An account loses its password and a group loses its members, normally when the deletion delay
    ends. For a held deletion, the text names only the confirmation as the time, although the
    account's spec.expiresAt can end the hold earlier.
    """
    members = len(entry.members) if isinstance(entry, GroupWithMembers) else 0
    when = "when you confirm" if state.held else f"at {format_time(state.lock_out_at)}"
    return describe_loss(entry, members, when)


def how_to_restore(state: RecycleState) -> str:
    """Return advice on how to restore an account or group from the recycle bin.

    The advice includes the `adopt` command, which writes the manifest again if its file is lost.
    """
    adopt = folder_command("adopt", state.name, instance=state.owner_attr.instance)
    return f"To restore it, apply its file, or the one that {adopt} writes"


def label_of(target: User | Group) -> str:
    """Return "user NAME" or "group NAME", for use in a message."""
    return f"user {target.id}" if isinstance(target, User) else f"group {target.display_name}"
