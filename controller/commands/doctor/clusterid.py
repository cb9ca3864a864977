"""Compares the cluster's id with the ids that lldap knows, which differ after a rebuild."""

import re
from collections import defaultdict

from controller.commands.checks.marks import words_of
from controller.commands.cluster.installers import how_to_set
from controller.commands.doctor.findings import Findings
from controller.commands.doctor.inventory import Inventory
from controller.commands.doctor.recyclebin import has_lost_access
from controller.commands.terminal.words import list_names
from controller.ownership.adoption import last_owner
from controller.ownership.binned import binned, describe_binned
from controller.ownership.entries import Entry
from controller.ownership.ownerstate import OwnerState

_SUBJECT = "cluster id"


def check_cluster_id(site: Inventory, findings: Findings, *, is_pinned: bool) -> bool:
    """Name what other clusters have in lldap, and tell whether this one seems to replace one."""
    rules = site.rules
    if not rules.cluster:
        return False
    by_cluster, contested = _sort_by_cluster(site)
    others = by_cluster.keys() - {rules.cluster, *rules.dead_clusters}
    # A cluster that has entries of its own and wants none of the other's shares lldap on purpose.
    suspects = others & contested or (others if others == by_cluster.keys() else set())
    former = max(sorted(suspects), key=lambda each: len(by_cluster[each]), default=None)
    pin = how_to_set(site.operator, LLDAP_CLUSTER_ID=rules.cluster)
    if former:
        settings = {"LLDAP_CLUSTER_ID": former}
        if rules.cluster in by_cluster:
            settings |= _declare_dead(site, rules.cluster)
        unclaimed = _describe([each for each in by_cluster[former] if not site.claimant(each)])
        beside = "give each account an object in only one of them"
        if not is_pinned:
            beside += ", and set this cluster's own id instead"
        (findings.wrong if former in contested or not is_pinned else findings.attention)(
            _SUBJECT,
            f"this cluster is {rules.cluster}, but accounts in lldap belong to cluster {former}, "
            f"as after a rebuild{unclaimed and f'. Without an object here: {unclaimed}'}",
            f"if this cluster replaces that one, take its id for good: "
            f"{how_to_set(site.operator, **settings)}. If both are to run, {beside}",
            explains=rf"Conflict: .*cluster {re.escape(former)}",
        )
    elif not is_pinned:
        findings.note(_SUBJECT, "it is not set, so a rebuilt cluster would own no account", pin)
    for cluster in sorted(others - {former}):
        if owned := [e for e in by_cluster[cluster] if site.state(e) is OwnerState.OTHER_CLUSTER]:
            fix = how_to_set(site.operator, **_declare_dead(site, cluster))
            found = f"it owns these, so no object here manages them: {_describe(owned)}"
            findings.note(f"cluster {cluster}", found, f"if that cluster is gone, {fix}")
    return former is not None


def _sort_by_cluster(site: Inventory) -> tuple[dict[str, list[Entry]], set[str]]:
    """Return each cluster's entries, and the clusters of which an object exists here too."""
    by_cluster, contested = defaultdict(list), set()
    for entry in site.entries:
        if (mark := last_owner(entry)) and mark.instance == site.rules.instance:
            by_cluster[mark.cluster].append(entry)
            if (claimant := site.claimant(entry)) and claimant.key == mark.key:
                contested.add(mark.cluster)
    return by_cluster, contested


def _declare_dead(site: Inventory, cluster: str) -> dict[str, str]:
    return {"LLDAP_DEAD_CLUSTERS": ",".join(sorted({*site.rules.dead_clusters, cluster}))}


def _describe(entries: list[Entry]) -> str:
    """Put the deleted entries that give access first, so that a long list does not hide them."""
    held, others = [], []
    for entry in entries:
        if (state := binned(entry)) is None:
            others.append(words_of(entry))
        elif state.held:
            held.append(f"{words_of(entry)} (its deletion is held, and it still gives access)")
        elif not has_lost_access(entry, state):
            held.append(f"{words_of(entry)} (in the recycle bin, and it still gives access)")
        else:
            others.append(f"{describe_binned(entry, state)} (in the recycle bin)")
    return list_names([*held, *others])
