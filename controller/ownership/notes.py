"""What lldap remembers of accounts that cannot carry it themselves.

The notes are values of the attribute kubernetes-former-owner of lldap_admin, the one group that
cannot be deleted. Older releases keep and ignore them.

    deleted <digest of the username> <digest of the address> <uuid>
    last-admin <uuid>

Every LDAP reader sees attributes, so a note has neither a name nor an address.
"""

import hashlib
from typing import Final

from controller.api.names import FORMER_OWNER_ATTRIBUTE
from lldap import Group, User
from lldap.names import email_key

MAX_NOTES: Final = 500  # They take 43 kB, and MariaDB keeps 64 KiB of an attribute.
_LAST_ADMIN: Final = "last-admin "

Notes = tuple[str, ...]


def notes_of(admins: Group) -> Notes:
    """Return the notes of the group lldap_admin, oldest first."""
    return tuple(admins.attributes.get(FORMER_OWNER_ATTRIBUTE, ()))


def find_deleted(admins: Group, instance: str, username: str, email: str) -> str:
    """Return the uuid of this person's account if somebody deleted it in lldap, or else ""."""
    if not (notes := notes_of(admins)):
        return ""
    prefix = _deleted_prefix(admins, instance, username, email)
    return next((each.removeprefix(prefix) for each in notes if each.startswith(prefix)), "")


def with_deleted(admins: Group, instance: str, username: str, email: str, uuid: str) -> Notes:
    """Return the notes with that of a deleted account."""
    return _with_note(admins, _deleted_prefix(admins, instance, username, email), uuid)


def without_account(admins: Group, uuid: str) -> Notes:
    """Return the notes of the other accounts. An account has a note for each of its addresses."""
    return tuple(each for each in notes_of(admins) if not each.endswith(f" {uuid}"))


def was_last_admin(admins: Group, user: User) -> bool:
    """Tell whether the operator took this account out of the group when no other admin was left."""
    return _LAST_ADMIN + user.uuid in notes_of(admins)


def with_last_admin(admins: Group, user: User) -> Notes:
    """Return the notes with the account as the last admin."""
    return _with_note(admins, _LAST_ADMIN, user.uuid)


def _with_note(admins: Group, prefix: str, uuid: str) -> Notes:
    notes = notes_of(admins)
    if prefix + uuid in notes:
        return notes
    return (*(each for each in notes if not each.startswith(prefix)), prefix + uuid)[-MAX_NOTES:]


def _deleted_prefix(admins: Group, instance: str, username: str, email: str) -> str:
    """The group's uuid salts the digests, so that a table of them fits only one lldap."""
    salted = (f"{admins.uuid} {instance} {each}" for each in (username, email_key(email)))
    name, address = (hashlib.sha256(each.encode()).hexdigest()[:16] for each in salted)
    return f"deleted {name} {address} "
