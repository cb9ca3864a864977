"""Decides whether the person of an LldapUser was deleted in lldap. It does no I/O."""

from controller.api import PasswordPolicy
from controller.api.names import RECREATE_ANNOTATION
from controller.configuration.rules import Rules
from controller.harness import Resource
from controller.ownership.entries import Entry, claim_of
from controller.ownership.mark import Invitation, mark_of
from controller.ownership.notes import find_deleted
from lldap import Mirror, User
from lldap.names import LLDAP_ADMIN, email_key

_OF_PEOPLE = (PasswordPolicy.IGNORE, PasswordPolicy.INITIAL_ONLY, PasswordPolicy.GENERATE_ONCE)


def noted_uuid(rules: Rules, mirror: Mirror, user: Resource) -> str:
    """Return the uuid in lldap's note for the object's username and address, if it has one."""
    admins, email = mirror.group_by_name(LLDAP_ADMIN), str(user.spec.get("email", ""))
    return find_deleted(admins, rules.instance, claim_of(user), email) if admins else ""


def former_uuid(rules: Rules, mirror: Mirror, user: Resource) -> str:
    """Return the uuid of the person's account if no new account may replace it unasked.

    The status knows it until the note is written. It needs no valid signature, because a forged one
    only holds an account back. A note counts whatever the setting says by now.
    """
    is_guarded = (
        not rules.recreate_deleted_accounts and user.spec.get("passwordPolicy") in _OF_PEOPLE
    )
    if is_guarded and user.recorded.get("server") == mirror.server_uuid:
        return user.recorded.get("uuid") or noted_uuid(rules, mirror, user)
    return noted_uuid(rules, mirror, user)


def stays_deleted(rules: Rules, mirror: Mirror, user: Resource) -> bool:
    """Tell whether an object without an account has to wait for `recreate`.

    The annotation names the lost account, so one that stays behind brings no later one back.
    """
    return former_uuid(rules, mirror, user) not in {"", user.annotations.get(RECREATE_ANNOTATION)}


def is_namesake(rules: Rules, mirror: Mirror, user: Resource, entry: Entry) -> bool:
    """Tell whether the account is another person's, who has the username of the deleted one."""
    mark = mark_of(entry.attributes)
    return (
        isinstance(entry, User)
        and email_key(entry.email) != email_key(str(user.spec.get("email", "")))
        and former_uuid(rules, mirror, user) not in {"", entry.uuid}
        and not (isinstance(mark, Invitation) and mark.key == user.key)
    )
