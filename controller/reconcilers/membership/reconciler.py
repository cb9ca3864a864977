"""Reconciles an LldapMembership, which puts one user into one group."""

from collections.abc import Callable
from dataclasses import dataclass, replace

from controller.access.declarations import Declarations
from controller.access.edge import ADDED, EDGE_FIELDS, Edge
from controller.access.generated import digest, is_generated, is_owned_by
from controller.access.grants import Source
from controller.access.plan import AccessPlan, decide_one, plan_access
from controller.access.privileges import is_protected
from controller.access.specs import group_name_of, named_groups, says_retain, user_id_of
from controller.access.verdict import Cause, Decision, Verdict
from controller.api import LLDAP_MEMBERSHIP, LLDAP_USER, MembershipSpec, webui
from controller.api.names import PENDING
from controller.api.reasons import Reason
from controller.configuration.rules import Rules
from controller.harness import (
    ObjectGone,
    Outcome,
    ReasonedError,
    Resource,
    StaleObject,
    converged,
    fail,
    find,
    ready_of,
    remove_condition,
    set_condition,
)
from controller.kubernetes.resource import expiry_of, has_expired, in_dry_run
from controller.ownership.adoption import with_invitation
from controller.ownership.claims import rank_claimants
from controller.reconcilers.common.changes import Change, describe_changes
from controller.reconcilers.common.failures import Failures
from controller.reconcilers.common.handler import Effect
from controller.reconcilers.common.publisher import Publisher
from controller.reconcilers.common.reading import full_pass_asked, read_spec
from controller.reconcilers.matcher import MembershipValidationError
from controller.reconcilers.membership.generated import (
    GeneratedMemberships,
    plan_missing_memberships,
)
from controller.reconcilers.membership.resolver import resolve
from controller.reconcilers.membership.sparing import record_spared_group, sparing_outcome
from controller.reconcilers.membership.status import record_edge, record_who_added
from controller.reconcilers.membership.writer import (
    Members,
    changed_reasons,
    grants,
    later_leaves,
    revocations,
)
from controller.telemetry.events import EventReason
from controller.watching.queues import Queues
from lldap import Group, User
from lldap.names import group_key


