"""Builds the facts about one account from the caches, and recovers what the record lacks."""

from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import replace
from functools import cache, partial

from controller.access.declarations import Account, Declarations, is_finalized
from controller.access.edge import ADDED, Edge
from controller.access.facts import (
    AccountFacts,
    Admission,
    GroupFacts,
    Inclusion,
    SpecName,
    Written,
)
from controller.access.formergroups import former_objects
from controller.access.generated import digest, is_generated, is_owned_by
from controller.access.grants import Author, Grant, Source
from controller.access.privileges import is_protected
from controller.access.reach import names_in_reach
from controller.access.specs import (
    KEPT_AT_GENERATION,
    allows,
    group_name_of,
    has_disabled_address,
    included_groups,
    is_blank,
    is_exact,
    says_retain,
)
from controller.access.verdict import Cause
from controller.api import LLDAP_GROUP, LLDAP_USER
from controller.api.names import USER_LABEL
from controller.api.reasons import Reason
from controller.harness import Resource, ready_of
from controller.kubernetes.cache import pair
from controller.kubernetes.resource import has_expired, instance_of, is_suspended
from controller.login.record import awaits_new_password
from controller.ownership.binned import binned
from controller.ownership.entries import Entry, claim_of, is_built_in, name_of
from controller.ownership.mark import Mark, mark_of
from lldap import Group
from lldap.names import group_key


def gather_facts(
    declared: Declarations, account: Account, groups: Iterable[Group], overdue: Group | None = None
) -> AccountFacts:
    """Return the facts for deciding `groups`, and for the included groups that can matter."""
    found: dict[int, GroupFacts] = {}
    given = {each.id: each for each in groups}
    waiting, renamed = list(given.values()), _names_of_renamed_groups(declared, account)
    reach = cache(partial(names_in_reach, declared, account))  # Most groups include none.
    while waiting:
        group = waiting.pop()
        if group.id not in found:
            is_overdue = overdue is not None and overdue.id == group.id
            facts = _group_facts(declared, account, group, renamed, reach, is_overdue=is_overdue)
            found[group.id] = facts
            waiting += (given.get(each.group.id, each.group) for each in facts.inclusions)
    user, owner, rules = account.user, account.owner, declared.rules
    rivals = [r for r in declared.cache.rivals(LLDAP_USER, user.id) if not r.deleting or not owner]
    mark = mark_of(user.attributes)
    return AccountFacts(
        author=declared.author,
        groups=found,
        owner=owner,
        is_active=account.active_owner is not None,
        is_disabled=account.disabled,
        has_disabled_address=has_disabled_address(user),
        is_protected=account.disabled and is_protected(declared, account),
        is_finalizing=declared.retaining and declared.is_subject(owner),
        is_returning=not owner and _is_returning(declared, user, rivals),
        is_own_account=user.id == rules.own_user,
        is_managed_elsewhere=isinstance(mark, Mark)
        and (
            not rules.watches(mark.namespace)
            if mark.cluster == rules.cluster
            else mark.cluster not in rules.dead_clusters
        ),
        new_for_seconds=declared.restore_seconds_left(owner) if owner else 0.0,
        claimed_from=frozenset(each.namespace for each in rivals),
        is_untouchable=not owner
        and (state := binned(user)) is not None
        and not state.is_locked_out,
        joining_blocked=Cause.AWAITS_PASSWORD if _awaits_password(declared, account) else None,
        is_from_other_namespace=bool(
            owner
            and any(each.is_built_in for each in found.values())
            and declared.ownership.taken_from(owner, user)
        ),
        rights_namespace=rules.virtual_group_namespace,
    )


def _awaits_password(declared: Declarations, account: Account) -> bool:
    """A preview of a living LldapUser waits only if the real pass could set no password first."""
    owner = account.owner
    if owner is None:
        return False
    if declared.is_subject(owner) and is_suspended(owner) and not owner.deleting:
        return declared.password_fails
    return awaits_new_password(owner, account.user)


