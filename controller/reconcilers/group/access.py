"""Applies allowedNamespaces, includeGroups and exactMembers of an LldapGroup to its members."""

from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import dataclass, replace

from controller.access.declarations import Declarations
from controller.access.grants import ENDED, Source
from controller.access.nesting import Nesting, nesting_below
from controller.access.plan import decide_one, plan_access
from controller.access.specs import (
    ALLOWED_NAMESPACES,
    KEPT_AT_GENERATION,
    allows,
    included_groups,
    is_exact,
)
from controller.api import LLDAP_GROUP, LLDAP_USER
from controller.api.group import MAX_INCLUDE_DEPTH
from controller.api.reasons import Reason
from controller.harness import ReasonedError, Resource, StaleObject, fail, ready_of
from controller.kubernetes.resource import is_suspended
from controller.ownership.entries import describe_entry, is_built_in, name_of
from controller.ownership.returning import restore_advice
from controller.reconcilers.common.changes import Change, report_of
from controller.reconcilers.common.failures import Failures
from controller.reconcilers.common.publisher import list_names
from controller.reconcilers.group.exactmembers import PATIENCE_SECONDS, ExactMembers
from controller.reconcilers.membership.resolver import allow_namespace_advice
from controller.reconcilers.membership.writer import Members, grants, later_leaves, revocations
from controller.telemetry.events import EventReason, EventRecorder
from controller.watching.handlers import queue_groups_above, queue_users_naming
from controller.watching.queues import PRIORITY_CHANGED, Queues
from lldap import Group, User
from lldap.names import group_key

GRANTS_ACCESS = "grantsAccess"
MEMBER_COUNT = "memberCount"