@dataclass(frozen=True, kw_only=True)
class MembershipReconciler:
    """Applies what is decided for the user and group, and reports it."""

    kind = LLDAP_MEMBERSHIP

    declarations: Callable[[], Declarations]
    members: Members
    generated: GeneratedMemberships
    queues: Queues
    publisher: Publisher

    def converge(self, resource: Resource, _client: object) -> Outcome:
        """Add or remove the member, and say in the status what lldap has."""
        read_spec(MembershipSpec, resource)
        self.queues.set_expiry_timer(resource)
        remove_condition(resource, PENDING)
        declared = self.declarations().of(resource)
        if edge := _granted_by_user(declared, resource):
            outcome = _verified(declared, resource, edge)
        else:
            declared = self._apply(resource, reread=full_pass_asked(resource))
            if is_generated(resource) and not _shows_a_spec(declared, resource):
                self.generated.delete(resource)
                raise ObjectGone
            self._check_recorded_edge(declared, resource)
            record_spared_group(declared, resource)
            outcome = _resting(declared, resource) or self._verify(declared, resource)
        self.publisher.record_pass(resource)
        return self._with_expiry_warning(declared, resource, outcome)

    def plan(self, resource: Resource, _client: object) -> list[str]:
        """Describe the changes for a dry run."""
        words = describe_changes(self.changes(resource))
        declared = self.declarations().of(resource)
        if resource.deleting or _resting(declared, resource):
            return words
        user, group = _claim(declared, resource)
        if not declared.mirror.member(user.id, group.id):
            plan = plan_access(declared, user, [group, *_groups(declared, resource)])
            if all(each.group.id != group.id for each in plan.join):
                why = _why_not_granted(resource, plan, group, declared.rules)
                words.append(f"report {Reason.DEPENDENCY_NOT_READY}: {why}")
        return words

    def changes(self, resource: Resource) -> list[Change]:
        """Return what a pass would change."""
        read_spec(MembershipSpec, resource)
        declared = self.declarations().of(resource)
        remove_condition(resource, PENDING)
        if not (resource.deleting or _resting(declared, resource)):
            _claim(declared, resource)
        plan = _plan(self._foresee_admission(declared, resource), resource)
        return [] if plan is None else [*revocations(plan), *grants(plan)]

    def _apply(self, resource: Resource, *, reread: bool = False) -> Declarations:
        declared, failures = self.declarations().of(resource), Failures()
        if user := _user_taking_over(declared, resource):  # A refusal is the user's to report.
            missing = plan_missing_memberships(declared, user)
            declared = self.generated.create(declared, user, missing, failures)
        groups = _groups(declared, resource)
        self.members.converge(declared, user_id_of(resource), groups, reread=reread)
        if not isinstance(failures.first, ReasonedError):
            failures.raise_first()
        return declared

    def _foresee_admission(self, declared: Declarations, resource: Resource) -> Declarations:
        user = _user_taking_over(declared, resource)
        return self.generated.ask_admission(declared, user)[0] if user else declared

    # --- the status ------------------------------------------------------------------------

    def _verify(self, declared: Declarations, resource: Resource) -> Outcome:
        try:
            user, group = _claim(declared, resource)
        except ReasonedError as error:
            if error.reason is not Reason.CONFLICT:
                self._record_held_edge(declared, resource)
            raise
        if not _is_granted(declared, resource, user, group):
            plan = plan_access(declared, user, [group, *_groups(declared, resource)])
            if plan:
                raise StaleObject  # lldap has changed meanwhile.
            raise fail(
                Reason.DEPENDENCY_NOT_READY, _why_not_granted(resource, plan, group, declared.rules)
            )
        account = declared.account(user)
        keeps_own_groups = account.disabled and is_protected(declared, account)
        if keeps_own_groups and not decide_one(declared, account, group).reasons:
            # The account would lose the group if the status made it look like a grant.
            return _verified(declared, resource, None)
        record_who_added(declared, resource, user, group)
        return _verified(declared, resource, Edge.between(user, group))

    def _record_held_edge(self, declared: Declarations, resource: Resource) -> None:
        """Record a grant whose user or group lost its object before the status was written."""
        user = declared.mirror.user(user_id_of(resource))
        if user is None or is_generated(resource) or Edge.recorded(resource.status):
            return
        for group in declared.groups(_held_groups(declared, resource)):
            record_who_added(declared, resource, user, group)
            record_edge(declared, resource, Edge.between(user, group))
            self.publisher.record_server(resource)  # The status proves no grant without it.

    def _with_expiry_warning(
        self, declared: Declarations, resource: Resource, outcome: Outcome
    ) -> Outcome:
        """Say in the message and once in a Warning if spec.expiresAt does not end the access."""
        expiry = expiry_of(resource)
        if expiry is None:
            return outcome
        if is_generated(resource):
            reason = EventReason.FIELD_IGNORED
            note = (
                "expiresAt has no effect here: write an LldapMembership of your own, and remove "
                "the group from spec.groups"
            )
        elif cause := _outlasting_cause(replace(declared, now=max(expiry, declared.now)), resource):
            reason = EventReason.EXPIRY_BLOCKED
            stays = "stays" if expiry <= declared.now else "will stay after that"
            note = f"It has an expiry, but the user {stays}: {cause}. Change that to end the access"
        else:
            return outcome
        if note not in ready_of(resource.recorded).get("message", ""):
            self.publisher.events.warning(resource, reason, f"{_words(resource)}: {note}")
        return replace(outcome, message=f"{outcome.message}. {note}")

    def _check_recorded_edge(self, declared: Declarations, resource: Resource) -> None:
        """Drop an ended membership from the status, and warn of one that is not signed."""
        edge = Edge.recorded(resource.recorded)
        if edge is None:
            return
        if not declared.mirror.member(edge.user_id, edge.group_id):
            for name in (*EDGE_FIELDS, ADDED, "seal"):
                resource.status.pop(name, None)
        elif resource.recorded.get("server") == declared.mirror.server_uuid and (
            edge.user_id != user_id_of(resource)
            or edge.group_id not in {each.id for each in _groups(declared, resource)}
        ):
            self.publisher.events.warning(
                resource,
                EventReason.RECORD_LOST,
                f"{_words(resource)}: the status names another membership of lldap, but has no "
                "valid signature: that membership is left as it is",
            )

    # --- deletion --------------------------------------------------------------------------

    def deletion_effect(self, resource: Resource) -> Effect:
        """Wait for lldap if the user may have to leave the group."""
        declared = self.declarations()
        retain = says_retain(resource)
        if is_generated(resource):
            is_done = declared.mirror.loaded and not _plan(declared, resource)
            if retain or is_done or not _users_beside(declared, resource):
                return Effect.NONE
        elif has_expired(resource, declared.now):
            retain = retain and ready_of(resource.recorded).get("reason") == Reason.EXPIRED
        return Effect.BOOKKEEPING if retain else Effect.ACCESS

    def plan_deletion(self, resource: Resource) -> list[Change]:
        """List the groups that the user would leave, or stay in for other reasons."""
        declared = self._foresee_admission(self.declarations().of(resource), resource)
        plan = None if is_generated(resource) else _plan(declared, resource)
        if plan is None:
            return []
        changed = [] if says_retain(resource) else changed_reasons(plan)
        return [*revocations(plan), *changed, *later_leaves(plan)]

    def finalize(self, resource: Resource) -> None:
        """Take the user out, unless the policy is Retain or something else asks for the group."""
        if self.deletion_effect(resource) is Effect.BOOKKEEPING:
            self._apply(resource)
            self.warn_of_remaining_access(resource)
            return
        held = [] if is_generated(resource) else _held_groups(self.declarations(), resource)
        # What the mirror does not show, such as an addition that landed late, goes too.
        declared = self._apply(
            resource, reread=_resolves(self.declarations(), resource) and not is_generated(resource)
        )
        self._check_recorded_edge(declared, resource)
        for decision in _decisions(declared, resource):
            if decision.group.id in held:
                self._report_staying(resource, decision)

    def release(self, resource: Resource) -> None:
        """Do nothing, because a membership has no owner attribute in lldap."""

    def warn_of_remaining_access(self, resource: Resource) -> None:
        """Warn if a retained member will now outlast spec.expiresAt."""
        declared, expiry = self.declarations(), resource.spec.get("expiresAt")
        if expiry and not has_expired(resource, declared.now):
            self.publisher.events.warning(
                resource,
                EventReason.RETAINED,
                f"{_words(resource)} is retained, so it no longer expires at {expiry}. To end the "
                f"membership, {webui.remove_from_group('the user')}",
            )

    def _report_staying(self, resource: Resource, decision: Decision) -> None:
        if decision.cause is Cause.PROTECTED:
            reason = Reason.PROTECTED_ACCOUNT
            self.publisher.report_left_alone(resource, reason, _words(resource), decision.cause)
        elif decision.is_declared and decision.source is not None:
            note = (
                f"{_words(resource)} was handed over from {resource.key} to {decision.source.key}"
            )
            self.publisher.events.normal(resource, EventReason.HANDED_OVER, note)


