"""Compares this cluster's id with the cluster ids in the owner attributes of lldap's entries.

A rebuilt cluster gets a new id unless LLDAP_CLUSTER_ID is set. The accounts and groups in lldap
then still belong to the old id, so the objects in the new cluster cannot manage them.
"""

import re
from collections import defaultdict

from controller.commands.checks.owners import label_of
from controller.commands.cluster.installers import how_to_set
from controller.commands.doctor.findings import DoctorFindings
from controller.commands.doctor.inventory import Inventory
from controller.commands.doctor.recyclebin import has_lost_access
from controller.commands.terminal.text import join_names
from controller.ownership.adoption import last_owner
from controller.ownership.entries import Entry
from controller.ownership.ownerstate import OwnerState
from controller.ownership.recyclestate import describe_recycled, recycle_state

_SUBJECT = "cluster id"


def check_cluster_id(
    site: Inventory, findings: DoctorFindings, *, is_pinned: bool, default_id: str | None = None
) -> bool:
    """Report the accounts and groups in lldap that belong to other clusters.

    Return whether this cluster seems to be a rebuild of another cluster. `is_pinned` says whether
    LLDAP_CLUSTER_ID is set. `default_id` is the uid of the namespace kube-system, if it is known.
    """
    settings = site.settings
    if not settings.cluster:
        return False
    by_cluster, contested = _sort_by_cluster(site)
    others = by_cluster.keys() - {settings.cluster, *settings.dead_clusters}
    own_ids = {default_id, *map(site.former_cluster_id, site.entries)}
    for cluster in sorted(others.intersection(own_ids)):
        _report_changed_id(site, findings, cluster, by_cluster[cluster])
        others.remove(cluster)
    # Suspect a rebuild if the id of another cluster is contested (see `_sort_by_cluster`), or if no
    # entry counts for this cluster or a cluster in LLDAP_DEAD_CLUSTERS. Otherwise, assume that
    # several clusters share lldap on purpose.
    suspects = others & contested or (others if others == by_cluster.keys() else set())
    former = max(sorted(suspects), key=lambda each: len(by_cluster[each]), default=None)
    pin = how_to_set(site.operator, LLDAP_CLUSTER_ID=settings.cluster)
    if former:
        variables = {"LLDAP_CLUSTER_ID": former}
        if settings.cluster in by_cluster:
            variables |= _declare_dead(site, settings.cluster)
        unclaimed = _describe(
            [each for each in by_cluster[former] if not site.find_by_lldap_name(each)]
        )
        beside = "give each account an object in only one of them"
        if not is_pinned:
            beside += ", and set this cluster's own id instead"
        (findings.wrong if former in contested or not is_pinned else findings.attention)(
            _SUBJECT,
            f"this cluster is {settings.cluster}, but accounts in lldap belong to cluster "
            f"{former}, as after a rebuild{unclaimed and f'. Without an object here: {unclaimed}'}",
            f"if this cluster replaces that one, take its id for good: "
            f"{how_to_set(site.operator, **variables)}. If both are to run, {beside}",
            explains=_conflict_with(former),
        )
    elif not is_pinned:
        findings.note(_SUBJECT, "it is not set, so a rebuilt cluster would own no account", pin)
    for cluster in sorted(others - {former}):
        if owned := [e for e in by_cluster[cluster] if site.state(e) is OwnerState.OTHER_CLUSTER]:
            fix = how_to_set(site.operator, **_declare_dead(site, cluster))
            found = f"it owns these, so no object here manages them: {_describe(owned)}"
            findings.note(f"cluster {cluster}", found, f"if that cluster is gone, {fix}")
    return former is not None


def _report_changed_id(
    site: Inventory, findings: DoctorFindings, former: str, entries: list[Entry]
) -> None:
    """Report the accounts and groups that still have a former id of this same cluster."""
    found = (
        f"this cluster's id has changed from {former} to {site.settings.cluster}, and these still "
        f"have the former id in lldap: {_describe(entries)}"
    )
    fix = (
        f"{how_to_set(site.operator, **_declare_dead(site, former))}. Otherwise, accounts that "
        "were deleted before the change are neither locked out nor restored, and accounts without "
        "an LldapUser keep their groups. If a second operator has the former id, stop one of the "
        "two operators instead"
    )
    if any(_is_blocked_by_former_id(site, each) for each in entries):
        findings.attention(_SUBJECT, found, fix, explains=_conflict_with(former))
    else:
        findings.note(_SUBJECT, found, fix)


def _is_blocked_by_former_id(site: Inventory, entry: Entry) -> bool:
    """Return whether the former id prevents a lock-out, or keeps a new object from the entry.

    An entry whose object has existed since before the change is not blocked. That object still
    owns the entry, and writes the new id unless it is paused or in dry-run.
    """
    if site.former_cluster_id(entry):
        return False
    state = recycle_state(entry)
    awaits_lock_out = state is not None and not has_lost_access(entry, state)
    return awaits_lock_out or site.find_by_lldap_name(entry) is not None


def _conflict_with(cluster: str) -> str:
    return rf"Conflict: .*cluster {re.escape(cluster)}"


def _sort_by_cluster(site: Inventory) -> tuple[dict[str, list[Entry]], set[str]]:
    """Return lldap's accounts and groups by their owner's cluster id, and the contested ids.

    For example, the account bob belongs to the LldapUser `people/bob` of cluster A. The id A is
    contested if this cluster also has an LldapUser `people/bob` with the username bob. Accounts and
    groups of other instances are left out. An entry without an owner counts for the cluster of its
    former owner, if one is recorded.
    """
    by_cluster = defaultdict(list)
    contested = set()
    for entry in site.entries:
        if (owner_attr := last_owner(entry)) and owner_attr.instance == site.settings.instance:
            by_cluster[owner_attr.cluster].append(entry)
            if (candidate := site.find_by_lldap_name(entry)) and candidate.key == owner_attr.key:
                contested.add(owner_attr.cluster)
    return by_cluster, contested


def _declare_dead(site: Inventory, cluster: str) -> dict[str, str]:
    return {"LLDAP_DEAD_CLUSTERS": ",".join(sorted({*site.settings.dead_clusters, cluster}))}


def _describe(entries: list[Entry]) -> str:
    """Format the accounts and groups as a list for a message.

    Entries in the recycle bin that still give access come first, because a long list is cut off.
    """
    held = []
    others = []
    for entry in entries:
        if (state := recycle_state(entry)) is None:
            others.append(label_of(entry))
        elif state.held:
            held.append(f"{label_of(entry)} (its deletion is held, and it still gives access)")
        elif not has_lost_access(entry, state):
            held.append(f"{label_of(entry)} (in the recycle bin, and it still gives access)")
        else:
            others.append(f"{describe_recycled(entry, state)} (in the recycle bin)")
    return join_names([*held, *others])
