"""Finds the people who can still administer lldap."""

from controller.access.specs import has_disabled_address
from controller.ownership.notes import was_last_admin
from controller.ownership.recyclestate import recycle_state
from lldap import Mirror
from lldap.names import LLDAP_ADMIN

NO_ADMIN_LEFT = "lldap has no admin besides the operator's own account"
WAY_BACK = "docs/run/locked-out.md"


def other_admins(mirror: Mirror, own_user: str) -> set[str]:
    """Return the members of lldap_admin, without the operator and locked-out accounts."""
    group = mirror.group_by_name(LLDAP_ADMIN)
    users = filter(None, map(mirror.user, mirror.members(group.id) if group else ()))
    return {each.id for each in users if each.id != own_user and not has_disabled_address(each)}


def is_last_admin(mirror: Mirror, own_user: str, user_id: str) -> bool:
    """Return whether the account is an admin, and all other admins are in the recycle bin.

    The operator's own account and locked-out accounts are not counted as admins.

    An account also counts if the operator noted it as the last admin when it left lldap_admin. That
    is needed when an LldapUser and its LldapMembership are deleted together, because the membership
    can end first.
    """
    admins = other_admins(mirror, own_user)
    group, user = mirror.group_by_name(LLDAP_ADMIN), mirror.user(user_id)
    was_last = group is not None and user is not None and was_last_admin(group, user)
    return (user_id in admins or was_last) and all(
        map(recycle_state, filter(None, map(mirror.user, admins - {user_id})))
    )