def _why_not_granted(resource: Resource, plan: AccessPlan, group: Group, rules: Rules) -> str:
    cause = next(plan.holding_back(each) for each in plan.decisions if each.group.id == group.id)
    if cause is Cause.OTHER_NAMESPACE and plan.account.owner is not None:
        waits = f"{_words(resource)} is not granted yet: {cause}. To allow built-in groups, "
        return with_invitation(waits, rules, plan.account.owner)
    why = "check whether its LldapUser is paused, in dry-run or being deleted"
    is_unknown = cause in {Cause.NONE, Cause.UNADMITTED}
    return f"{_words(resource)} is not granted yet: {why if is_unknown else cause}"


def _words(resource: Resource) -> str:
    return f"{resource.spec.get('userName')} in {group_name_of(resource)}"


def _granted_by_user(declared: Declarations, resource: Resource) -> Edge | None:
    """Return the edge of a generated membership that its user's pass has granted and recorded.

    Most passes are of this kind. They have only that to report, so they skip the decision.
    """
    user, name = declared.mirror.user(user_id_of(resource)), group_name_of(resource)
    group = declared.mirror.group_by_name(name)
    if user is None or group is None or full_pass_asked(resource):
        return None
    account = declared.account(user)
    owner, edge = account.active_owner, Edge.between(user, group)
    reasons = [
        r for r in account.record.all_reasons() if r.name == name and r.source is not Source.INCLUDE
    ]
    is_settled = (
        owner is not None
        and is_owned_by(resource, owner)
        and not account.disabled
        and group.id in account.group_ids
        and group_key(name) in account.named
        and [(r.source, r.group_uuid) for r in reasons] == [(Source.GROUPS, group.uuid)]
        and Edge.recorded(resource.recorded) in {None, edge}
        and declared.may_join(resource.namespace, group)
    )
    return edge if is_settled else None