@dataclass(frozen=True, kw_only=True)
class GroupMembers:
    """Changes the members of one group. It is thread-safe, and the caller holds no lock."""

    declarations: Callable[[], Declarations]
    members: Members
    exact: ExactMembers
    queues: Queues
    events: EventRecorder

    def converge(self, resource: Resource, group: Group) -> str:
        """Apply the spec, and return what the object's message is to add."""
        declared, failures, note = self.declarations().of(resource, group), Failures(), ""
        in_use = resource.spec.get(ALLOWED_NAMESPACES) or included_groups(resource)
        if in_use:
            resource.status[GRANTS_ACCESS] = True
        if is_built_in(group.display_name):
            self._wake_protected(declared, resource, group)
        concerned = list(_concerned(declared, resource, group))
        with failures.deferred():
            self._apply_to(concerned, resource, group)
            if not in_use:
                resource.status.pop(GRANTS_ACCESS, None)
        with failures.deferred():
            if waiting := self.exact.enforce(declared, resource, group):
                note = (
                    ". No object declares these members, so they will be removed soon: "
                    f"{list_names(waiting)}"
                )
        note += self._report_kept_members(declared, resource, group, concerned)
        resource.status[MEMBER_COUNT] = len(declared.mirror.members(group.id))
        failures.raise_first()
        _refuse_broken_includes(declared, resource, group)
        return note

    def wake_naming(self, names: Collection[str]) -> None:
        """Queue the objects that name these groups. A renaming can come long after its edit."""
        cache = self.declarations().cache
        queue_groups_above(self.queues, cache, names)
        queue_users_naming(self.queues, cache, names)

    def wake_refused_users(self, resource: Resource, names: Collection[str]) -> None:
        """Queue the LldapUsers that name a new or restored group which is closed to them.

        Their memberships stay unready for the same reason, so no watch event queues these users.
        Their status would go on saying that the group is missing or in the recycle bin.
        """
        cache = self.declarations().cache
        for name in names:
            memberships = cache.memberships_of_group(name)
            if not all(allows(resource, each.namespace) for each in memberships):
                queue_users_naming(self.queues, cache, [name])

    def _wake_protected(self, declared: Declarations, resource: Resource, group: Group) -> None:
        """Queue the LldapUsers that the group may have blocked until it allowed their namespace."""
        for member in declared.mirror.members(group.id):
            for user in declared.cache.rivals(LLDAP_USER, member):
                is_blocked = ready_of(user.recorded).get("reason") == Reason.PROTECTED_ACCOUNT
                if is_blocked and allows(resource, user.namespace):
                    self.queues.add(user.kind, user.key, PRIORITY_CHANGED, overtake=False)

    def apply(self, resource: Resource, group: Group) -> None:
        """Apply all but exactMembers. Members come first, because they may have to leave."""
        declared = self.declarations().of(resource, group)
        self._apply_to(_concerned(declared, resource, group), resource, group)

    def _apply_to(self, users: Iterable[User], resource: Resource, group: Group) -> None:
        failures = Failures()
        for user in users:
            with failures.deferred():
                # Anew for each: a long pass must see a later edit or expiry.
                declared = self.declarations().of(resource, group if resource.deleting else None)
                if not declared.is_subject(owner := declared.owner(group)) or is_suspended(
                    owner or resource
                ):
                    raise StaleObject
                self.members.converge(declared, user.id, [group])
        failures.raise_first()

    def changes(self, resource: Resource, group: Group) -> list[Change]:
        """Return what `converge` would change, or `apply` if the object is deleted."""
        declared = self.declarations().of(resource, group)
        if group.uuid and not resource.deleting:  # A group that is still to be created has none.
            self.exact.reread_if_exact(declared, resource, group)
        users, strangers = {each.id: each for each in _concerned(declared, resource, group)}, set()
        if not resource.deleting:
            strangers = set(self.exact.strangers(declared, resource, group))
            found = filter(None, map(declared.mirror.user, sorted(strangers)))
            users |= {each.id: each for each in found}
        if is_built_in(group.display_name):  # Allowing a namespace lets its lock-outs go ahead.
            found = filter(None, map(declared.mirror.user, declared.mirror.members(group.id)))
            users |= {u.id: u for u in sorted(found, key=name_of) if declared.account(u).disabled}
        changes: list[Change] = []
        for user in users.values():
            plan = plan_access(
                declared, user, [group], overdue=group if user.id in strangers else None
            )
            changes += [*revocations(plan), *grants(plan)]
        try:
            _refuse_broken_includes(declared, resource, group)
        except ReasonedError as error:
            changes.append(report_of(error))
        return changes

    def leaves_above(self, resource: Resource, group: Group) -> list[Change]:
        """Return who loses an including group with exactMembers once the object is gone."""
        declared = replace(self.declarations().of(resource, group), retaining=True)
        mirror, above = declared.mirror, declared.cache.groups_above([name_of(group)])
        if declared.rules.allow_unmanaged_references or not any(map(is_exact, above)):
            return []
        users = filter(None, map(mirror.user, sorted(mirror.members(group.id))))
        plans = (plan_access(declared, user, [group]) for user in users)
        changes = [each for plan in plans for each in later_leaves(plan)]
        if changes:  # Changes of the including groups do not wake an included one.
            self.queues.set_timer(resource, PATIENCE_SECONDS)
        return changes

    def _report_kept_members(
        self, declared: Declarations, resource: Resource, group: Group, concerned: list[User]
    ) -> str:
        """Warn of members whom only an older release allowed, and note the spec's generation."""
        kept = {each.id for each in concerned if _is_kept(declared, resource, group, each)}
        if not kept:
            # After a change of the spec the note stays, or the members would be kept once more.
            if resource.recorded.get(KEPT_AT_GENERATION) == resource.generation:
                resource.status.pop(KEPT_AT_GENERATION, None)
            return ""
        words = (
            "Some members stay only because an older release added them. Their namespace is not in "
            "spec.allowedNamespaces, or an included built-in group does not allow this namespace. "
            "No more are added. Allow it, or they leave at the next change of this object's spec: "
        )
        if KEPT_AT_GENERATION not in resource.recorded:
            note = f"{describe_entry(group)}: {words}{list_names(kept, 20)}"
            self.events.warning(resource, EventReason.MEMBERS_KEPT, note)
        resource.status[KEPT_AT_GENERATION] = resource.generation
        return f". {words}{list_names(kept)}"


