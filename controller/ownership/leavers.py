"""Detects that the account of an LldapUser was deleted directly in lldap.

With LLDAP_RECREATE_DELETED_ACCOUNTS=false, the operator does not create a person's deleted account
again until the annotation `recreate` requests it. This module does no I/O.
"""

from controller.api import PasswordPolicy
from controller.api.names import RECREATE_ANNOTATION
from controller.configuration.settings import Settings
from controller.harness import Resource
from controller.ownership.entries import Entry, lldap_name_of
from controller.ownership.notes import find_deleted
from controller.ownership.ownerattribute import Invitation, parse_owner
from controller.ownership.status import OwnershipStatus
from lldap import Mirror, User
from lldap.names import LLDAP_ADMIN, email_key

_OF_PEOPLE = (PasswordPolicy.IGNORE, PasswordPolicy.INITIAL_ONLY, PasswordPolicy.GENERATE_ONCE)


def noted_uuid(settings: Settings, mirror: Mirror, user: Resource) -> str:
    """Return the uuid of the LldapUser's deleted account as recorded in lldap, or "".

    The deletion is recorded on the group lldap_admin, by username and e-mail address (`notes.py`).
    """
    admins = mirror.group_by_name(LLDAP_ADMIN)
    email = str(user.spec.get("email", ""))
    return find_deleted(admins, settings.instance, lldap_name_of(user), email) if admins else ""


def former_uuid(settings: Settings, mirror: Mirror, user: Resource) -> str:
    """Return the uuid of the LldapUser's account if it must not be re-created automatically.

    The result is empty if the operator may create a new account. The uuid comes from status.uuid,
    or from the note about the deletion that the operator stores on the group lldap_admin. The
    signature of the status is not checked. An existing note counts even if
    LLDAP_RECREATE_DELETED_ACCOUNTS has been turned on since.
    """
    is_guarded = (
        not settings.recreate_deleted_accounts and user.spec.get("passwordPolicy") in _OF_PEOPLE
    )
    status = OwnershipStatus(user.recorded)
    if is_guarded and status.is_from_server(mirror.server_uuid):
        return status.uuid or noted_uuid(settings, mirror, user)
    return noted_uuid(settings, mirror, user)


def stays_deleted(settings: Settings, mirror: Mirror, user: Resource) -> bool:
    """Return whether the LldapUser's deleted account must wait for the annotation `recreate`.

    The annotation must hold the uuid of the deleted account. So an annotation that is left on the
    object does not re-create the account after a second deletion.
    """
    return former_uuid(settings, mirror, user) not in {
        "",
        user.annotations.get(RECREATE_ANNOTATION),
    }


def describe_recreation(mirror: Mirror, user: Resource) -> str:
    """Return a clause that says why the LldapUser's deleted account was created again."""
    status = OwnershipStatus(user.recorded)
    policy = user.spec.get("passwordPolicy", PasswordPolicy.MANAGE)
    if user.annotations.get(RECREATE_ANNOTATION) == status.uuid:
        return f"the annotation {RECREATE_ANNOTATION} asked for it"
    if not status.is_from_server(mirror.server_uuid):
        return "lldap has a new database"
    if policy in _OF_PEOPLE:
        return "LLDAP_RECREATE_DELETED_ACCOUNTS is true"
    return (
        f"its passwordPolicy is {policy}, as for an application. An account stays deleted only "
        "with InitialOnly, GenerateOnce or Ignore"
    )


def is_namesake(settings: Settings, mirror: Mirror, user: Resource, entry: Entry) -> bool:
    """Return whether the account has the LldapUser's username but belongs to another person.

    That is assumed if the LldapUser's own account was deleted in lldap, and this account has
    another uuid and another e-mail address. An invitation for the LldapUser overrides this. The
    result is also False if the operator may re-create the deleted account (see `former_uuid`).
    """
    owner_attr = parse_owner(entry.attributes)
    return (
        isinstance(entry, User)
        and email_key(entry.email) != email_key(str(user.spec.get("email", "")))
        and former_uuid(settings, mirror, user) not in {"", entry.uuid}
        and not (isinstance(owner_attr, Invitation) and owner_attr.key == user.key)
    )