def _group_facts(
    declared: Declarations,
    account: Account,
    group: Group,
    renamed: dict[str, int],
    reach: Callable[[], set[str]],
    *,
    is_overdue: bool,
) -> GroupFacts:
    owner, name = declared.owner(group), name_of(group)
    is_active, is_member = bool(owner and declared.is_active(owner)), group.id in account.group_ids
    coming = claim_of(owner) if owner else name
    names = [name] if renamed.get(name, group.id) == group.id else []
    if coming != name and declared.mirror.group_by_name(coming) is None:
        names.append(coming)
    reasons, foreign = _split_by_author(declared, account, group, owner)
    if is_member:
        reasons += _implied_reasons(declared, account, group, reasons)
    former = [r for r in reasons if r.source is not Source.INCLUDE and group_key(r.name) != name]
    names += [group_key(r.name) for r in former if _keeps_its_name(declared, group, r)]
    looked_up = dict.fromkeys((*names, *(group_key(each.name) for each in former)))
    memberships = [m for each in looked_up for m in declared.memberships(account.user.id, each)]
    if is_member and not reasons and owner and is_exact(owner):
        memberships += _under_former_names(declared, account, group, looked_up)
    written = tuple(
        Written(
            each,
            declared.is_active(each),
            has_expired(each, declared.now),
            declared.may_name(each.namespace, account),
        )
        for each in memberships
        if not is_generated(each)
    )
    rivals = declared.cache.rivals(LLDAP_GROUP, name) if is_member and not owner else ()
    return GroupFacts(
        group=group,
        is_member=is_member,
        owner=owner,
        is_active=is_active,
        is_returning=_is_returning(declared, group, filter(declared.is_active, rivals)),
        is_built_in=(built_in := is_built_in(name)),
        is_guarded=built_in and declared.rules.mass_deletion_threshold > 0,
        former_objects=former_objects(declared, group) if built_in else (),
        is_open_to_all=owner is None and declared.is_open_to_all(group),
        joinable_name=name if name in names and (coming == name or not is_active) else None,
        names=tuple(names),
        reasons=tuple(reasons),
        foreign_reasons=tuple(foreign),
        spec_name=_spec_name(declared, account, names, memberships, written),
        memberships=written,
        inclusions=tuple(_inclusions(declared, owner, reasons, reach, is_member=is_member))
        if owner and is_active
        else (),
        new_for_seconds=_new_for_seconds(declared, owner),
        keeps_old_members=owner is not None and _keeps_old_members(owner),
        is_overdue=is_overdue,
    )


def _is_returning(declared: Declarations, entry: Entry, rivals: Iterable[Resource]) -> bool:
    return any(declared.ownership.is_restored(each, entry) for each in rivals)


def _new_for_seconds(declared: Declarations, owner: Resource | None) -> float:
    return declared.restore_seconds_left(owner) if owner and owner.generation == 1 else 0.0


def _keeps_old_members(owner: Resource) -> bool:
    return bool(owner.recorded.get(KEPT_AT_GENERATION, owner.generation) == owner.generation)


def _spec_name(
    declared: Declarations,
    account: Account,
    names: list[str],
    memberships: list[Resource],
    written: tuple[Written, ...],
) -> SpecName | None:
    user, key = account.active_owner, next((n for n in names if n in account.named), None)
    if user is None or key is None:
        return None

    def is_for_name(each: Resource) -> bool:
        return each.namespace == user.namespace and group_key(group_name_of(each)) == key

    name = account.named[key]
    for each in written:
        is_live = each.is_active and not (each.has_expired or each.resource.deleting)
        if is_live and is_for_name(each.resource):
            return SpecName(name, Admission.REPLACED)
    generated = next(
        (each for each in memberships if is_for_name(each) and is_generated(each)), None
    )
    claim = pair(account.user.id, name)
    if generated := generated or declared.admissions.get(claim):
        return SpecName(name, Admission.ADMITTED, generated)
    return SpecName(name, Admission.DENIED if claim in declared.admissions else Admission.PENDING)