def _is_granted(declared: Declarations, resource: Resource, user: User, group: Group) -> bool:
    """Tell whether the membership may put the member into its status.

    The status of a generated membership proves a grant when the record is lost. So a member that
    was added in lldap counts only once the name in spec.groups has a reason.
    """
    if not declared.mirror.member(user.id, group.id):
        return False
    account = declared.account(user)
    return not is_generated(resource) or bool(decide_one(declared, account, group).reasons)


def _verified(declared: Declarations, resource: Resource, edge: Edge | None) -> Outcome:
    if edge is not None:
        record_edge(declared, resource, edge)
    return converged(Reason.VERIFIED, f"{_words(resource)}: lldap has the membership")


def _groups(declared: Declarations, resource: Resource) -> list[Group]:
    """Return the group that the membership names, and those that its name has meant before."""
    user, name = declared.mirror.user(user_id_of(resource)), group_key(group_name_of(resource))
    recorded = declared.records.read(user, declared.owner(user)).all_reasons() if user else ()
    ids = {grant.group_id for grant in recorded if group_key(grant.name) == name}
    if named := declared.mirror.group_by_name(name):
        ids.add(named.id)
    if resource.recorded.get("groupId") not in ids and (edge := declared.sealed_edge(resource)):
        ids.add(edge.group_id)
    return declared.groups(ids)


def _plan(declared: Declarations, resource: Resource) -> AccessPlan | None:
    user = declared.mirror.user(user_id_of(resource))
    return None if user is None else plan_access(declared, user, _groups(declared, resource))


def _decisions(declared: Declarations, resource: Resource) -> list[Decision]:
    plan = _plan(declared, resource)
    return [] if plan is None else plan.decisions


def _user_taking_over(declared: Declarations, resource: Resource) -> Resource | None:
    """Return the LldapUser whose spec.groups replaces an ended membership if admission agrees."""
    if is_generated(resource) or not (resource.deleting or has_expired(resource, declared.now)):
        return None
    answers = (each for decision in _decisions(declared, resource) for each in decision.answers)
    return next((each.source for each in answers if each.cause is Cause.UNADMITTED), None)


def _held_groups(declared: Declarations, resource: Resource) -> list[int]:
    """Return the ids of the groups that the membership has put its user into."""
    plan, key = _plan(declared, resource), (resource.namespace, digest(resource.name))
    return [
        group_id
        for group_id, facts in (plan.facts.groups.items() if plan is not None else ())
        if facts.is_member and any((each.namespace, each.by) == key for each in facts.reasons)
    ]


def _resolves(declared: Declarations, resource: Resource) -> bool:
    try:
        resolve(declared, resource, user_id_of(resource), group_name_of(resource))
    except ReasonedError:
        return False
    return True


