"""Joins the answers of the sources into one verdict on an account in a group."""

from collections.abc import Iterable
from dataclasses import replace
from functools import partial

from controller.access.facts import AccountFacts, GroupFacts
from controller.access.grants import Grant, Source
from controller.access.sources import include, membership, spec_groups
from controller.access.specs import allows, exempts, is_blank, is_exact
from controller.access.verdict import Cause, Decision, Evaluation, GrantState, Verdict
from controller.harness import Resource


def decide_all(account: AccountFacts, group_ids: Iterable[int]) -> list[Decision]:
    """Decide the groups as they are to be in the end, when each removal has had its effects."""
    decisions = {key: decide(account, account.groups[key]) for key in group_ids}
    while left := {
        key
        for key, each in decisions.items()
        if each.verdict is Verdict.LEAVE and account.groups[key].is_member
    }:
        account = account.after_leaving(left)
        for key, each in decisions.items():
            if each.verdict is not Verdict.LEAVE and account.groups[key].inclusions:
                decisions[key] = decide(account, account.groups[key])
    return list(decisions.values())


def decide(account: AccountFacts, group: GroupFacts) -> Decision:
    """Decide whether the account belongs in the group. Nothing else decides that."""
    recorded = (*group.grants, *group.foreign_grants)
    if account.is_own_account:
        return Decision(group.group, Verdict.IGNORE, grants=recorded)
    if account.is_disabled and account.is_active and (recorded or not account.is_protected):
        if later := _inclusion_without_owner(account, group):
            return later
        decision = Decision(group.group, Verdict.LEAVE, Cause.DISABLED, account.owner)
    else:
        included = include.evaluate(account, group, partial(_passes_up, account))
        decision = _join(account, group, included)
    if decision.verdict is Verdict.JOIN and (obstacle := _obstacle(account, group)):
        return replace(decision, verdict=Verdict.KEEP, cause=obstacle, grants=recorded)
    if decision.verdict is Verdict.LEAVE and _is_out_of_reach(account, group):
        kept = (decision.grants or recorded) if group.is_member else ()
        return replace(decision, verdict=Verdict.IGNORE, cause=Cause.PROTECTED, grants=kept)
    is_refused = any(_is_refused(account, group, each) for each in decision.evaluations)
    if is_refused and _is_included_once_admitted(account, group):
        return Decision(group.group, Verdict.KEEP, Cause.UNADMITTED, account.owner, recorded)
    return decision


def _join(account: AccountFacts, group: GroupFacts, included: list[Evaluation]) -> Decision:
    """The account joins if one reason asks, and leaves when the last reason has ended."""
    written = membership.evaluate(account, group)
    if any(each.cause is Cause.RETAINED for each in written):
        # A name that takes over at once must find the member as a later one would.
        group = replace(group, grants=tuple(replace(r, given=False) for r in group.grants))
    direct = (*written, spec_groups.evaluate(account, group))
    evaluations = [_ask_group_owner(account, group, each) for each in direct if each is not None]
    evaluations += [
        Evaluation(GrantState.KEEP_ONLY, Cause.FOREIGN, None, each) for each in group.foreign_grants
    ]
    evaluations += [_weigh_inclusion(account, group, each, evaluations) for each in included]
    evaluations = _without_superseded(evaluations)
    effective = [each for each in evaluations if each.state is not GrantState.ENDED]
    grants = _grants(_to_record(effective, evaluations))
    if not effective and evaluations:
        first = min(evaluations, key=lambda each: each.cause is not Cause.NOT_ALLOWED)
        return Decision(
            group.group, Verdict.LEAVE, first.cause, first.source, grants, (*evaluations,)
        )
    is_undeclared_member = _is_undeclared_member(account, group, effective)
    if is_undeclared_member and group.is_overdue:
        return Decision(group.group, Verdict.LEAVE, Cause.NOT_EXACT, group.owner)
    verdict, main = _strongest(effective)
    leaves_soon = is_undeclared_member or (
        bool(effective) and all(each.ends_soon for each in effective)
    )
    return Decision(
        group.group,
        verdict,
        main.cause,
        main.source,
        grants,
        (*effective,),
        main.through,
        leaves_soon,
    )


