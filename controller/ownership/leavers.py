"""Decides whether the person of an LldapUser was deleted in lldap. It does no I/O."""

from controller.api import PasswordPolicy
from controller.api.names import RECREATE_ANNOTATION
from controller.configuration.settings import Settings
from controller.harness import Resource
from controller.ownership.entries import Entry, lldap_name_of
from controller.ownership.notes import find_deleted
from controller.ownership.ownerattribute import Invitation, parse_owner
from lldap import Mirror, User
from lldap.names import LLDAP_ADMIN, email_key

_OF_PEOPLE = (PasswordPolicy.IGNORE, PasswordPolicy.INITIAL_ONLY, PasswordPolicy.GENERATE_ONCE)


def noted_uuid(settings: Settings, mirror: Mirror, user: Resource) -> str:
    """Return the uuid in lldap's note for the object's username and address, if it has one."""
    admins, email = mirror.group_by_name(LLDAP_ADMIN), str(user.spec.get("email", ""))
    return find_deleted(admins, settings.instance, lldap_name_of(user), email) if admins else ""


def former_uuid(settings: Settings, mirror: Mirror, user: Resource) -> str:
    """Return the uuid of the person's account if no new account may replace it unasked.

    The status knows it until the note is written. It needs no valid signature, because a forged one
    only holds an account back. A note counts whatever the setting says by now.
    """
    is_guarded = (
        not settings.recreate_deleted_accounts and user.spec.get("passwordPolicy") in _OF_PEOPLE
    )
    if is_guarded and user.recorded.get("server") == mirror.server_uuid:
        return user.recorded.get("uuid") or noted_uuid(settings, mirror, user)
    return noted_uuid(settings, mirror, user)


def stays_deleted(settings: Settings, mirror: Mirror, user: Resource) -> bool:
    """Tell whether an object without an account has to wait for `recreate`.

    The annotation names the lost account, so one that stays behind brings no later one back.
    """
    return former_uuid(settings, mirror, user) not in {
        "",
        user.annotations.get(RECREATE_ANNOTATION),
    }


def is_namesake(settings: Settings, mirror: Mirror, user: Resource, entry: Entry) -> bool:
    """Tell whether the account is another person's, who has the username of the deleted one."""
    owner_attr = parse_owner(entry.attributes)
    return (
        isinstance(entry, User)
        and email_key(entry.email) != email_key(str(user.spec.get("email", "")))
        and former_uuid(settings, mirror, user) not in {"", entry.uuid}
        and not (isinstance(owner_attr, Invitation) and owner_attr.key == user.key)
    )
