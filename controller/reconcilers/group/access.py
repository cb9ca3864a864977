"""What an LldapGroup says about its members: allowedNamespaces, includeGroups, exactMembers."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass

from controller.access.declarations import Declarations
from controller.access.nesting import Nesting, nesting_below
from controller.access.plan import plan_access
from controller.access.specs import ALLOWED_NAMESPACES, allows, included_groups
from controller.api.group import MAX_INCLUDE_DEPTH
from controller.api.reasons import Reason
from controller.harness import ReasonedError, fail
from controller.kubernetes.resource import Resource, in_dry_run, is_paused
from controller.kubernetes.updates import StaleObject
from controller.ownership.entries import describe_entry, name_of
from controller.reconcilers.common.changes import Change
from controller.reconcilers.common.failures import Failures
from controller.reconcilers.common.publisher import list_names
from controller.reconcilers.group.exactmembers import ExactMembers
from controller.reconcilers.membership.resolver import allow_namespace_advice
from controller.reconcilers.membership.writer import Members, grants, revocations
from lldap import Group, User
from lldap.names import group_key

GRANTS_ACCESS = "grantsAccess"


@dataclass(frozen=True, kw_only=True)
class GroupMembers:
    """Any thread, one thread a group. The caller holds no lock."""

    declarations: Callable[[], Declarations]
    members: Members
    exact: ExactMembers

    def converge(self, resource: Resource, group: Group) -> str:
        """Apply it; returns what the object's message is to add."""
        declared, failures, note = self.declarations().of(resource, group), Failures(), ""
        in_use = resource.spec.get(ALLOWED_NAMESPACES) or included_groups(resource)
        if in_use:
            resource.status[GRANTS_ACCESS] = True
        with failures.deferred():
            self.apply(resource, group)
            if not in_use:
                resource.status.pop(GRANTS_ACCESS, None)
        with failures.deferred():
            if waiting := self.exact.enforce(declared, resource, group):
                note = (
                    f". In it without an LldapMembership, and soon taken out: {list_names(waiting)}"
                )
        failures.raise_first()
        _refuse_broken_includes(declared, resource, group)
        return note

    def apply(self, resource: Resource, group: Group) -> None:
        """All but exactMembers. Those who are members come first, for they may have to leave."""
        failures = Failures()
        for user in _concerned(self.declarations().of(resource, group), resource, group):
            with failures.deferred():
                # Anew for each: a long pass must see a later edit or expiry.
                declared = self.declarations().of(resource, group if resource.deleting else None)
                if not declared.is_subject(owner := declared.owner(group)) or _rests(owner):
                    raise StaleObject
                self.members.converge(declared, user.id, [group])
        failures.raise_first()

    def changes(self, resource: Resource, group: Group) -> list[Change]:
        """What `converge` would change, or `apply` if the object is deleted."""
        declared = self.declarations().of(resource, group)
        users, strangers = {each.id: each for each in _concerned(declared, resource, group)}, set()
        if not resource.deleting:
            strangers = set(self.exact.strangers(declared, resource, group))
            found = filter(None, map(declared.mirror.user, sorted(strangers)))
            users |= {each.id: each for each in found}
        changes: list[Change] = []
        for user in users.values():
            plan = plan_access(
                declared, user, [group], exact=group if user.id in strangers else None
            )
            changes += [*revocations(plan), *grants(plan)]
        try:
            _refuse_broken_includes(declared, resource, group)
        except ReasonedError as error:
            changes.append(Change(f"report {error.reason}: {error.message}"))
        return changes


def _rests(owner: Resource | None) -> bool:
    return owner is None or is_paused(owner) or in_dry_run(owner)


def _concerned(declared: Declarations, resource: Resource, group: Group) -> Iterator[User]:
    """Those whom the group's spec has let in, then the members of included groups."""
    mirror = declared.mirror
    members = mirror.members(group.id)
    holders = declared.records.holders(mirror, group.id) - members
    for user in filter(None, map(mirror.user, (*sorted(members), *sorted(holders)))):
        grant = declared.records.read(user, declared.owner(user)).get(group.id)
        if grant is not None and grant.rests_on_group:
            yield user
    below = filter(None, map(mirror.group_by_name, _nesting(declared, resource, group).groups))
    included = {user for each in below for user in mirror.members(each.id)}
    yield from filter(None, map(mirror.user, sorted(included - members)))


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
        elif owner is None and not (group and declared.is_open_to_all(group)):
            problem = "no LldapGroup has it in lldap yet; create one, correct the name, or wait"
        else:
            continue
        raise fail(Reason.DEPENDENCY_NOT_READY, f'{words} cannot include "{name}": {problem}')
