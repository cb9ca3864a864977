"""Turns the decisions for one account into what has to change in lldap."""

from collections.abc import Collection
from dataclasses import dataclass, replace

from controller.access.cacheview import Account, CacheView
from controller.access.decision import decide, decide_all
from controller.access.facts import AccountFacts
from controller.access.gather import gather_facts
from controller.access.grants import (
    LOGOUT_DUE,
    GrantRecord,
    Source,
    parse_record,
    stored_values,
)
from controller.access.privileges import gives_privileges, is_protected
from controller.access.verdict import Cause, Decision, GrantState, Verdict
from controller.ownership.entries import lldap_name_of, name_of
from lldap import Group, User


@dataclass(frozen=True, slots=True)
class AccessPlan:
    """Holds what differs between the decisions for an account and lldap."""

    account: Account
    facts: AccountFacts
    decisions: list[Decision]
    leave: list[Decision]
    """This includes groups of which only the record is left, for sessions may have to end."""
    join: list[Decision]
    """Direct memberships come first."""
    record: GrantRecord
    """This is the record as it must be before anything is joined."""

    @property
    def changes_record(self) -> bool:
        """Tell whether the attribute has to be written."""
        return not self.record.is_equivalent(parse_record(stored_values(self.account.user)))

    @property
    def joined_groups(self) -> set[str]:
        """Return the names of the groups that the account is in because an object asks for it."""
        groups = (each.group for each in self.decisions if each.is_declared)
        return {name_of(group) for group in groups if group.id in self.account.group_ids}

    @property
    def missing(self) -> dict[str, Cause]:
        """Return the names in spec.groups that the account is not in, with what holds it back.

        The cause is NONE if the name means no group that the account may join.
        """
        joined = self.joined_groups
        causes = {name_of(each.group): self.holding_back(each) for each in self.decisions}
        named = self.account.named.items()
        return {name: causes.get(key, Cause.NONE) for key, name in named if key not in joined}

    @property
    def extra(self) -> dict[str, Cause]:
        """Return the groups that the account should have left and is still in, with the cause."""
        return {
            each.group.display_name: each.cause
            for each in self.decisions
            if each.verdict is Verdict.LEAVE or each.cause is Cause.PROTECTED
            if each.group.id in self.account.group_ids
        }

    def holding_back(self, decision: Decision) -> Cause:
        """Return what keeps the account from joining the group of one of its decisions."""
        if name_of(decision.group) not in self.facts.groups[decision.group.id].names:
            return Cause.FORMER_NAME
        is_asked = any(each.state is GrantState.ACTIVE for each in decision.evaluations)
        is_held = is_asked and decision.verdict is Verdict.KEEP
        return decision.cause if is_held or decision.cause is Cause.UNADMITTED else Cause.NONE

    def stays_once_unblocked(self, decision: Decision) -> bool:
        """Tell whether the account would stay in the group if it could join other groups."""
        if self.facts.joining_blocked is None or decision.group.id not in self.account.group_ids:
            return False
        facts = replace(self.facts, joining_blocked=None)
        return decide(facts, facts.groups[decision.group.id]).verdict is not Verdict.LEAVE

    @property
    def joins_without_owner(self) -> list[Decision]:
        """Return the including groups that wait only for the LldapUser, which is about to go."""
        if self.facts.joining_blocked is None and not self.facts.is_protected:
            return []
        facts = self.facts.after_leaving([each.group.id for each in self.leave]).without_owner()
        decisions = decide_all(facts, (each.group.id for each in self.decisions))
        joins = (each for each in decisions if each.verdict is Verdict.JOIN)
        return [each for each in joins if not facts.groups[each.group.id].is_member]

    def __bool__(self) -> bool:
        return bool(self.leave or self.join) or self.changes_record


def decide_one(view: CacheView, account: Account, group: Group) -> Decision:
    """Decide a single group for the account."""
    facts = gather_facts(view, account, [group])
    return decide(facts, facts.groups[group.id])


