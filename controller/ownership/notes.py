"""Stores notes in lldap about deleted accounts and about the last admin.

A deleted account has no attributes, so the notes are kept on lldap_admin, the one group that cannot
be deleted. They are values of its attribute `kubernetes-former-owner`:

    deleted <digest of the username> <digest of the address> <uuid>
    last-admin <uuid>

The notes contain no username or address in clear text, because LDAP clients can read attributes.
Older releases keep the notes and ignore them.
"""

import hashlib
from typing import Final

from controller.api.names import FORMER_OWNER_ATTRIBUTE
from lldap import Group, User
from lldap.names import email_key

# This many notes take 43 kB. With MariaDB, lldap can store at most 64 KiB in one attribute.
MAX_NOTES: Final = 500
_LAST_ADMIN: Final = "last-admin "

Notes = tuple[str, ...]


def notes_of(admins: Group) -> Notes:
    """Return the operator's notes that are stored on the group lldap_admin, oldest first."""
    return tuple(admins.attributes.get(FORMER_OWNER_ATTRIBUTE, ()))


def find_deleted(admins: Group, instance: str, username: str, email: str) -> str:
    """Return the uuid from the deletion note for this username and address, or "" without one."""
    if not (notes := notes_of(admins)):
        return ""
    prefix = _deleted_prefix(admins, instance, username, email)
    return next((each.removeprefix(prefix) for each in notes if each.startswith(prefix)), "")


def with_deleted(admins: Group, instance: str, username: str, email: str, uuid: str) -> Notes:
    """Return the notes of lldap_admin, with a note that this account was deleted in lldap.

    It replaces an earlier note for the same username and address. Only the newest MAX_NOTES notes
    are kept.
    """
    return _with_note(admins, _deleted_prefix(admins, instance, username, email), uuid)


def without_account(admins: Group, uuid: str) -> Notes:
    """Return the notes of lldap_admin without those about the account with this uuid.

    An account can have several notes, one for each of its e-mail addresses.
    """
    return tuple(each for each in notes_of(admins) if not each.endswith(f" {uuid}"))


def was_last_admin(admins: Group, user: User) -> bool:
    """Return whether a note names the account as the last admin.

    The operator writes that note before it removes the last admin from lldap_admin, but only if the
    hold is on and the account is not disabled.
    """
    return _LAST_ADMIN + user.uuid in notes_of(admins)


def with_last_admin(admins: Group, user: User) -> Notes:
    """Return the notes of lldap_admin, changed to name this account as the last admin."""
    return _with_note(admins, _LAST_ADMIN, user.uuid)


def _with_note(admins: Group, prefix: str, uuid: str) -> Notes:
    notes = notes_of(admins)
    if prefix + uuid in notes:
        return notes
    return (*(each for each in notes if not each.startswith(prefix)), prefix + uuid)[-MAX_NOTES:]


def _deleted_prefix(admins: Group, instance: str, username: str, email: str) -> str:
    """Return the start of the note for a deleted account, with digests of username and address.

    The uuid of lldap_admin salts the digests, so a precomputed table fits only one lldap server.
    """
    salted = (f"{admins.uuid} {instance} {each}" for each in (username, email_key(email)))
    name, address = (hashlib.sha256(each.encode()).hexdigest()[:16] for each in salted)
    return f"deleted {name} {address} "
