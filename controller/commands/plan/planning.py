"""From files and sources to a plan."""

from collections import defaultdict
from collections.abc import Iterable, Iterator

from controller.api import LLDAP_USER
from controller.commands.plan.lldapdiff import diff_lldap
from controller.commands.plan.objectdiff import diff_objects, find_blocked, is_changed
from controller.commands.plan.result import Action, Entry, Plan
from controller.commands.plan.simulation import PlanClock, Simulation, Sources
from controller.commands.plan.staging import Staging
from controller.commands.validate.findings import Findings
from controller.commands.validate.loading import Loaded
from controller.kubernetes.resource import Resource
from controller.ownership.entries import claim_of
from controller.reconcilers.common.publisher import list_names


def make_plan(sources: Sources, loaded: Loaded, findings: Findings, *, prune: bool) -> Plan | None:
    """None if the API server would refuse a change; `findings` then say which.

    Raises what Staging and Simulation raise.
    """
    clock = PlanClock(sources.now)
    staging = Staging(sources.rest, sources.rules, clock, findings)
    staging.stage(loaded, prune=prune)
    if findings.count_mistakes():
        return None
    simulation = Simulation(sources, staging.cluster, clock)
    simulation.run()
    if staging.failure is not None:
        raise staging.failure

    users = map(Resource, staging.cluster.objects[LLDAP_USER.kind].values())
    unseen = {claim_of(user): why for user in users if (why := staging.why_unknown(user))}
    in_lldap = diff_lldap(
        simulation.before,
        simulation.lldap.picture,
        lambda user: simulation.passwords.was_set(user) and user.id not in unseen,
    )
    return Plan(
        changes=_merged([*filter(None, in_lldap), *filter(None, diff_objects(staging))]),
        blocked=list(find_blocked(staging)),
        warnings=sorted(simulation.warnings),
        unknown=list(_unknowns(sources, staging, unseen)),
    )


def _merged(entries: Iterable[Entry]) -> list[Entry]:
    """One entry for each name, but for one that is deleted and created again."""
    found: dict[tuple[str, str, bool], Entry] = {}
    for entry in entries:
        first = found.setdefault((entry.type, entry.name, entry.action is Action.DELETE), entry)
        if first is not entry:
            first.fields += entry.fields
            first.privileged |= entry.privileged
    order = list(Action)
    return sorted(
        found.values(), key=lambda e: (order.index(e.action), e.privileged, e.type, e.name)
    )


def _unknowns(sources: Sources, staging: Staging, unseen: dict[str, str]) -> Iterator[str]:
    yield from sorted(staging.notes)
    users = defaultdict(list)
    for user, why in unseen.items():
        users[why].append(user)
    for why, names in sorted(users.items()):
        yield f"whether the password of {list_names(names)} changes: {why}"
    is_sealed = any(Resource(each).recorded.get("seal") for each in staging.before.values())
    if is_sealed and sources.hash_key is None:
        yield "what only a signed status records: LLDAP_PASSWORD_HASH_KEY_FILE is not set"
    if any(is_changed(staging, each) for each in (*staging.declared, *staging.pruned)):
        yield "whether the cluster's Roles and admission policies allow all of it"
