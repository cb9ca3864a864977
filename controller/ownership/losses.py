"""Describes what a pending deletion will destroy, for events, conditions and commands."""

from controller.ownership.entries import Entry, is_disabled_address
from lldap import User

DECLARED_GROUPS_END = "it leaves its declared groups at once"
"""The phrase with which previews describe the start of an account's brief stay in the bin."""


def describe_loss(entry: Entry, members: int, when: str) -> str:
    """Return a phrase that says what deleting the account or group destroys, and when.

    `when` is a phrase such as "after 5 minutes". `members` is the number of a group's members, and
    is ignored for an account.
    """
    if not isinstance(entry, User):
        return f"{members} {'member loses' if members == 1 else 'members lose'} the group {when}"
    return f"its password is destroyed {'already' if is_disabled_address(entry.email) else when}"
