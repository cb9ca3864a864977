"""Finds the accounts and groups that give access which a namespace could not give itself."""

from controller.access.declarations import Account, Declarations
from controller.access.generated import digest
from controller.access.grants import Grant, Source
from controller.access.specs import allows
from controller.api.reasons import Reason
from controller.harness import fail
from controller.ownership.entries import Entry, is_reserved, kind_of, name_of
from controller.ownership.mark import Mark, mark_of
from controller.ownership.ownerstate import OwnerState, owner_state
from lldap import Group, User
from lldap.names import BUILT_IN_GROUPS


def gives_rights(group: Group) -> bool:
    """Tell whether it is one of lldap's built-in groups, also the read-only one."""
    return name_of(group) in BUILT_IN_GROUPS


def privilege_gained(declared: Declarations, namespace: str, entry: Entry) -> str:
    """Say in words why adopting the entry would hand out access, or return an empty text."""
    if isinstance(entry, Group):
        if is_reserved(entry.display_name):
            return "has a name that is reserved for privileged groups"
        return "has members" if declared.mirror.has_members(entry.id) else ""
    account = declared.account(entry)
    for group in declared.groups(account.group_ids):
        reasons = account.record.reasons_for(group)
        if reasons and all(each.source is Source.INCLUDE for each in reasons):
            continue  # The included group is among the others.
        if _was_granted(account, group, namespace) and _is_open(declared, namespace, group):
            continue
        if is_reserved(group.display_name):
            return "is in a built-in group of lldap"
        if _is_foreign(declared, namespace, account, group):
            return "is in a group of another namespace"
    return ""


def may_write(declared: Declarations, namespace: str, entry: Entry) -> bool:
    """Tell whether an object there may change the entry, which has no rights from elsewhere."""
    return not protecting_groups(declared, namespace, entry)


def is_protected(declared: Declarations, account: Account) -> bool:
    """Tell whether the account has an LldapUser that may not change it."""
    owner = account.owner
    return owner is not None and not may_write(declared, owner.namespace, account.user)


def protecting_groups(declared: Declarations, namespace: str, entry: Entry) -> list[str]:
    """Return the built-in groups that keep objects of the namespace from changing the account."""
    if isinstance(entry, Group) or declared.rules.may_write_privileged(namespace):
        return []
    return [
        group.display_name
        for group in declared.groups(declared.mirror.groups_of(entry.id))
        if gives_rights(group)
        and not _is_open(declared, namespace, group)
        and not _was_shared(declared, entry, group, namespace)
    ]


def refuse_protected(declared: Declarations, namespace: str, entry: Entry) -> None:
    """Raise ProtectedAccount unless an object there may change it."""
    if groups := protecting_groups(declared, namespace, entry):
        owner = declared.ownership.owner(entry)
        is_owned = owner is not None and declared.ownership.marked_ours(owner, entry)
        refused = "change or disable it" if is_owned else "take it over or change its groups"
        raise fail(
            Reason.PROTECTED_ACCOUNT,
            f"user {entry.id} is in a built-in group of lldap ({', '.join(groups)}), so this "
            f"object cannot {refused}, and its login stays as it is. Remove it from "
            f"the group in lldap; or, if all of {namespace} may have those privileges, add "
            f"{namespace} to spec.allowedNamespaces of the group's object in the namespace "
            f"{declared.rules.virtual_group_namespace}",
        )


def owner_state_of(declared: Declarations, entry: Entry) -> OwnerState:
    """Return who has the entry, by the operator's caches."""
    is_owned = declared.owner(entry) is not None
    is_named = bool(declared.cache.rivals(kind_of(entry), name_of(entry)))
    return owner_state(entry, declared.rules, is_owned=is_owned, is_named=is_named)


def count_undeclared_privileged(declared: Declarations) -> int:
    """Count the members of built-in groups that have no object, except the operator's account."""
    mirror = declared.mirror
    groups = filter(None, map(mirror.group_by_name, BUILT_IN_GROUPS))
    members = {user for each in groups for user in mirror.members(each.id)}
    users = filter(None, map(mirror.user, members - {declared.rules.own_user}))
    owned = {OwnerState.OWNED, OwnerState.OTHER_CLUSTER, OwnerState.UNWATCHED}
    return sum(owner_state_of(declared, user) not in owned for user in users)


def refuse_own_account(declared: Declarations, user_id: str) -> None:
    """No object may manage the operator's own account."""
    if user_id == declared.rules.own_user:
        raise fail(
            Reason.PROTECTED_ACCOUNT,
            f"{user_id} is the operator's own account in lldap, which no object manages: "
            "use another account",
        )


def _is_open(declared: Declarations, namespace: str, group: Group) -> bool:
    owner = declared.active_owner(group)
    return owner is not None and allows(owner, namespace)


def _direct_reasons(account: Account, group: Group) -> list[Grant]:
    return [each for each in account.record.reasons_for(group) if each.source is not Source.INCLUDE]


def _was_granted(account: Account, group: Group, namespace: str) -> bool:
    return any(each.namespace == namespace for each in _direct_reasons(account, group))


def _was_shared(declared: Declarations, user: User, group: Group, namespace: str) -> bool:
    """Tell whether this operator let the namespace put the account into the built-in group."""
    return any(
        each.shared
        and each.namespace == namespace
        and declared.is_own(each.author or declared.author)
        for each in _direct_reasons(declared.account(user), group)
    )


def _is_foreign(declared: Declarations, namespace: str, account: Account, group: Group) -> bool:
    if _is_open(declared, namespace, group) or _was_granted(account, group, namespace):
        return False
    mark, rules = mark_of(group.attributes), declared.rules
    if isinstance(mark, Mark):
        here = mark.cluster == rules.cluster or mark.cluster in rules.dead_clusters
        return not here or mark.namespace != namespace
    # The group has no object. Only a membership that still exists speaks for its namespace.
    asked = {(each.namespace, each.by) for each in _direct_reasons(account, group)}
    memberships = declared.cache.memberships_of_user(account.user.id)
    return any((each.namespace, digest(each.name)) in asked for each in memberships)
