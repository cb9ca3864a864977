"""Reconciles an ordinary LldapGroup with the name, attributes and members of its lldap group."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from functools import cached_property

from controller.access.cacheview import CacheView
from controller.access.formergroups import is_former_object
from controller.api import LLDAP_GROUP, GroupSpec, Target
from controller.api.reasons import Reason
from controller.harness import Outcome, Resource, fail
from controller.ownership.adoption import RENAME_OTHER_FIRST, WAIT_FOR_RENAME, AdoptionRules
from controller.ownership.entries import (
    NAME_FREED_SECONDS,
    is_built_in,
    lldap_name_of,
    name_of,
    virtual_name,
)
from controller.ownership.ownerattribute import OwnerAttribute, parse_owner
from controller.ownership.ownership import Ownership
from controller.ownership.recyclestate import describe_delay
from controller.reconcilers.common.changes import Change, describe_changes
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.failures import Failures
from controller.reconcilers.common.reading import is_new_spec, read_spec
from controller.reconcilers.common.telemetry import Telemetry
from controller.reconcilers.entry.attributes import AttributeResolver
from controller.reconcilers.entry.comparison import compare_fields, conclude
from controller.reconcilers.entry.context import GroupContext
from controller.reconcilers.entry.converge import EntryReconciler, Step
from controller.reconcilers.entry.duplicates import UnexplainedDuplicateError
from controller.reconcilers.entry.fields import FieldWriter
from controller.reconcilers.entry.withdrawal import withdrawal_step
from controller.reconcilers.group.access import GroupMembers
from controller.reconcilers.group.deletion import GroupDeletion
from controller.telemetry.events import EventReason
from lldap import Group, LldapError, UniqueViolation
from lldap.names import member_of_problem


@dataclass(frozen=True, kw_only=True)
class GroupReconciler:
    """Makes a group match its LldapGroup. Each object is reconciled by one thread at a time."""

    kind = LLDAP_GROUP

    cache_view: Callable[[], CacheView]
    directory: LiveDirectory
    attribute_resolver: AttributeResolver
    ownership: Ownership
    adoption: AdoptionRules
    entries: EntryReconciler
    fields: FieldWriter
    members: GroupMembers
    deletion: GroupDeletion
    telemetry: Telemetry

    @cached_property
    def steps(self) -> list[Step[GroupContext]]:
        """The reconcile steps that update the group's name and attributes.

        Members are changed after these steps, because that needs the lock of each account.
        """
        return [
            self.fields.step(self._raise_if_rename_conflicts, self.explain_refusal),
            withdrawal_step(self.directory, self.telemetry.events),
        ]

    def converge(self, resource: Resource, _client: object) -> Outcome:
        """Create or update the group in lldap, then add and remove its members.

        An error such as an invalid attribute in the first part is raised only after the members are
        updated, so that it does not delay a member's removal.
        """
        self._warn_of_name(resource)
        failures = Failures()
        note = ""
        former = set(map(name_of, self.ownership.entries(resource)))
        with failures.deferred():
            ctx = self._begin(resource)
            self.entries.converge(ctx, self, self.steps)
        owned = self.ownership.entries(resource)
        if freed := former - set(map(name_of, owned)):
            self.members.enqueue_referrers([*freed, *map(name_of, owned)])
        elif gained := set(map(name_of, owned)) - former:
            self.members.wake_refused_users(resource, gained)
        group = min(owned, key=lambda each: name_of(each) != lldap_name_of(resource), default=None)
        if isinstance(group, Group) and not is_built_in(group.display_name):
            note = self.members.converge(resource, group)
        failures.raise_first()
        verified = f"{ctx.label} is in lldap as declared{note}"
        message = ". ".join(filter(None, (verified, self.entries.successor_note(ctx))))
        return conclude(ctx, compare_fields(ctx), Reason.VERIFIED, message)

    def plan(self, resource: Resource, _client: object) -> list[str]:
        """Describe what a reconcile would change, for a dry run."""
        # Remove duplicate lines. The same member can be added both by a restore from the recycle
        # bin and by includeGroups.
        return list(dict.fromkeys(describe_changes(self.changes(resource))))

    def changes(self, resource: Resource) -> list[Change]:
        """Return the changes that a reconcile would make to the group and its members."""
        ctx = self._begin(resource)
        changes = self.entries.changes(ctx, self, self.steps)
        assert isinstance(ctx.observed, Group)
        # Plan the members under the name in the spec. A real reconcile renames the group, or
        # restores it from the recycle bin, before it changes the members.
        group = replace(ctx.observed, display_name=ctx.spec.display_name)
        return [*changes, *self.members.changes(resource, group)]

    def _begin(self, resource: Resource) -> GroupContext:
        spec = read_spec(GroupSpec, resource)
        view = self.cache_view()
        if is_former_object(view.settings, resource):
            raise fail(
                Reason.BUILT_IN_CONFLICT,
                f"{resource.key} stood for {spec.display_name} until LLDAP_VIRTUAL_GROUP_NAMESPACE "
                f"became {view.settings.virtual_group_namespace}. If that was a slip, set it back "
                "(in Helm: setup or virtualGroupNamespace). Otherwise copy any allowedNamespaces "
                "to the object there, and delete this one",
            )
        if is_built_in(spec.display_name):
            name = virtual_name(view.settings.instance, lldap_name_of(resource).strip())
            raise fail(
                Reason.BUILT_IN_CONFLICT,
                f"{spec.display_name} is a built-in group of lldap, whose object is in the "
                f"namespace {view.settings.virtual_group_namespace}. For a group of your own, "
                f"choose another displayName. To configure the built-in group, use that namespace "
                f"and the name {name}",
            )
        return GroupContext(
            resource=resource,
            spec=spec,
            lldap_name=lldap_name_of(resource),
            label=f"group {spec.display_name}",
            desired=self.attribute_resolver.desired(Target.GROUP, spec.attributes, resource),
            drift=self.telemetry.drift(resource),
            cache_view=view,
        )

    # --- the group -------------------------------------------------------------------------

    def as_created(self, ctx: GroupContext) -> Group:
        """Return the group as `create` would make it, with a placeholder id, for a dry run."""
        return Group(0, ctx.spec.display_name, "", "", ctx.desired.values)

    def create(self, ctx: GroupContext, attributes: Mapping[str, tuple[str, ...]]) -> Group:
        """Create the group in lldap, and add it to the mirror."""
        return self.directory.create_group(ctx.spec.display_name, attributes)

    def explain_refusal(self, ctx: GroupContext, error: LldapError) -> None:
        """Raise Conflict if lldap's database rejected the group's name as a duplicate."""
        if not isinstance(error, UniqueViolation):
            return
        if ctx.observed is not None:
            # The rename failed because of a group that the mirror does not have. Read that group,
            # so that the message can name it and the next poll notices if it has gone.
            self.directory.read_named_by(ctx.resource)
            self._raise_if_rename_conflicts(ctx)
        raise UnexplainedDuplicateError(
            f"lldap's database rejects {ctx.spec.display_name} as a duplicate of another "
            "group's name: choose another displayName"
        ) from error

    def check_before_write(self, ctx: GroupContext) -> None:
        """Do nothing, because name conflicts were already checked when the rename was planned."""

    def _warn_of_name(self, resource: Resource) -> None:
        if is_new_spec(resource) and (problem := member_of_problem(lldap_name_of(resource))):
            note = f"group {resource.spec['displayName']}: {problem}"
            self.telemetry.events.warning(resource, EventReason.NAME_NOT_SEARCHABLE, note)

    def _raise_if_rename_conflicts(self, ctx: GroupContext) -> None:
        """Raise ReasonedError if the group cannot be renamed to spec.displayName.

        The new name must not belong to another group or be reserved by another LldapGroup. An
        LldapGroup that already owns a group never adopts the group that has the new name.
        """
        name = ctx.observed_entry.display_name
        if ctx.lldap_name == name_of(ctx.observed_entry):
            return
        if is_built_in(name):
            raise fail(
                Reason.BUILT_IN_CONFLICT, f"group {name} is built into lldap and keeps its name"
            )
        other = self.directory.named_by(ctx.resource)
        if other is not None and (delay := describe_delay(other, "that name")):
            raise fail(
                Reason.CONFLICT,
                f"group {name} keeps its name for now: {delay}. The renaming follows then",
                after=NAME_FREED_SECONDS,
            )
        self.adoption.raise_if_name_taken(ctx.resource, other)
        if other is not None and other.id != ctx.observed_entry.id:
            owner_attr = parse_owner(other.attributes)
            whose = f" of {owner_attr.key}" if isinstance(owner_attr, OwnerAttribute) else ""
            owner = self.ownership.owner(other)
            is_renamed = owner is not None and lldap_name_of(owner) != name_of(other)
            raise fail(
                Reason.CONFLICT,
                f"group {name} keeps its name: lldap has another group {other.display_name}"
                f"{whose}. {WAIT_FOR_RENAME if is_renamed else RENAME_OTHER_FIRST}. To swap two "
                "names, give one of the groups a temporary one first",
                after=self.adoption.retry_after(other),
            )
