"""Answers for a name in spec.groups of the account's LldapUser."""

from dataclasses import replace

from controller.access.facts import AccountFacts, Admission, GroupFacts, SpecName
from controller.access.grants import ENDED, Grant, Source
from controller.access.specs import says_retain
from controller.access.verdict import Answer, Cause, State
from controller.harness import Resource
from lldap.names import group_key


def answer(account: AccountFacts, group: GroupFacts) -> Answer | None:
    """Return the answer, or None if spec.groups has nothing to say about the group."""
    user, recorded = account.owner, group.reason_of(Source.GROUPS)
    if user is None or not account.is_active:
        if recorded is None:
            return None
        if user is None and recorded.owner_uid == ENDED:
            return Answer(State.ENDED, Cause.USER_DELETED, None, recorded)
        cause = Cause.GROUPS if user or account.is_returning else Cause.LEFT_BEHIND
        return Answer(State.HOLDS, cause, user, recorded, (user or recorded).namespace)
    # Without a written Retain, an account that stays keeps only the groups that it came with.
    gives_back = account.is_finalizing and not says_retain(user) and group.was_given
    if group.spec_name and not gives_back:
        found = _answer_for_name(account, group, user, group.spec_name, recorded)
        if found is not None:
            return found
    cause = Cause.USER_DELETED if gives_back else Cause.NOT_NAMED
    if recorded and account.is_finalizing:
        # If the reason has to stay for a while, it must not pass for one that Retain left behind.
        recorded = replace(recorded, owner_uid=ENDED)
    return Answer(State.ENDED, cause, user, recorded) if recorded else None


def _answer_for_name(
    account: AccountFacts,
    group: GroupFacts,
    user: Resource,
    named: SpecName,
    recorded: Grant | None,
) -> Answer | None:
    name, admission, generated = named
    namespace, is_retained = user.namespace, user.deleting and says_retain(user)
    if admission is Admission.REPLACED and is_retained:
        admission = Admission.ADMITTED  # The account keeps the group when the membership goes too.
    is_admitted = admission is Admission.ADMITTED
    may_ask = is_admitted and (is_retained or not user.deleting)
    if may_ask and group.can_join(namespace, group_key(name)):
        reason = group.new_reason(Source.GROUPS, account.author, namespace=namespace, name=name)
        return Answer(State.ASKS, Cause.GROUPS, generated or user, reason, namespace)
    # The name was admitted once. Only to be added again does it have to be admitted again.
    if recorded and (group.is_member or not group.accepts(recorded.namespace)):
        is_replaced = admission is Admission.REPLACED
        reason = replace(recorded, name=name)  # The group may be renamed once more.
        return Answer(State.HOLDS, Cause.GROUPS, user, reason, namespace, gives_way=is_replaced)
    if admission is Admission.DENIED:
        return None
    # A user that is going takes no inclusion over: its own pass may have finished already.
    granted = (group.granted_to if account.is_going else group.replaceable_by)(namespace)
    # In a namespace that is being deleted, admission cannot be asked before the LldapUser goes.
    if granted and (is_admitted or (admission is Admission.PENDING and account.is_finalizing)):
        reason = replace(granted, source=Source.GROUPS, by="", owner_uid="", name=name)
        return Answer(State.HOLDS, Cause.GROUPS, user, reason, namespace)
    if granted or group.accepts(namespace):
        return Answer(State.HOLDS, Cause.UNADMITTED, user, recorded, namespace)
    return None
