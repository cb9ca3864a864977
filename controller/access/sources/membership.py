"""Answers for the LldapMemberships that people wrote, and for those that are gone."""

from dataclasses import replace

from controller.access.facts import AccountFacts, GroupFacts, Written
from controller.access.generated import digest
from controller.access.grants import ENDED, Grant, Source
from controller.access.specs import group_name_of, says_retain
from controller.access.verdict import Answer, Cause, State
from controller.api import LLDAP_MEMBERSHIP
from controller.harness import Resource
from lldap.names import group_key


def answers(account: AccountFacts, group: GroupFacts) -> list[Answer]:
    """Return an answer for each membership that has a say, and for each reason without one."""
    recorded = {(r.namespace, r.by): r for r in group.reasons if r.source is Source.MEMBERSHIP}
    found = []
    for each in group.memberships:
        reason = recorded.pop((each.resource.namespace, digest(each.resource.name)), None)
        if answer := _answer_for_object(account, group, each, reason):
            found.append(answer)
    if any(each.state is State.ENDED for each in found):
        # A membership that ends also takes out a member whom an earlier one has left behind.
        return found + [_end(Cause.MEMBERSHIP_DELETED, None, each) for each in recorded.values()]
    return found + [_answer_without_object(account, each) for each in recorded.values()]


def _answer_for_object(
    account: AccountFacts, group: GroupFacts, written: Written, recorded: Grant | None
) -> Answer | None:
    membership = written.resource
    namespace, name = membership.namespace, group_name_of(membership)
    if not written.is_active:
        return (
            Answer(State.HOLDS, Cause.MEMBERSHIP, membership, recorded, namespace)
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
        reason = group.new_reason(
            Source.MEMBERSHIP,
            account.author,
            namespace=namespace,
            name=name,
            by=by,
            owner_uid=owner_uid,
        )
        return Answer(State.ASKS, Cause.MEMBERSHIP, membership, reason, namespace)
    if not (resolves or recorded):
        # The user or group has lost its object, so this one can only replace an earlier reason.
        granted = group.replaceable_by(namespace)
        if granted is None:
            return None
        if has_finalizer:
            recorded = replace(
                granted, source=Source.MEMBERSHIP, by=by, owner_uid=owner_uid, name=name
            )
    return Answer(State.HOLDS, Cause.MEMBERSHIP, membership, recorded, namespace)


def _why_ended(group: GroupFacts, written: Written) -> Cause | None:
    membership = written.resource
    if written.has_expired:
        return Cause.MEMBERSHIP_EXPIRED
    if group_key(group_name_of(membership)) not in group.names:
        return Cause.NAME_REUSED
    if membership.deleting:
        return Cause.RETAINED if says_retain(membership) else Cause.MEMBERSHIP_DELETED
    return None


def _answer_without_object(account: AccountFacts, reason: Grant) -> Answer:
    """Guess from the recorded uid why the membership is missing."""
    user = account.owner
    if not reason.by:
        return _retain(reason)
    if reason.owner_uid == ENDED and (user is None or account.is_active):
        return _end(Cause.MEMBERSHIP_DELETED, user, reason)
    if user is None or not account.is_active:
        return Answer(State.HOLDS, Cause.LEFT_BEHIND, None, reason, reason.namespace)
    if reason.owner_uid in {"", user.uid}:  # It said Retain, or somebody took its finalizer off.
        return _retain(reason)
    if seconds := account.new_for_seconds:  # The LldapUser is a new object, as after a restore.
        return Answer(State.HOLDS, Cause.RESTORING, None, reason, "", True, valid_seconds=seconds)
    return _end(Cause.MEMBERSHIP_DELETED, user, reason)


def _end(cause: Cause, source: Resource | None, reason: Grant | None) -> Answer:
    """Mark the reason, so that it cannot pass for a retained one if it has to stay for a while."""
    return Answer(State.ENDED, cause, source, reason and replace(reason, owner_uid=ENDED))


def _retain(reason: Grant) -> Answer:
    """Leave the member as if it was added in lldap. The group can still refuse its namespace."""
    kept = replace(reason, by="", owner_uid="", given=False)
    return Answer(State.HOLDS, Cause.RETAINED, None, kept, reason.namespace, gives_way=True)