def _inclusions(
    declared: Declarations,
    owner: Resource,
    reasons: list[Grant],
    reach: Callable[[], set[str]],
    *,
    is_member: bool,
) -> Iterator[Inclusion]:
    recorded = [each for each in reasons if each.source is Source.INCLUDE]
    # Only reasons that 0.2 stored have no author. It stored one for each group, of any source.
    stored = recorded or reasons
    is_from_release = bool(stored) and all(each.author is None for each in stored)
    for name in (each for each in included_groups(owner) if group_key(each) in reach()):
        group = declared.mirror.group_by_name(name)
        adds = not owner.deleting
        renamed = [_renamed_included_group(declared, each, name, group) for each in recorded]
        if former := next(filter(None, renamed), None):
            group, adds = former, False
        if group is None:
            continue
        child = declared.owner(group)
        if child is None:
            is_awaited = is_member and _returns_to_allowed_namespace(declared, owner, group)
            yield Inclusion(group, name, adds and (is_awaited or declared.is_open_to_all(group)))
        elif is_built_in(name) and _was_includable(declared, owner, child, group):
            yield Inclusion(group, name, adds=False)
        elif not allows(owner, child.namespace):
            continue
        elif not is_built_in(name) or declared.may_join(owner.namespace, group):
            yield Inclusion(group, name, adds)
        # The rest is a built-in group that does not allow the namespace of the including one.
        elif is_from_release and _keeps_old_members(owner):
            yield Inclusion(group, name, adds=False, is_outdated=True)
        elif (seconds := _new_for_seconds(declared, child)) or not declared.is_active(child):
            yield Inclusion(group, name, adds=False, valid_seconds=seconds or None)


def _was_includable(declared: Declarations, owner: Resource, child: Resource, group: Group) -> bool:
    """Tell whether only a former object of the built-in group lets `owner` include that group."""
    return (
        is_blank(child)
        and child.namespace != owner.namespace
        and any(
            allows(owner, each.namespace) and allows(each, owner.namespace)
            for each in former_objects(declared, group)
        )
    )


def _returns_to_allowed_namespace(declared: Declarations, owner: Resource, group: Group) -> bool:
    """Tell whether a restored object is about to take back a group that `owner` may include."""
    rivals = filter(declared.is_active, declared.cache.rivals(LLDAP_GROUP, name_of(group)))
    allowed = (each for each in rivals if not each.deleting and allows(owner, each.namespace))
    return _is_returning(declared, group, allowed)


# --- renamed groups ----------------------------------------------------------------------------


def _renamed_included_group(
    declared: Declarations, recorded: Grant, name: str, namesake: Group | None
) -> Group | None:
    """Return the recorded group, if `name` is one that it had or is about to get."""
    group = declared.mirror.group(int(recorded.by)) if recorded.by.isdecimal() else None
    if group is None or (namesake is not None and namesake.id == group.id):
        return None
    owner, state = declared.owner(group), binned(group)
    if group_key(name) not in {group_key(recorded.name), owner and claim_of(owner)}:
        return None
    is_replaced = namesake is not None and _may_take_name(declared, namesake, group, recorded)
    return None if is_replaced or (state is not None and state.is_locked_out) else group


def _may_take_name(declared: Declarations, namesake: Group, renamed: Group, reason: Grant) -> bool:
    """Tell whether the namesake is of the namespace that asked, or of the renamed group's.

    Else anybody could take members out of a renamed group by creating one with its former name.
    """
    successor, owner = declared.owner(namesake), declared.owner(renamed)
    if successor is None:  # Any namespace can leave a group behind by deleting its object.
        return declared.is_open_to_all(namesake)
    return successor.namespace in {reason.namespace, owner and owner.namespace}


def _under_former_names(
    declared: Declarations, account: Account, group: Group, known: Collection[str]
) -> Iterator[Resource]:
    """Yield the memberships that have protected the member from exactMembers before a renaming."""
    for each in declared.cache.memberships_of_user(account.user.id):
        is_meant = each.recorded.get("groupUuid") == group.uuid and "userId" not in each.recorded
        if is_meant and group_key(group_name_of(each)) not in known and not is_finalized(each):
            yield each


def _keeps_its_name(declared: Declarations, group: Group, reason: Grant) -> bool:
    """Tell whether the recorded name still means the group, which has been renamed since."""
    other = declared.mirror.group_by_name(reason.name)
    is_usable = other is not None and declared.may_join(reason.namespace, other)
    return not (other and is_usable and _may_take_name(declared, other, group, reason))


def _names_of_renamed_groups(declared: Declarations, account: Account) -> dict[str, int]:
    """Return the ids of the account's renamed groups, by the names that still mean them."""
    found = {}
    for group in declared.groups(account.group_ids.intersection(account.record.reasons)):
        for each in account.record.reasons[group.id]:
            is_former = each.name != group.display_name and group_key(each.name) != name_of(group)
            is_asked = each.source is Source.GROUPS or each.has_membership
            if is_former and is_asked and _keeps_its_name(declared, group, each):
                found[group_key(each.name)] = group.id
    return found


# --- whose reasons they are --------------------------------------------------------------------


