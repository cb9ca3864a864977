"""Warns of access that remains although the manifests do not give it.

An admin who takes a group out of a file expects the access to end. If the access stays, neither
lldap nor the object's conditions change, so the rest of the plan has nothing to show.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from controller.access.grants import Source, parse_record, stored_values
from controller.access.plan import plan_access
from controller.access.specs import named_groups, says_retain
from controller.access.verdict import Cause, Decision, Evaluation, Verdict
from controller.api import LLDAP_USER, webui
from controller.api.commands import object_command
from controller.commands.plan.lldapdiff import ADOPT
from controller.commands.plan.result import PlannedChange, RemainingAccess
from controller.commands.plan.simulation import Simulation
from controller.commands.plan.staging import ObjectId, Staging
from controller.commands.terminal.text import join_names
from controller.harness import Resource
from controller.kubernetes.resource import is_suspended
from controller.ownership.entries import is_reserved, lldap_name_of, name_of
from controller.ownership.recyclestate import recycle_state
from controller.ownership.status import OwnershipStatus
from lldap.names import group_key
from lldap.snapshot import Snapshot


class _Warning(NamedTuple):
    text: str
    names: list[str]
    """The groups or list entries that stay."""


def describe_remaining_access(
    staging: Staging, simulation: Simulation, changes: Iterable[PlannedChange]
) -> list[RemainingAccess]:
    """Return the warnings about list entries and memberships that stay after the apply.

    Warnings about `lldap_…` groups come first, because the text output shows only the first few.
    """
    adopted = {each.name for each in changes if each.type == "user" and ADOPT in each.steps}
    found = [*_kept_entries(staging), *_kept_memberships(staging, simulation, adopted)]
    found.sort(key=lambda each: not any(map(is_reserved, each.names)))
    return [RemainingAccess(each.text) for each in found]


def _kept_entries(staging: Staging) -> Iterator[_Warning]:
    for (kind, key), applied in sorted(staging.with_kept_entries.items()):
        for name, entries in applied.kept.items():
            start = f"applying will not remove these entries from spec.{name} of {kind} {key}"
            for_now = applied.kept_for_now.get(name, [])
            if for_now:
                text = (
                    f"{start} until the operator has updated the object's managedFields: "
                    f"{join_names(for_now)}. Check that the operator runs, and plan again before "
                    "you apply"
                )
                yield _Warning(text, for_now)
            if lasting := [each for each in entries if each not in for_now]:
                text = (
                    f"{start}, although its file lacks them: {join_names(lasting)}. Add each entry "
                    f"to the file, or remove the entry with {object_command('edit', kind, key)}"
                )
                yield _Warning(text, lasting)


def _kept_memberships(
    staging: Staging, simulation: Simulation, adopted: set[str]
) -> Iterator[_Warning]:
    """Yield a warning for each cause that keeps a person in a group that spec.groups lacks.

    Only two cases count: this apply removes the group from spec.groups, or it adopts the account
    and no object gives the group. Otherwise every plan would list all members that were added in
    lldap's web UI.
    """
    view = simulation.cache_view()
    old_users = (Resource(e) for (kind, _), e in staging.before.items() if kind == LLDAP_USER.kind)
    former_owners = {OwnershipStatus(each.recorded).uuid: each for each in old_users}
    for (kind, key), declared in sorted(staging.declared.items()):
        new = Resource(declared)
        user = view.mirror.user(lldap_name_of(new)) if kind == LLDAP_USER.kind else None
        owner = view.owner(user) if user else None
        if user is None or owner is None or owner.key != key:
            continue
        named = named_groups(new)
        removed = _removed_groups(former_owners.get(user.uuid), new, simulation.before)
        is_adopted = user.id in adopted and _is_adopted_by_this_apply(staging, (kind, key))
        if not (removed or is_adopted):
            continue
        plan = plan_access(view, user)
        by_cause = defaultdict(list)
        for decision in plan.decisions:
            group = decision.group
            is_member = group.id in plan.account.group_ids and not recycle_state(group)
            is_meant = group.id in removed or (is_adopted and not decision.is_declared)
            if is_member and is_meant and name_of(group) not in named:
                for cause in _explain(decision, user.id):
                    by_cause[cause].append(group.display_name)
        for cause, kept in by_cause.items():
            yield _Warning(f"{user.id} stays in {join_names(sorted(kept))}, because {cause}", kept)


def _is_adopted_by_this_apply(staging: Staging, object_id: ObjectId) -> bool:
    """Return whether the apply causes an adoption that the plan shows, with known spec.groups.

    A plan also shows the adoption by an object that is already applied, if the real operator has
    not reconciled that object yet.
    """
    is_cause = staging.is_changed(object_id) or is_suspended(Resource(staging.before[object_id]))
    return is_cause and object_id not in staging.with_unknown_groups


def _removed_groups(former: Resource | None, new: Resource, before: Snapshot) -> set[int]:
    """Return the ids of the account's groups whose names the apply removes from spec.groups.

    A removed name can be the former name of a renamed group, which the record of grants has.
    """
    removed = named_groups(former).keys() - named_groups(new) if former else set()
    user = before.users.get(lldap_name_of(new))
    if not removed or user is None:
        return set()
    record = parse_record(stored_values(user))
    grants = (each for each in record.all_grants() if each.source is Source.GROUPS)
    group_ids = before.group_ids_by_user.get(user.id, ())
    return {
        *(each for each in group_ids if name_of(before.groups[each]) in removed),
        *(each.group_id for each in grants if group_key(each.name) in removed),
    }


def _explain(decision: Decision, user_id: str) -> Iterator[str]:
    """Yield each cause that keeps the account in the group, followed by its remedy."""
    in_web_ui = f"To end the membership, {webui.remove_from_group(user_id)}"
    if decision.cause is Cause.PROTECTED or decision.verdict is Verdict.LEAVE:
        yield f"the operator cannot apply the removal. {in_web_ui}"
        return
    grants = [each for each in decision.evaluations if each.is_declared]
    for each in grants:
        yield _explain_grant(each, user_id) or f"{each.cause}. {in_web_ui}"
    if not (grants and decision.grants):
        yield f"the operator does not end a membership that was added in lldap. {in_web_ui}"


def _explain_grant(grant: Evaluation, user_id: str) -> str | None:
    """Return the cause and remedy for a grant that an object can end, and otherwise None."""
    source = grant.source
    if grant.cause is Cause.FOREIGN:
        return f"{grant.cause}. To end the membership, change the objects there"
    if source is None:
        return None
    subject = f"{source.kind} {source.key}"
    if grant.cause is Cause.MEMBERSHIP:
        first = "apply that object without deletionPolicy: Retain. Then " * says_retain(source)
        expiry = source.spec.get("expiresAt")
        until = f" until {expiry}" if expiry else ""
        return (
            f"{subject} gives that group{until}. To end the membership, {first}remove that "
            f"object's manifest, and run {object_command('delete', source.kind, source.key)}"
        )
    if is_suspended(source):
        return f"{subject} has the annotation paused or dry-run. Remove it, and plan again"
    if grant.through is None:
        return None
    included = grant.through.display_name
    return (
        f"{subject} includes the members of {included}. To end the membership, take {user_id} out "
        f"of {included}, or change spec.includeGroups of that LldapGroup"
    )
