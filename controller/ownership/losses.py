"""Says what a coming deletion destroys, in the same words for events, conditions and commands."""

from controller.ownership.entries import Entry, is_disabled_address
from lldap import User


def describe_loss(entry: Entry, members: int, when: str) -> str:
    """Say what is lost `when`, such as "after 5 minutes". `members` counts those of a group."""
    if not isinstance(entry, User):
        return f"{members} {'member loses' if members == 1 else 'members lose'} the group {when}"
    return f"its password is destroyed {'already' if is_disabled_address(entry.email) else when}"