def _claim(declared: Declarations, resource: Resource) -> tuple[User, Group]:
    """Return the user and group that it means, unless another object comes first. Set Pending."""
    try:
        user, group = resolve(
            declared, resource, resource.spec["userName"], group_name_of(resource)
        )
    except ReasonedError as error:
        if isinstance(error.__cause__, MembershipValidationError):
            _set_pending(declared, resource, type(error.__cause__).__name__, error.message)
        raise
    # A membership that does not resolve is no rival. Else anybody could cause a Conflict.
    rivals = [
        each
        for each in declared.memberships(user.id, group.display_name)
        if each is not resource
        and not (each.deleting or in_dry_run(each) or is_generated(each))
        and not has_expired(each, declared.now)
        and _resolves(declared, each)
    ]
    if rivals and not is_generated(resource):
        edge = Edge.between(user, group)
        first = rank_claimants([resource, *rivals], lambda m: declared.sealed_edge(m) == edge)[0]
        if first is not resource:
            raise fail(
                Reason.CONFLICT,
                f"LldapMembership {first.key} already stands for {_words(resource)}: delete one of "
                "the two objects",
            )
    return user, group


def _set_pending(declared: Declarations, resource: Resource, reason: str, message: str) -> None:
    if find(resource.recorded, PENDING):  # it keeps its place and its time
        resource.status["conditions"] = resource.recorded["conditions"]
    set_condition(resource, PENDING, "True", reason, message, now=lambda: declared.now)


def _resting(declared: Declarations, resource: Resource) -> Outcome | None:
    """Return the outcome of a membership that asks for nothing now, or None."""
    user = declared.mirror.user(user_id_of(resource))
    if has_expired(resource, declared.now) and not is_generated(resource):
        words = f"{_words(resource)} expired at {resource.spec['expiresAt']}"
        cause = _outlasting_cause(declared, resource)
        if cause is Cause.PROTECTED:
            raise fail(
                Reason.PROTECTED_ACCOUNT,
                f"{words}, but this namespace may no longer change that built-in group: remove the "
                "user from the group in lldap",
            )
        advice = "" if cause else ". Set a later spec.expiresAt to renew it"
        return converged(Reason.EXPIRED, words + advice)
    account = declared.account(user) if user else None
    if account and account.disabled and declared.may_name(resource.namespace, account):
        if any(each.id in account.group_ids for each in _groups(declared, resource)):
            return None
        words = f"{_words(resource)} is suspended while the user is disabled or expired"
        return converged(Reason.DISABLED, words)
    if account and not declared.may_name(resource.namespace, account):
        return sparing_outcome(declared, resource, _words(resource))
    return None


def _outlasting_cause(declared: Declarations, resource: Resource) -> Cause | None:
    """Return why the user stays in the group although the membership has expired."""
    user = declared.mirror.user(user_id_of(resource))
    if user is None:
        return None
    account, resolves = declared.account(user), _resolves(declared, resource)
    for group in _groups(declared, resource):
        decision = decide_one(declared, account, group)
        stays = group.id in account.group_ids and decision.verdict is not Verdict.LEAVE
        if stays and decision.cause is Cause.UNADMITTED and resolves:
            return Cause.GROUPS
        is_own = any(declared.is_subject(each.source) for each in decision.answers)
        if stays and decision.cause is not Cause.NONE and (resolves or is_own):
            return decision.cause
    return None


def _users_beside(declared: Declarations, membership: Resource) -> list[Resource]:
    users = declared.cache.rivals(LLDAP_USER, user_id_of(membership))
    return [user for user in users if user.namespace == membership.namespace]


def _shows_a_spec(declared: Declarations, membership: Resource) -> bool:
    """Tell whether a user names the group, or may have before it was paused or put into dry-run."""
    return any(
        not declared.is_active(user) or group_key(group_name_of(membership)) in named_groups(user)
        for user in _users_beside(declared, membership)
    )
