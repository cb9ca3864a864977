"""Finds the members of lldap's built-in groups whom no object has put there."""

from controller.access.cacheview import CacheView
from controller.access.plan import decide_one
from controller.access.privileges import gives_privileges, owner_state_of
from controller.ownership.ownerstate import OwnerState
from lldap import Group, User
from lldap.names import BUILT_IN_GROUPS


def undeclared_built_in_groups(view: CacheView, user: User) -> list[Group]:
    """Return the account's built-in groups that no object asks for, as after a click in lldap."""
    account = view.account(user)
    groups = filter(gives_privileges, view.groups(account.group_ids))
    return [group for group in groups if not decide_one(view, account, group).is_declared]


def count_undeclared_privileged(view: CacheView) -> int:
    """Count the members of built-in groups that lack an LldapUser or an object for that group.

    The operator's own account is left out. So are the accounts of other clusters and instances,
    because this operator cannot see their objects.
    """
    mirror = view.mirror

    def is_undeclared(user: User) -> bool:
        state = owner_state_of(view, user)
        if state is OwnerState.OWNED:
            return bool(undeclared_built_in_groups(view, user))
        return state not in {OwnerState.OTHER_CLUSTER, OwnerState.UNWATCHED}

    groups = filter(None, map(mirror.group_by_name, BUILT_IN_GROUPS))
    members = {user for each in groups for user in mirror.members(each.id)}
    users = filter(None, map(mirror.user, members - {view.settings.own_user}))
    return sum(map(is_undeclared, users))
