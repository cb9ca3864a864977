"""From decisions to what has to change for one account."""

from collections.abc import Collection, Iterable
from dataclasses import dataclass

from controller.access.decision import decide, is_stranger
from controller.access.declarations import Account, Declarations
from controller.access.grants import LOGOUT_DUE, Grant, Source, parse_grants, stored_values
from controller.access.privileges import gives_rights
from controller.access.verdict import Cause, Decision, Verdict
from controller.ownership.entries import claim_of, name_of
from lldap import Group, User


@dataclass(frozen=True, slots=True)
class AccessPlan:
    """What differs between the decisions for an account and lldap."""

    account: Account
    decisions: list[Decision]
    leave: list[Decision]
    """Also where only the record is left: the account's sessions may still have to end."""
    join: list[Decision]
    """Direct memberships first."""
    grants: dict[int, Grant]
    """The record as it must be before anything is joined."""

    @property
    def changes_record(self) -> bool:
        """Whether the attribute has to be written."""
        return self.grants != parse_grants(stored_values(self.account.user))

    @property
    def joined_groups(self) -> set[str]:
        """The names of the groups that the account is in because an object asks for it."""
        groups = (each.group for each in self.decisions if each.is_declared)
        return {name_of(group) for group in groups if group.id in self.account.group_ids}

    def __bool__(self) -> bool:
        return bool(self.leave or self.join) or self.changes_record


def plan_access(
    declared: Declarations,
    user: User,
    groups: Collection[Group] | None = None,
    *,
    exact: Group | None = None,
) -> AccessPlan:
    """Plan for `groups` and those that include them; None is all that concern the account.

    If the account is a stranger in `exact`, it leaves that group.
    """
    account = declared.account(user)
    scope = _with_including_groups(
        declared, account, _groups_of(declared, account) if groups is None else groups
    )
    decisions = [_decide(declared, account, group, exact) for group in scope]
    grants = dict(account.grants)
    leave: list[Decision] = []
    join: list[Decision] = []
    for decision in sorted(decisions, key=lambda each: each.cause is Cause.INCLUDED):
        group_id, recorded = decision.group.id, account.grant(decision.group)
        is_member = group_id in account.group_ids
        is_granted = recorded is not None and recorded.source is not Source.SESSION
        has_left = not is_member and _is_left_over(account, decision)
        if decision.verdict is Verdict.LEAVE or has_left:
            if is_member or is_granted or has_left:
                leave.append(decision)
            continue
        if decision.verdict is Verdict.JOIN and not is_member:
            if not _is_due(declared, account, decision, join):
                continue
            join.append(decision)
        if decision.grant is not None:
            grants[group_id] = decision.grant
        elif is_granted:
            del grants[group_id]
    return AccessPlan(account, decisions, leave, join, grants)


def open_sessions(declared: Declarations, account: Account) -> list[Decision]:
    """The built-in groups that the account has left without a logout."""
    noted = {key for key, each in account.grants.items() if each.source is Source.SESSION}
    return [Decision(group, Verdict.LEAVE) for group in declared.groups(noted - account.group_ids)]


def _decide(
    declared: Declarations, account: Account, group: Group, exact: Group | None
) -> Decision:
    decision = decide(declared, account, group)
    if exact is not None and exact.id == group.id and is_stranger(declared, account, decision):
        return Decision(group, Verdict.LEAVE, Cause.NOT_EXACT, declared.owner(group))
    return decision


def _is_left_over(account: Account, decision: Decision) -> bool:
    """Whether what is recorded for a group that the account is not in remains of a revocation."""
    recorded = account.grant(decision.group)
    if recorded is None:
        return False
    if recorded.source is Source.SESSION:
        return recorded.by == LOGOUT_DUE
    if decision.grant is None and gives_rights(decision.group):
        return True  # only a revocation erases it: its sessions may still be open
    # Memory and status may still have the last grant when the operator itself has erased it.
    return decision.verdict is not Verdict.JOIN and not stored_values(account.user)


def _is_due(
    declared: Declarations, account: Account, decision: Decision, joined: list[Decision]
) -> bool:
    """Any pass revokes. But a pass grants only what its own object asks for, and what follows."""
    if decision.through is not None:
        through = decision.through.id
        return through in account.group_ids or any(each.group.id == through for each in joined)
    return declared.is_subject(decision.source) or (
        decision.cause is Cause.GROUPS and declared.is_subject(account.owner)
    )


def _groups_of(declared: Declarations, account: Account) -> list[Group]:
    named = map(declared.mirror.group_by_name, account.named)
    return [*declared.groups(account.group_ids.union(account.grants)), *filter(None, named)]


def _with_including_groups(
    declared: Declarations, account: Account, groups: Collection[Group]
) -> Iterable[Group]:
    if not groups:
        return ()
    above = declared.cache.groups_above(map(name_of, groups))
    including = filter(None, (declared.mirror.group_by_name(claim_of(each)) for each in above))
    granted = (each.group_id for each in account.grants.values() if each.source is Source.INCLUDE)
    return {each.id: each for each in (*groups, *including, *declared.groups(granted))}.values()
