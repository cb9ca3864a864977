"""Recognises an account whose owner attribute was copied from another account.

From 0.6.4 on, lldap keeps the custom attributes of an entry that `ldapadd` sends. An account that
is made from another account's LDIF therefore names the LldapUser of the original as its owner.
"""

from controller.api import webui
from controller.api.names import OWNER_ATTRIBUTE
from controller.harness import Resource
from controller.ownership.entries import Entry, lldap_name_of, name_of
from lldap import User


def describe_copied_owner(entry: Entry, owner: Resource | None) -> tuple[str, str] | None:
    """Return the problem and its remedy if `owner` has another username than the account.

    `owner` is the object that the entry's owner attribute names, or None if there is no such
    object. The result is None for a group, because an LldapGroup may be about to rename its group.
    """
    if owner is None or not isinstance(entry, User) or lldap_name_of(owner) == name_of(entry):
        return None
    problem = (
        f"its attribute {OWNER_ATTRIBUTE} names LldapUser {owner.key}, which has the username "
        f"{lldap_name_of(owner)}. The value was probably copied from that account"
    )
    return problem, webui.clear_field("Users", entry.id, OWNER_ATTRIBUTE)
