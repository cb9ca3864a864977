"""Finds the included groups that can matter for one account, without a look at the others."""

from collections.abc import Iterator

from controller.access.cacheview import Account, CacheView
from controller.access.specs import group_name_of
from controller.api import LLDAP_GROUP
from controller.ownership.entries import lldap_name_of, name_of
from lldap import Group
from lldap.names import group_key


def names_in_reach(view: CacheView, account: Account) -> set[str]:
    """Return all names of the groups that have to do with the account, and of those above them.

    Any other group neither has the account nor asks for it, so including it says nothing about the
    account. A name too many only costs time.
    """
    found: set[str] = set()
    waiting = list(_own_names(view, account))
    while waiting:
        if (name := waiting.pop()) not in found:
            found.add(name)
            waiting += _related_names(view, name)
    return found


def _own_names(view: CacheView, account: Account) -> Iterator[str]:
    yield from account.named
    yield from map(name_of, view.groups(account.group_ids | account.record.group_ids))
    yield from (group_key(each.name) for each in account.record.all_grants())
    for each in view.cache.memberships_of_user(account.user.id):
        yield group_key(group_name_of(each))
    if isinstance(view.subject_entry, Group):  # The cache may not have its present spec.
        yield name_of(view.subject_entry)


def _related_names(view: CacheView, name: str) -> Iterator[str]:
    """Yield the names of the including groups, and both names of a group that is being renamed."""
    group, cache = view.mirror.group_by_name(name), view.cache
    if group is not None and (owner := view.owner(group)):
        yield lldap_name_of(owner)
    for each in (*cache.by_lldap_name(LLDAP_GROUP, name), *cache.groups_including(name)):
        yield lldap_name_of(each)
        yield from map(name_of, view.ownership.entries(each))
