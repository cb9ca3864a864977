"""Evaluates the LldapMemberships that people applied, and the grants left by missing objects."""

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
    """Evaluate each explicit LldapMembership, and each recorded grant whose object is missing."""
    recorded = {(r.namespace, r.by): r for r in group.grants if r.source is Source.MEMBERSHIP}
    found = []
    for each in group.memberships:
        grant = recorded.pop((each.resource.namespace, digest(each.resource.name)), None)
        if evaluation := _evaluate_object(account, group, each, grant):
            found.append(evaluation)
    if any(each.state is GrantState.ENDED for each in found):
        # When an LldapMembership ends, also end the grants that earlier, missing LldapMemberships
        # left behind. Otherwise those grants would keep the member in the group.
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
    # Add the member only once the LldapMembership has our finalizer. Without the finalizer, the
    # object could be deleted before the operator has removed the member again.
    has_finalizer = LLDAP_MEMBERSHIP.finalizer in membership.finalizers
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
        # This LldapMembership may not add the member, for example because the LldapUser or
        # LldapGroup is gone. It can only take over a grant that is already recorded.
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
    """Evaluate a recorded grant whose LldapMembership no longer exists.

    The grant normally has the uid that the LldapUser had at the time. Comparing it with the current
    uid distinguishes a restore from a deletion that should leave the member in the group.
    """
    user = account.owner
    if not grant.by:
        return _retain(grant)
    if grant.owner_uid == ENDED and (user is None or account.is_active):
        return _end(Cause.MEMBERSHIP_DELETED, user, grant)
    if user is None or not account.is_active:
        return Evaluation(GrantState.KEEP_ONLY, Cause.LEFT_BEHIND, None, grant, grant.namespace)
    if grant.owner_uid in {"", user.uid}:
        # Nothing points to a restore. Typically the LldapMembership had deletionPolicy Retain, or
        # its finalizer was removed by hand.
        return _retain(grant)
    if seconds := account.new_for_seconds:
        # The LldapUser was just recreated, as in a restore, so the LldapMembership may follow.
        return Evaluation(
            GrantState.KEEP_ONLY, Cause.RESTORING, None, grant, "", True, valid_seconds=seconds
        )
    return _end(Cause.MEMBERSHIP_DELETED, user, grant)


def _end(cause: Cause, source: Resource | None, grant: Grant | None) -> Evaluation:
    """Return an ENDED evaluation whose grant is marked as ended too.

    The grant may have to stay in the record for a while. Without the marker, a later reconcile
    could mistake it for the grant of an LldapMembership that was deleted with Retain.
    """
    return Evaluation(GrantState.ENDED, cause, source, grant and replace(grant, owner_uid=ENDED))


def _retain(grant: Grant) -> Evaluation:
    """Return an evaluation that keeps the member as if it had been added in lldap's web UI.

    The grant keeps its namespace, so the member normally still leaves if the LldapGroup stops
    allowing that namespace.
    """
    kept = replace(grant, by="", owner_uid="", given=False)
    return Evaluation(
        GrantState.KEEP_ONLY, Cause.RETAINED, None, kept, grant.namespace, gives_way=True
    )
