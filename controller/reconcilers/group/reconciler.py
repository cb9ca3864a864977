"""LldapGroup: a group of lldap, its name, its attributes, and what it says of its members."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from functools import cached_property

from controller.access.declarations import Declarations
from controller.access.formergroups import is_former_object
from controller.api import LLDAP_GROUP, GroupSpec, Target
from controller.api.reasons import Reason
from controller.harness import Outcome, Resource, fail
from controller.ownership.adoption import AdoptionRules
from controller.ownership.binned import describe_delay
from controller.ownership.entries import (
    NAME_FREED_SECONDS,
    claim_of,
    is_built_in,
    name_of,
    virtual_name,
)
from controller.ownership.mark import Mark, mark_of
from controller.ownership.ownership import Ownership
from controller.reconcilers.common.changes import Change, describe_changes
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.failures import Failures
from controller.reconcilers.common.publisher import Publisher
from controller.reconcilers.common.reading import read_spec
from controller.reconcilers.entry.attributes import AttributeDependencies
from controller.reconcilers.entry.comparison import compare_fields, conclude
from controller.reconcilers.entry.converge import Entries, Step
from controller.reconcilers.entry.fields import Fields
from controller.reconcilers.entry.passes import GroupPass
from controller.reconcilers.group.access import GroupMembers
from controller.reconcilers.group.deletion import GroupDeletion
from controller.telemetry.events import EventReason
from lldap import Group, LldapError, UniqueViolation
from lldap.names import member_of_problem


@dataclass(frozen=True, kw_only=True)
class GroupReconciler:
    """Makes a group match its LldapGroup. Each object is reconciled by one thread at a time."""

    kind = LLDAP_GROUP

    declarations: Callable[[], Declarations]
    directory: LiveDirectory
    dependencies: AttributeDependencies
    ownership: Ownership
    adoption: AdoptionRules
    entries: Entries
    fields: Fields
    members: GroupMembers
    deletion: GroupDeletion
    publisher: Publisher

    @cached_property
    def steps(self) -> list[Step[GroupPass]]:
        """Return the steps of a reconcile. Members come afterwards, under their own locks."""
        return [self.fields.step(self._refuse_rename, self.explain_refusal)]

    def converge(self, resource: Resource, _client: object) -> Outcome:
        """Change the group to match the spec. Members are removed whatever else fails."""
        self._warn_of_name(resource)
        failures, note = Failures(), ""
        former = set(map(name_of, self.ownership.entries(resource)))
        with failures.deferred():
            task = self._begin(resource)
            self.entries.converge(task, self)
        owned = self.ownership.entries(resource)
        if freed := former - set(map(name_of, owned)):
            self.members.wake_naming([*freed, *map(name_of, owned)])
        elif gained := set(map(name_of, owned)) - former:
            self.members.wake_refused_users(resource, gained)
        group = min(owned, key=lambda each: name_of(each) != claim_of(resource), default=None)
        if isinstance(group, Group) and not is_built_in(group.display_name):
            note = self.members.converge(resource, group)
        failures.raise_first()
        verified = f"{task.words} is in lldap as declared{note}"
        message = ". ".join(filter(None, (verified, self.entries.successor_note(task))))
        return conclude(task, compare_fields(task), Reason.VERIFIED, message)

    def plan(self, resource: Resource, _client: object) -> list[str]:
        """Describe what a reconcile would change, for a dry run."""
        # A member that the recycle bin gives back may be an included one too.
        return list(dict.fromkeys(describe_changes(self.changes(resource))))

    def changes(self, resource: Resource) -> list[Change]:
        """Return what a reconcile would change."""
        task = self._begin(resource)
        changes = self.entries.changes(task, self)
        assert isinstance(task.live, Group)
        # The members change after a renaming, or a return from the recycle bin.
        group = replace(task.live, display_name=task.spec.display_name)
        return [*changes, *self.members.changes(resource, group)]

    def _begin(self, resource: Resource) -> GroupPass:
        spec, declared = read_spec(GroupSpec, resource), self.declarations()
        if is_former_object(declared.rules, resource):
            raise fail(
                Reason.BUILT_IN_CONFLICT,
                f"{resource.key} stood for {spec.display_name} until LLDAP_VIRTUAL_GROUP_NAMESPACE "
                f"became {declared.rules.virtual_group_namespace}. If that was a slip, set it back "
                "(in Helm: setup or virtualGroupNamespace). Otherwise copy any allowedNamespaces "
                "to the object there, and delete this one",
            )
        if is_built_in(spec.display_name):
            name = virtual_name(declared.rules.instance, claim_of(resource).strip())
            raise fail(
                Reason.BUILT_IN_CONFLICT,
                f"{spec.display_name} is a built-in group of lldap, whose object is in the "
                f"namespace {declared.rules.virtual_group_namespace}: use that namespace and the "
                f"name {name}. For a group of your own, choose another displayName",
            )
        return GroupPass(
            resource=resource,
            spec=spec,
            claim=claim_of(resource),
            words=f"group {spec.display_name}",
            wanted=self.dependencies.wanted(Target.GROUP, spec.attributes, resource),
            drift=self.publisher.drift(resource),
            declarations=declared,
        )

    # --- the group -------------------------------------------------------------------------

    def as_created(self, task: GroupPass) -> Group:
        """Return the group that `create` would make."""
        return Group(0, task.spec.display_name, "", "", task.wanted.values)

    def create(self, task: GroupPass, attributes: Mapping[str, tuple[str, ...]]) -> Group:
        """Create the group in lldap, and put it into the cache."""
        group = self.directory.client.create_group_with_details(task.spec.display_name, attributes)
        self.directory.mirror.put_group(group.with_members(()))
        return group

    def explain_refusal(self, task: GroupPass, error: LldapError) -> None:
        """Raise Conflict if the database takes the name for that of another group."""
        if isinstance(error, UniqueViolation):
            raise fail(
                Reason.CONFLICT,
                f"lldap's database takes the name {task.spec.display_name} for that of another "
                "group: choose another displayName",
            ) from error

    def foresee_refusal(self, task: GroupPass) -> None:
        """Do nothing, since planning a rename has already looked for a group of that name."""

    def _warn_of_name(self, resource: Resource) -> None:
        is_new = resource.recorded.get("observedGeneration") != resource.generation
        if is_new and (problem := member_of_problem(claim_of(resource))):
            note = f"group {resource.spec['displayName']}: {problem}"
            self.publisher.events.warning(resource, EventReason.NAME_NOT_SEARCHABLE, note)

    def _refuse_rename(self, task: GroupPass) -> None:
        """A rename onto a claimed or existing name is a conflict, never an adoption."""
        name = task.entry.display_name
        if task.claim == name_of(task.entry):
            return
        if is_built_in(name):
            raise fail(
                Reason.BUILT_IN_CONFLICT, f"group {name} is built into lldap and keeps its name"
            )
        other = self.directory.named_by(task.resource)
        if other is not None and (delay := describe_delay(other, "that name")):
            raise fail(
                Reason.CONFLICT,
                f"group {name} keeps its name for now: {delay}. The renaming follows then",
                after=NAME_FREED_SECONDS,
            )
        self.adoption.refuse_if_claimed(task.resource, other)
        if other is not None and other.id != task.entry.id:
            mark = mark_of(other.attributes)
            whose = f" of {mark.key}" if isinstance(mark, Mark) else ""
            raise fail(
                Reason.CONFLICT,
                f"group {name} keeps its name: lldap has another group {other.display_name}"
                f"{whose}. Choose another displayName, or remove that group; to swap two names, "
                "give one of the groups a temporary one first",
                after=self.adoption.retry_after(other),
            )
