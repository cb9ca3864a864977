"""Accounts and groups that give access which a namespace could not give itself."""

from controller.access.declarations import Account, Declarations
from controller.access.grants import Source
from controller.access.specs import allows
from controller.api.reasons import Reason
from controller.harness import fail
from controller.ownership.entries import Entry, is_reserved, name_of
from controller.ownership.mark import Mark, mark_of
from lldap import Group, User
from lldap.names import BUILT_IN_GROUPS


def gives_rights(group: Group) -> bool:
    """Whether it is one of lldap's built-in groups, also the read-only one."""
    return name_of(group) in BUILT_IN_GROUPS


def privilege_gained(declared: Declarations, namespace: str, entry: Entry) -> str:
    """Why adopting the entry would hand out access, in words; empty if it would not."""
    if isinstance(entry, Group):
        if is_reserved(entry.display_name):
            return "has a name by which lldap gives rights"
        return "has members" if declared.mirror.has_members(entry.id) else ""
    account = declared.account(entry)
    for group in declared.groups(account.group_ids):
        grant = account.grant(group)
        if grant is not None and grant.source is Source.INCLUDE:
            continue  # the included group is among the others
        if _was_granted(account, group, namespace) and _is_open(declared, namespace, group):
            continue
        if is_reserved(group.display_name):
            return "is in a built-in group of lldap"
        if _is_foreign(declared, namespace, account, group):
            return "is in a group of another namespace"
    return ""


def may_write(declared: Declarations, namespace: str, entry: Entry) -> bool:
    """Whether an object there may change it: an account has no rights but from that namespace."""
    return not protecting_groups(declared, namespace, entry)


def protecting_groups(declared: Declarations, namespace: str, entry: Entry) -> list[str]:
    """The built-in groups that keep objects of the namespace from changing the account."""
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
        raise fail(
            Reason.PROTECTED_ACCOUNT,
            f"user {entry.id} is in a built-in group of lldap ({', '.join(groups)}), so this "
            "object cannot change or disable it, and its login stays as it is. Take it out of the "
            f"group in lldap; or, if all of {namespace} may have those rights, add {namespace} to "
            "spec.allowedNamespaces of the group's object in the namespace "
            f"{declared.rules.virtual_group_namespace}",
        )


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


def _was_granted(account: Account, group: Group, namespace: str) -> bool:
    grant = account.grant(group)
    return grant is not None and grant.namespace == namespace


def _was_shared(declared: Declarations, user: User, group: Group, namespace: str) -> bool:
    grant = declared.account(user).grant(group)
    return grant is not None and grant.shared and grant.namespace == namespace


def _is_foreign(declared: Declarations, namespace: str, account: Account, group: Group) -> bool:
    if _is_open(declared, namespace, group) or _was_granted(account, group, namespace):
        return False
    mark, rules = mark_of(group.attributes), declared.rules
    if isinstance(mark, Mark):
        here = mark.cluster == rules.cluster or mark.cluster in rules.dead_clusters
        return not here or mark.namespace != namespace
    return account.grant(group) is not None