def _split_by_author(
    declared: Declarations, account: Account, group: Group, owner: Resource | None
) -> tuple[list[Grant], list[Grant]]:
    """Return the recorded reasons that this operator answers for, and those of other operators.

    Whoever takes over an account answers for its names and memberships from then on, and whoever
    takes over a group for its inclusions. Else nobody would ever end those reasons.
    """
    ours: list[Grant] = []
    foreign: list[Grant] = []
    for each in account.record.reasons_for(group):
        is_inherited = owner if each.source is Source.INCLUDE else account.owner
        author = None if is_inherited else find_author(declared, account, group, each)
        (ours if author is None or declared.is_own(author) else foreign).append(each)
    return ours, foreign


def find_author(
    declared: Declarations, account: Account, group: Group, reason: Grant
) -> Author | None:
    """Return who recorded the reason. For an older release's, owner attributes have to tell."""
    if reason.author is not None:
        return reason.author
    ends: list[Entry] = [group] if reason.source is Source.INCLUDE else [account.user, group]
    if reason.has_membership and (owner := declared.owner(group)) and is_exact(owner):
        for each in declared.cache.memberships_of_other_instances(reason.namespace):
            if digest(each.name) == reason.by:
                return Author(declared.rules.cluster, instance_of(each.raw))
    for mark in (mark_of(each.attributes) for each in ends):
        if isinstance(mark, Mark):
            return Author(mark.cluster, mark.instance)
    return None


# --- reasons that the record lacks -------------------------------------------------------------


def _implied_reasons(
    declared: Declarations, account: Account, group: Group, recorded: list[Grant]
) -> list[Grant]:
    """Return what memberships prove where the record is silent.

    Version 0.1.0 kept no record, later releases kept one reason for each group, and the copy in
    the user's status omits local memberships.
    """
    user, owner = account.user, account.owner
    known = {(each.namespace, each.by) for each in recorded}
    is_current = any(each.author for each in recorded)
    wants_name = not is_current and all(each.source is not Source.GROUPS for each in recorded)
    wants_name &= not has_disabled_address(user)  # A disabled account was given no group.
    edge = Edge.between(user, group)
    proofs = [
        each
        for each in declared.cache.memberships_with_edge(user.id, group.id)
        if (wants_name if is_generated(each) else (each.namespace, digest(each.name)) not in known)
        and not is_finalized(each)
        # The status of a membership that has ended still names the member if something else holds.
        and not (is_current and (each.deleting or has_expired(each, declared.now)))
        and declared.sealed_edge(each) == edge
    ]
    if wants_name and not account.disabled:  # Its memberships are generated without a grant.
        generated = declared.memberships(user.id, group.display_name)
        proofs += (each for each in generated if _was_generated(declared, account, group, each))
    found: dict[object, Grant] = {}
    for each in proofs:
        direct = (r for r in recorded if r.source is not Source.INCLUDE)
        like = next((r for r in direct if r.namespace == each.namespace), None)
        home = declared.owner(group) if recorded else None
        reason = Grant(
            source=Source.GROUPS,
            group_id=group.id,
            group_uuid=group.uuid,
            given=each.recorded.get(ADDED, bool(recorded)) and all(r.given for r in recorded),
            shared=like.shared if like else bool(home and home.namespace != each.namespace),
            namespace=each.namespace,
            name=group_name_of(each),
            author=like.author if like else None,
        )
        if not is_generated(each):
            uid = "" if owner is None or says_retain(each) else owner.uid
            reason = replace(reason, source=Source.MEMBERSHIP, by=digest(each.name), owner_uid=uid)
        found.setdefault(reason.key, reason)
    return list(found.values())


def _was_generated(
    declared: Declarations, account: Account, group: Group, membership: Resource
) -> bool:
    """Tell whether it was generated for this very user, or by 0.1.0, which set no label."""
    status = membership.recorded
    if ready_of(status).get("reason") == Reason.DEPENDENCY_NOT_READY and "groupId" not in status:
        return False  # It was never granted, so somebody has added the member in lldap.
    owner, mark = account.owner, mark_of(account.user.attributes)
    is_owned = owner is not None and is_owned_by(membership, owner)
    return (
        (is_owned or (USER_LABEL not in membership.labels and is_generated(membership)))
        and isinstance(mark, Mark)
        and mark.namespace == membership.namespace
        and declared.may_join(membership.namespace, group)
    )