def _concerned(declared: Declarations, resource: Resource, group: Group) -> Iterator[User]:
    """Yield those whose reasons the group's spec can end, then the members of included groups."""
    mirror = declared.mirror
    members = mirror.members(group.id)
    below = filter(None, map(mirror.group_by_name, _nesting(declared, resource, group).groups))
    included = {user for each in below for user in mirror.members(each.id)}
    holders = declared.records.holders(mirror, group.id) - members
    for user in filter(None, map(mirror.user, (*sorted(members), *sorted(holders)))):
        owner = declared.owner(user)
        reasons = declared.records.read(user, owner).reasons_for(group)
        has_moved = owner is not None and owner.namespace != resource.namespace
        if (user.id in included and user.id in members) or any(
            has_moved
            or each.source is Source.INCLUDE
            or each.namespace != resource.namespace
            or each.owner_uid == ENDED
            for each in reasons
        ):
            yield user
    yield from filter(None, map(mirror.user, sorted(included - members)))


def _is_kept(declared: Declarations, resource: Resource, group: Group, user: User) -> bool:
    """Tell whether the member stays only because an upgrade takes nobody out."""
    account = declared.account(user)
    is_current = any(each.author for each in account.record.reasons_for(group))
    if is_current or group.id not in account.group_ids:
        return False
    decision = decide_one(declared, account, group)
    would_leave = decision.answers and all(each.is_outdated for each in decision.answers)
    return bool(would_leave and (decision.reasons or is_exact(resource)))


def _nesting(declared: Declarations, resource: Resource, top: Group) -> Nesting:
    def owner(name: str) -> Resource | None:
        group = declared.mirror.group_by_name(name)
        if name == name_of(top):
            return resource
        return declared.owner(group) if group else None

    def includes(name: str) -> Iterator[str]:
        parent = owner(name)
        if parent is not None and declared.is_active(parent):
            for key in map(group_key, included_groups(parent)):
                if (child := owner(key)) is None or allows(parent, child.namespace):
                    yield key

    return nesting_below(name_of(top), includes)


def _refuse_broken_includes(declared: Declarations, resource: Resource, top: Group) -> None:
    nesting, words = _nesting(declared, resource, top), describe_entry(top)
    if nesting.cycle:
        raise fail(
            Reason.INCLUDE_CYCLE,
            f"{words} includes itself: {' > '.join(nesting.cycle)}. Remove one of these from "
            "spec.includeGroups",
        )
    if nesting.too_deep:
        raise fail(
            Reason.INCLUDE_TOO_DEEP,
            f"{words} lacks the members of {list_names(nesting.too_deep)}, more than "
            f"{MAX_INCLUDE_DEPTH} levels down: add those groups to its spec.includeGroups",
        )
    for name in included_groups(resource):
        group = declared.mirror.group_by_name(name)
        owner = declared.owner(group) if group else None
        if owner is not None and not allows(resource, owner.namespace):
            problem = (
                f"it is of another namespace; {allow_namespace_advice(resource, owner.namespace)}"
            )
        elif group and owner and is_built_in(name) and not allows(owner, resource.namespace):
            if resource.status.get(KEPT_AT_GENERATION) == resource.generation:
                continue  # An upgrade makes no group unready. The message names the kept members.
            problem = f"it is a built-in group; {allow_namespace_advice(owner, resource.namespace)}"
        elif owner is None and not (group and declared.is_open_to_all(group)):
            problem = restore_advice(declared.mirror, LLDAP_GROUP, name) or (
                "no LldapGroup has it in lldap yet; create one, correct the name, or wait"
            )
        else:
            continue
        raise fail(Reason.DEPENDENCY_NOT_READY, f'{words} cannot include "{name}": {problem}')