def _strongest(effective: list[Evaluation]) -> tuple[Verdict, Evaluation]:
    for each in effective:
        if each.state is GrantState.ACTIVE:
            return Verdict.JOIN, each
    for each in sorted(effective, key=lambda each: not each.is_declared):
        if each.is_declared or each.cause is Cause.UNADMITTED:
            return Verdict.KEEP, each
    return Verdict.IGNORE, Evaluation(GrantState.KEEP_ONLY, Cause.NONE)


def _to_record(effective: list[Evaluation], evaluations: list[Evaluation]) -> list[Evaluation]:
    """Keep an ended reason while a name or a membership waits to take its place.

    Else a member that only waits for admission or a finalizer could pass for one that was added in
    lldap, or for one that is only included.
    """
    if not any(each.grant for each in effective):
        return evaluations
    direct = [each for each in effective if each.cause is not Cause.INCLUDED]
    if direct and not any(each.grant for each in direct):
        return [each for each in evaluations if each.cause is not Cause.NOT_INCLUDED]
    return effective


def _grants(evaluations: list[Evaluation]) -> tuple[Grant, ...]:
    return tuple(dict.fromkeys(each.grant for each in evaluations if each.grant is not None))


def _without_superseded(evaluations: list[Evaluation]) -> list[Evaluation]:
    """Once a name or a membership is recorded, removing that alone takes the member out."""
    if len(evaluations) < 2:
        return evaluations
    states = {
        each.state
        for each in evaluations
        if each.cause in {Cause.GROUPS, Cause.MEMBERSHIP} and each.grant and not each.gives_way
    }
    return [
        each
        for each in evaluations
        if not (each.gives_way and states)
        and not (each.cause is Cause.LEFT_BEHIND and GrantState.ACTIVE in states)
    ]


def _weigh_inclusion(
    account: AccountFacts, group: GroupFacts, included: Evaluation, others: list[Evaluation]
) -> Evaluation:
    if included.state is GrantState.KEEP_ONLY and any(
        _is_refused(account, group, each) for each in others
    ):
        # Else a namespace could stay in by deleting the object of its own, included group.
        return included._replace(state=GrantState.ENDED, cause=Cause.NOT_INCLUDED)
    is_recorded = group.grants or any(
        each.grant or each.state is GrantState.ENDED for each in others
    )
    if group.is_member and not is_recorded:
        # A member that was added in lldap stays when it leaves the included group.
        return included._replace(grant=None)
    return included


# --- what the group's object says --------------------------------------------------------------


def _ask_group_owner(
    account: AccountFacts, group: GroupFacts, evaluation: Evaluation
) -> Evaluation:
    """End a reason whose namespace the group's present owner does not allow."""
    owner, namespace = group.owner, evaluation.namespace
    if owner is None or not (namespace and group.is_active) or _allows(owner, group, namespace):
        return evaluation
    grant = evaluation.grant or group.granted_to(namespace)
    has_moved = grant is not None and not grant.shared and grant.namespace == namespace
    if grant is not None and has_moved:
        if group.is_built_in or owner.namespace in account.waiting_namespaces:
            return evaluation  # See _is_out_of_reach; or the account is about to follow the group.
        if grant.author is None and group.keeps_old_members:
            return evaluation._replace(is_outdated=True)
    if group.is_built_in and group.is_member and account.owner is None and not group.is_overdue:
        # A new install takes no rights from the accounts that the last one left. Once the list is
        # written, their LldapUsers have a minute to arrive.
        return evaluation._replace(ends_soon=not is_blank(owner))
    if group.new_for_seconds and (has_moved or group.is_built_in):
        return evaluation._replace(cause=Cause.RESTORING, valid_seconds=group.new_for_seconds)
    return Evaluation(GrantState.ENDED, Cause.NOT_ALLOWED, owner, evaluation.grant)


def _allows(owner: Resource, group: GroupFacts, namespace: str) -> bool:
    """The operator makes a built-in group's object anew after a prune or a change of namespace.

    Such an object takes no member out under the guard, nor one that a former object allows. That
    ends when it gets a list, so that a revocation there always works.
    """
    return allows(owner, namespace) or (
        is_blank(owner)
        and (group.is_guarded or any(allows(each, namespace) for each in group.former_objects))
    )


