"""Reports the objects that are not Ready, grouped by the cause of their failure.

`doctor` first waits for the objects that the operator is still reconciling, so that a run right
after `kubectl apply` does not report them as problems.
"""

import datetime
import re
import threading
from collections import defaultdict
from contextlib import suppress

from controller.access.formergroups import is_former_object
from controller.access.generated import is_generated
from controller.access.specs import group_name_of, included_groups, named_groups, user_id_of
from controller.api import LLDAP_GROUP, LLDAP_MEMBERSHIP, LLDAP_USER, READY
from controller.api.names import GROUPS_READY
from controller.api.reasons import Reason
from controller.api.shared import parse_expiry
from controller.commands.cluster.connections import listed
from controller.commands.doctor.findings import DoctorFindings
from controller.commands.servers import Servers
from controller.commands.terminal.text import join_names
from controller.configuration.settings import Settings
from controller.harness import Object, Resource
from controller.harness.conditions import find
from controller.kubernetes.resource import instance_of, is_paused
from controller.ownership.entries import lldap_name_of
from controller.ownership.status import OwnershipStatus
from controller.reconcilers.unapplied.note import without_note
from controller.reconcilers.user.status import MISSING
from informers import ApiFailure
from lldap.names import group_key

_WAITS_FOR_OTHERS = (Reason.DEPENDENCY_NOT_READY, MISSING)
# An object that has waited this long for a user or group that it depends on counts as stuck, so
# `doctor` stops waiting for that object.
_PATIENCE_SECONDS = 15
_UNSEEN = {"type": READY, "status": "Unknown", "reason": Reason.PENDING, "message": "no status yet"}


def wait_for_objects(servers: Servers, seconds: float) -> None:
    """Wait up to `seconds` for the operator to finish reconciling its objects.

    Return at once if the operator's Deployment has no ready Pod.
    """
    if servers.operator and not servers.operator.ready_replicas:
        return
    settings = Settings.of(servers.config, "")
    clock = servers.clock
    pause = threading.Condition()
    end = clock.monotonic() + seconds
    # Stop waiting if a request to the API server fails. The checks that run next report the error.
    with suppress(ApiFailure), pause:
        while clock.monotonic() < end and any(
            instance_of(each.raw) == settings.instance and _is_in_progress(each, clock.now())
            for scope in settings.namespaces or [""]
            for _, each in listed(servers.rest, scope or None)
        ):
            clock.wait(pause, min(1.0, seconds))


def _is_in_progress(resource: Resource, now: datetime.datetime) -> bool:
    if is_paused(resource):
        return False
    if resource.recorded.get("observedGeneration") != resource.generation:
        return True
    trouble = trouble_of(resource)
    if trouble.get("reason") in _WAITS_FOR_OTHERS:
        since = parse_expiry(trouble.get("lastTransitionTime")) or now
        return abs(now - since).total_seconds() < _PATIENCE_SECONDS
    return trouble.get("reason") in {Reason.PENDING, Reason.PROGRESSING}


def trouble_of(resource: Resource) -> Object:
    """Return the object's Ready condition if it is not True, or else GroupsReady if that is not.

    The result is empty if neither condition shows a problem. An object without a Ready condition
    counts as Pending.
    """
    conditions = find(resource.recorded, READY) or _UNSEEN, find(resource.recorded, GROUPS_READY)
    return next((each for each in conditions if each and each.get("status") != "True"), {})


def check_conditions(objects: list[Resource], settings: Settings, findings: DoctorFindings) -> None:
    """Report the objects whose Ready or GroupsReady condition is not True, grouped by cause.

    Call this after the checks that find causes, such as an lldap outage. An object whose failure
    an earlier finding explains is listed under that finding, and gets no finding of its own.
    """
    troubled = [
        each
        for each in objects
        if trouble_of(each) and not is_former_object(settings, each)
        # Skip the LldapMemberships that the operator generates from an LldapUser's spec.groups,
        # because that LldapUser reports their problems in its GroupsReady condition.
        if not (each.kind == LLDAP_MEMBERSHIP.kind and is_generated(each))
    ]
    roots = {(e.kind, lldap_name_of(e)): e for e in troubled if not _waits(e)}
    by_cause = defaultdict(list)
    for each in sorted(troubled, key=_waits):
        root = next(filter(None, map(roots.get, _awaited(each))), each)
        symptom = f"{trouble_of(root).get('reason')}: {_cause(root)}"
        if not findings.add_to_cause(f"{each.kind} {each.key}", symptom):
            identity = root.name, lldap_name_of(root), OwnershipStatus(root.recorded).uuid
            own_names = "|".join(map(re.escape, filter(None, identity)))
            by_cause[re.sub(rf"\b({own_names})\b", "", symptom)].append(each)
    for first, *others in by_cause.values():
        subject = f"{first.kind} {first.key}"
        trouble = trouble_of(first)
        said = f"({trouble.get('reason')}): {trouble.get('message')}"
        findings.attention(subject, f"{trouble['type']} is {trouble.get('status')} {said}")
        if others:
            names = join_names([f"{each.kind} {each.key}" for each in others])
            findings.attention(subject, f"the same cause affects {names}")
    if not troubled:
        findings.ok("objects", "each is Ready, and no user lacks a group")


def _cause(resource: Resource) -> str:
    return without_note(str(trouble_of(resource).get("message")))


def _waits(resource: Resource) -> bool:
    return trouble_of(resource).get("reason") in _WAITS_FOR_OTHERS


def _awaited(resource: Resource) -> list[tuple[str, str]]:
    """Return the kind and the lldap name of each user or group that the object is waiting for.

    A user or group in the spec counts only if the message of the failing condition mentions it.
    """
    needed = [(LLDAP_GROUP.kind, each) for each in named_groups(resource)]
    if resource.kind == LLDAP_MEMBERSHIP.kind:
        group = group_key(group_name_of(resource))
        needed = [(LLDAP_USER.kind, user_id_of(resource)), (LLDAP_GROUP.kind, group)]
    message = group_key(_cause(resource))
    included = map(group_key, included_groups(resource))
    needed += [(LLDAP_GROUP.kind, each) for each in included if f'"{each}"' in message]
    return [each for each in needed if each[1] in message] if _waits(resource) else []
