"""Whether an account belongs in a group, and why."""

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from controller.access.declarations import Account, Declarations
from controller.access.direct import DirectRules
from controller.access.grants import Grant, Source
from controller.access.privileges import gives_rights, may_write
from controller.access.specs import allows, has_expired, included_groups, is_exact
from controller.access.verdict import Cause, Decision, Verdict
from controller.access.views import is_view
from controller.api.group import MAX_INCLUDE_DEPTH
from controller.kubernetes.resource import Resource, in_dry_run
from controller.ownership.entries import claim_of, is_built_in
from controller.ownership.mark import Mark, mark_of
from lldap import Group
from lldap.names import group_key


def decide(declared: Declarations, account: Account, group: Group) -> Decision:
    """The one function that decides memberships.

    It does no I/O. Its cost follows the account's objects and the groups that `group` includes.
    """
    if account.user.id == declared.rules.own_user:
        return Decision(group, Verdict.IGNORE)
    rules = DirectRules(declared, account, group)
    owner, grant = account.active_owner, rules.grant
    if account.disabled and owner and (grant or may_write(declared, owner.namespace, account.user)):
        decision = Decision(group, Verdict.LEAVE, Cause.DISABLED, owner)
    else:
        decision = _with_included_groups(declared, account, rules.decide(), grant)
    if decision.verdict is Verdict.JOIN and account.disabled:
        return replace(decision, verdict=Verdict.KEEP, grant=grant)
    if decision.verdict is Verdict.LEAVE and _is_protected(declared, group, grant):
        return replace(decision, verdict=Verdict.IGNORE, cause=Cause.PROTECTED)
    return decision


def is_stranger(declared: Declarations, account: Account, decision: Decision) -> bool:
    """Whether exactMembers of the group takes the account out."""
    group, user = decision.group, account.user
    owner = declared.active_owner(group)
    if owner is None or not is_exact(owner) or decision.is_declared:
        return False
    # A written membership spares even an account that has no LldapUser, such as lldap's admin.
    listed = declared.memberships(user.id, group.display_name)
    return not (
        user.id == declared.rules.own_user
        or any(spares(declared, each, owner) for each in listed)
        or (gives_rights(group) and _is_managed_elsewhere(declared, account))
    )


def spares(declared: Declarations, membership: Resource, group: Resource) -> bool:
    """Whether the membership keeps exactMembers of the group from taking its user out."""
    return membership.namespace == group.namespace and not (
        is_view(membership) or in_dry_run(membership) or has_expired(membership, declared.now)
    )


def _is_managed_elsewhere(declared: Declarations, account: Account) -> bool:
    """Whether its objects are in another cluster, or in a namespace that is not watched."""
    mark, rules = mark_of(account.user.attributes), declared.rules
    if not isinstance(mark, Mark):
        return False
    if mark.cluster == rules.cluster:
        return not rules.watches(mark.namespace)
    return mark.cluster not in rules.dead_clusters


def _is_protected(declared: Declarations, group: Group, grant: Grant | None) -> bool:
    """Whether the group has become a built-in one, out of reach of the namespace that granted."""
    if grant is None or grant.shared or not is_built_in(group.display_name):
        return False
    owner = declared.owner(group)
    return not (
        declared.rules.hands_out_rights(grant.namespace)
        or (owner is not None and allows(owner, grant.namespace))
    )


# --- included groups ---------------------------------------------------------------------------


class _Included(NamedTuple):
    """A group under the name by which it is included. Unless it `adds`, it only keeps members."""

    group: Group
    name: str
    adds: bool
    above: Group | None = None
    """The nearest group on the way down that adds, and that the account is in."""


