"""Answers for the LldapMemberships that people wrote, and for those that are gone."""

from dataclasses import replace

from controller.access.facts import AccountFacts, ExplicitMembership, GroupFacts
from controller.access.generated import digest
from controller.access.grants import ENDED, Grant, Source
from controller.access.specs import group_name_of, says_retain
from controller.access.verdict import Cause, Evaluation, GrantState
from controller.api import LLDAP_MEMBERSHIP
from controller.harness import Resource
from lldap.names import group_key


def evaluate(account: AccountFacts, group: GroupFacts) -> list[Evaluation]:
    """Return an answer for each membership that has a say, and for each reason without one."""
    recorded = {(r.namespace, r.by): r for r in group.grants if r.source is Source.MEMBERSHIP}
    found = []
    for each in group.memberships:
        grant = recorded.pop((each.resource.namespace, digest(each.resource.name)), None)
        if evaluation := _evaluate_object(account, group, each, grant):
            found.append(evaluation)
    if any(each.state is GrantState.ENDED for each in found):
        # A membership that ends also takes out a member whom an earlier one has left behind.
        return found + [_end(Cause.MEMBERSHIP_DELETED, None, each) for each in recorded.values()]
    return found + [_evaluate_without_object(account, each) for each in recorded.values()]


def _evaluate_object(
    account: AccountFacts, group: GroupFacts, written: ExplicitMembership, recorded: Grant | None
) -> Evaluation | None:
    membership = written.resource
    namespace, name = membership.namespace, group_name_of(membership)
    if not written.is_active:
        return (
            Evaluation(GrantState.KEEP_ONLY, Cause.MEMBERSHIP, membership, recorded, namespace)
            if recorded
            else None
        )
    resolves = written.may_name_user and group.can_join(namespace, group_key(name))
    if cause := _why_ended(group, written):
        if cause is Cause.RETAINED:
            return _retain(recorded) if recorded else None
        return _end(cause, membership, recorded) if recorded or resolves else None
    by = digest(membership.name)
    owner_uid = "" if account.owner is None or says_retain(membership) else account.owner.uid
    has_finalizer = LLDAP_MEMBERSHIP.finalizer in membership.finalizers  # Else it could go unseen.
    if resolves and has_finalizer:
        grant = group.new_grant(
            Source.MEMBERSHIP,
            account.author,
            namespace=namespace,
            name=name,
            by=by,
            owner_uid=owner_uid,
        )
        return Evaluation(GrantState.ACTIVE, Cause.MEMBERSHIP, membership, grant, namespace)
    if not (resolves or recorded):
        # The user or group has lost its object, so this one can only replace an earlier reason.
        granted = group.replaceable_by(namespace)
        if granted is None:
            return None
        if has_finalizer:
            recorded = replace(
                granted, source=Source.MEMBERSHIP, by=by, owner_uid=owner_uid, name=name
            )
    return Evaluation(GrantState.KEEP_ONLY, Cause.MEMBERSHIP, membership, recorded, namespace)


def _why_ended(group: GroupFacts, written: ExplicitMembership) -> Cause | None:
    membership = written.resource
    if written.has_expired:
        return Cause.MEMBERSHIP_EXPIRED
    if group_key(group_name_of(membership)) not in group.names:
        return Cause.NAME_REUSED
    if membership.deleting:
        return Cause.RETAINED if says_retain(membership) else Cause.MEMBERSHIP_DELETED
    return None


def _evaluate_without_object(account: AccountFacts, grant: Grant) -> Evaluation:
    """Guess from the recorded uid why the membership is missing."""
    user = account.owner
    if not grant.by:
        return _retain(grant)
    if grant.owner_uid == ENDED and (user is None or account.is_active):
        return _end(Cause.MEMBERSHIP_DELETED, user, grant)
    if user is None or not account.is_active:
        return Evaluation(GrantState.KEEP_ONLY, Cause.LEFT_BEHIND, None, grant, grant.namespace)
    if grant.owner_uid in {"", user.uid}:  # It said Retain, or somebody took its finalizer off.
        return _retain(grant)
    if seconds := account.new_for_seconds:  # The LldapUser is a new object, as after a restore.
        return Evaluation(
            GrantState.KEEP_ONLY, Cause.RESTORING, None, grant, "", True, valid_seconds=seconds
        )
    return _end(Cause.MEMBERSHIP_DELETED, user, grant)


def _end(cause: Cause, source: Resource | None, grant: Grant | None) -> Evaluation:
    """Mark the reason, so that it cannot pass for a retained one if it has to stay for a while."""
    return Evaluation(GrantState.ENDED, cause, source, grant and replace(grant, owner_uid=ENDED))


def _retain(grant: Grant) -> Evaluation:
    """Leave the member as if it was added in lldap. The group can still refuse its namespace."""
    kept = replace(grant, by="", owner_uid="", given=False)
    return Evaluation(
        GrantState.KEEP_ONLY, Cause.RETAINED, None, kept, grant.namespace, gives_way=True
    )