def plan_access(
    view: CacheView,
    user: User,
    groups: Collection[Group] | None = None,
    *,
    overdue: Group | None = None,
) -> AccessPlan:
    """Plan for `groups` and those that include them, or for all that concern the account.

    `overdue` is a group whose object named the account for removal a minute ago.
    """
    account = view.account(user)
    scope = _with_including_groups(
        view, account, _groups_of(view, account) if groups is None else groups
    )
    facts = gather_facts(view, account, scope, overdue)
    decisions = decide_all(facts, (group.id for group in scope))
    grants, sessions = dict(account.record.grants), dict(account.record.sessions)
    leave: list[Decision] = []
    join: list[Decision] = []
    for decision in sorted(decisions, key=lambda each: each.cause is Cause.INCLUDED):
        group_id = decision.group.id
        is_member = group_id in account.group_ids
        has_left = not is_member and _is_left_over(account, decision)
        if decision.verdict is Verdict.LEAVE or has_left:
            if is_member or has_left or account.record.grants_for(decision.group):
                leave.append(decision)
            continue
        if decision.verdict is Verdict.JOIN and not is_member:
            if (due := _due(view, account, decision, join)) is None:
                continue
            join.append(due)
        if decision.grants:
            grants[group_id] = decision.grants
            sessions.pop(group_id, None)
        elif account.record.grants_for(decision.group):
            del grants[group_id]
    record = GrantRecord(grants, sessions, account.record.revision)
    return AccessPlan(account, facts, decisions, leave, join, record)


def open_sessions(view: CacheView, account: Account) -> list[Decision]:
    """Return the built-in groups that the account has left without a logout."""
    noted = account.record.sessions.keys() - account.group_ids
    return [Decision(group, Verdict.LEAVE) for group in view.groups(noted)]


def lost_groups(view: CacheView, user: User) -> list[str]:
    """Return the groups of the account that no manifest would bring back once it has left them."""
    account = view.account(user)
    groups = view.groups(account.group_ids)
    unrecorded = (group.id for group in groups if not account.record.grants_for(group))
    kept = frozenset(unrecorded if is_protected(view, account) else ())
    facts = gather_facts(view, replace(account, disabled=False, group_ids=kept), groups)
    facts = replace(facts, joining_blocked=None)  # That wait ends when the account is enabled.
    decisions = (decide(facts, facts.groups[group.id]) for group in groups if group.id not in kept)
    return [
        e.group.display_name for e in decisions if e.verdict not in {Verdict.JOIN, Verdict.KEEP}
    ]


def _is_left_over(account: Account, decision: Decision) -> bool:
    """Tell whether what is recorded for a group that the account is not in is a revocation's."""
    group = decision.group
    if not account.record.grants_for(group):
        note = account.record.sessions.get(group.id)
        return note is not None and (note.by, note.group_uuid) == (LOGOUT_DUE, group.uuid)
    if not decision.grants and gives_privileges(group):
        return True  # Only a revocation may erase it, because sessions may still be open.
    # Memory and status may still have the last grant when the operator itself has erased it.
    return decision.verdict is not Verdict.JOIN and not stored_values(account.user)


def _due(
    view: CacheView, account: Account, decision: Decision, joined: list[Decision]
) -> Decision | None:
    """Return the decision as this pass carries it out, or None if another pass has to.

    Any pass revokes. But a pass grants only what its own object asks for, and what follows.
    """
    for each in decision.evaluations:
        if each.state is not GrantState.ACTIVE:
            continue
        if each.through is not None:
            through = each.through.id
            is_due = through in account.group_ids or any(d.group.id == through for d in joined)
        else:
            is_due = view.is_subject(each.source) or (
                each.cause is Cause.GROUPS and view.is_subject(account.owner)
            )
        if is_due and each.source is decision.source and each.through is decision.through:
            return decision
        if is_due:
            return replace(decision, cause=each.cause, source=each.source, through=each.through)
    return None


def _groups_of(view: CacheView, account: Account) -> list[Group]:
    named = map(view.mirror.group_by_name, account.named)
    return [*view.groups(account.group_ids | account.record.group_ids), *filter(None, named)]


def _with_including_groups(
    view: CacheView, account: Account, groups: Collection[Group]
) -> Collection[Group]:
    if not groups:
        return ()
    above = view.cache.groups_above(map(name_of, groups))
    including = filter(None, (view.mirror.group_by_name(lldap_name_of(each)) for each in above))
    granted = (r.group_id for r in account.record.all_grants() if r.source is Source.INCLUDE)
    # A dry run passes a group with the name that it is going to have, so the caller's version wins.
    found = (*groups, *including, *view.groups(granted), *groups)
    return {each.id: each for each in found}.values()