def _with_included_groups(
    declared: Declarations, account: Account, direct: Decision, grant: Grant | None
) -> Decision:
    group, is_member = direct.group, direct.group.id in account.group_ids
    if direct.verdict is Verdict.JOIN or (direct.is_declared and is_member):
        return direct
    owner = declared.active_owner(group)
    was_included = grant is not None and grant.source is Source.INCLUDE
    if owner is None:
        return (
            Decision(group, Verdict.KEEP, Cause.INCLUDED, None, grant) if was_included else direct
        )
    found = _find_included(declared, account, group)
    if found is None or not (is_member or found[1].adds):
        # A name in spec.groups that waits for admission takes over in a moment, or is refused.
        ends = was_included and direct.verdict is not Verdict.KEEP
        return Decision(group, Verdict.LEAVE, Cause.NOT_INCLUDED, owner) if ends else direct
    first, last = found
    if direct.cause is Cause.NOT_ALLOWED and not last.adds:
        return direct  # else a namespace could stay in by deleting the object of its own group
    record = direct.grant  # a member that was there before stays when it leaves the included group
    if was_included or not is_member or direct.verdict is Verdict.LEAVE:
        record = Grant(
            source=Source.INCLUDE,
            group_id=group.id,
            group_uuid=group.uuid,
            given=True,
            namespace=owner.namespace,
            by=str(first.group.id),
            name=first.name,
        )
    elif not last.adds:
        return direct
    verdict = Verdict.JOIN if last.adds else Verdict.KEEP
    return Decision(group, verdict, Cause.INCLUDED, owner, record, last.group)


def _find_included(
    declared: Declarations, account: Account, top: Group
) -> tuple[_Included, _Included] | None:
    """The first and the last step down to a group of which the account is a direct member.

    A membership that came by inclusion does not count, so a cycle keeps nobody in by itself.
    """
    level = [(each, each) for each in _children(declared, account, top)]
    seen, keeping = {top.id}, None
    for _ in range(MAX_INCLUDE_DEPTH):
        below = []
        for first, last in sorted(level, key=lambda way: not way[1].adds):
            if last.group.id in seen:
                continue
            seen.add(last.group.id)
            verdict = _passed_up(declared, account, last.group)
            if verdict is Verdict.JOIN and last.adds:
                return first, last
            if verdict is Verdict.JOIN and last.above:  # whom that one keeps, it passes up
                return first, last._replace(group=last.above, adds=True)
            if verdict is not None:
                keeping = keeping or (first, last._replace(adds=False))
            is_member = last.group.id in account.group_ids
            above = last.group if last.adds and is_member else last.above
            below += [
                (first, child._replace(adds=child.adds and last.adds, above=above))
                for child in _children(declared, account, last.group)
                # Nobody is kept through a group that it neither is in nor will join.
                if is_member or (child.adds and not account.disabled)
            ]
        if not below:
            break
        level = below
    return keeping


def _children(declared: Declarations, account: Account, parent: Group) -> Iterator[_Included]:
    owner, grant = declared.active_owner(parent), account.grant(parent)
    if owner is None:
        return
    was_included = grant is not None and grant.source is Source.INCLUDE and grant.by.isdecimal()
    former = declared.mirror.group(int(grant.by)) if grant and was_included else None
    for name in included_groups(owner):
        group = declared.mirror.group_by_name(name)
        adds = group is not None and not owner.deleting
        if group is None and grant and former and _is_renamed(declared, former, grant, name):
            group = former
        if group is None:
            continue
        child = declared.owner(group)
        if child is None:
            yield _Included(group, name, adds and declared.is_open_to_all(group))
        elif allows(owner, child.namespace):
            yield _Included(group, name, adds)


def _is_renamed(declared: Declarations, group: Group, grant: Grant, name: str) -> bool:
    """Whether `name` is the one that the included group had, or is about to get."""
    owner = declared.owner(group)
    return group_key(name) in {group_key(grant.name), owner and claim_of(owner)}


def _passed_up(declared: Declarations, account: Account, group: Group) -> Verdict | None:
    """What the account's direct membership of `group` means for groups that include it."""
    direct = DirectRules(declared, account, group).decide()
    if direct.verdict is Verdict.JOIN:
        return Verdict.JOIN
    waits = Verdict.KEEP if direct.cause is Cause.UNADMITTED else None
    if direct.verdict is Verdict.LEAVE or group.id not in account.group_ids:
        return waits
    if direct.grant and direct.grant.source is Source.INCLUDE and declared.active_owner(group):
        return waits
    return Verdict.KEEP if is_stranger(declared, account, direct) else Verdict.JOIN