def _is_refused(account: AccountFacts, group: GroupFacts, evaluation: Evaluation) -> bool:
    """Tell whether allowedNamespaces ends the reason, even if its own object ends it too."""
    grant = evaluation.grant
    if evaluation.state is GrantState.ENDED and grant and grant.source is not Source.INCLUDE:
        evaluation = _ask_group_owner(
            account, group, evaluation._replace(namespace=grant.namespace)
        )
    return evaluation.cause is Cause.NOT_ALLOWED


def _is_undeclared_member(
    account: AccountFacts, group: GroupFacts, effective: list[Evaluation]
) -> bool:
    """Tell whether exactMembers of the group takes the account out."""
    owner = group.owner
    if owner is None or not (group.is_member and group.is_active and is_exact(owner)):
        return False
    is_only_included = all(each.cause is Cause.INCLUDED and each.grant for each in effective)

    def counts(evaluation: Evaluation) -> bool:
        if evaluation.cause is not Cause.INCLUDED:
            return evaluation.is_declared
        # An inclusion that only keeps members protects none that came in another way.
        protects = (
            evaluation.state is GrantState.ACTIVE or evaluation.is_outdated or is_only_included
        )
        return protects and not account.is_disabled

    return not (
        any(map(counts, effective))
        # A written membership spares even an account that has no LldapUser, such as lldap's admin.
        or any(
            exempts(m.resource, owner, group.group) for m in group.memberships if not m.has_expired
        )
        or (group.is_built_in and account.is_managed_elsewhere)
        or account.is_untouchable
    )


# --- what holds a change back ------------------------------------------------------------------


def _obstacle(account: AccountFacts, group: GroupFacts) -> Cause | None:
    """Return what keeps the account from joining. It takes no member out."""
    if account.is_disabled:
        return Cause.DISABLED
    if group.is_member:
        return None
    if group.is_built_in and account.is_from_other_namespace:
        return Cause.OTHER_NAMESPACE
    return account.joining_blocked


def _is_included_once_admitted(account: AccountFacts, group: GroupFacts) -> bool:
    """Tell whether a member would be added again as soon as admission has answered."""
    if not (group.is_member and group.inclusions):
        return False
    admitted = account.once_admitted()
    included = include.evaluate(admitted, group, partial(_passes_up, admitted))
    return any(each.state is GrantState.ACTIVE for each in included)


def _inclusion_without_owner(account: AccountFacts, group: GroupFacts) -> Decision | None:
    """Keep a protected member that would be added again as soon as its LldapUser is gone."""
    if not (account.is_protected and account.is_finalizing and group.is_member):
        return None
    recorded = [key for key, each in account.groups.items() if each.grants or each.foreign_grants]
    released = account.after_leaving(recorded).without_owner()
    later = decide(released, released.groups[group.group.id])
    return later if later.verdict is Verdict.JOIN and later.cause is Cause.INCLUDED else None


def _is_out_of_reach(account: AccountFacts, group: GroupFacts) -> bool:
    """Tell whether the group is built in, and was granted by a namespace that had it as its own.

    That is so after a change of LLDAP_VIRTUAL_GROUP_NAMESPACE, which must not remove the admins.
    """
    return group.is_built_in and any(
        not each.shared
        and each.namespace != account.privileged_namespace
        and not (group.owner and allows(group.owner, each.namespace))
        for each in group.grants
    )


def _passes_up(account: AccountFacts, group: GroupFacts) -> GrantState | None:
    """Say what the account's own place in `group` means for the groups that include it."""
    # The inclusions of an active group are left out here, because the caller follows them itself.
    kept = [] if group.is_active else include.evaluate(account, group, lambda _: None)
    direct = _join(account, group, kept)
    if direct.verdict is Verdict.JOIN:
        return GrantState.ACTIVE if group.is_member or not _obstacle(account, group) else None
    lacks_finalizer = direct.cause is Cause.MEMBERSHIP and not direct.grants
    waits = GrantState.KEEP_ONLY if direct.cause is Cause.UNADMITTED or lacks_finalizer else None
    if direct.verdict is Verdict.LEAVE or not group.is_member:
        return waits
    if group.is_active and group.grant_of(Source.INCLUDE) and not direct.grants:
        return waits
    return GrantState.KEEP_ONLY if direct.leaves_soon else GrantState.ACTIVE
