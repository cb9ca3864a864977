"""Compares this cluster's id with the cluster ids in the owner attributes of lldap's entries.

A rebuilt cluster gets a new id unless LLDAP_CLUSTER_ID is set. The accounts and groups in lldap
then still belong to the old id, so the objects in the new cluster cannot manage them.
"""

import re
from collections import defaultdict

from controller.access.grants import ENDED, parse_record, stored_values
from controller.commands.checks.owners import label_of
from controller.commands.cluster.installers import how_to_set
from controller.commands.doctor.findings import DoctorFindings
from controller.commands.doctor.inventory import Inventory
from controller.commands.terminal.text import join_names
from controller.ownership.adoption import last_owner
from controller.ownership.entries import Entry
from controller.ownership.ownerattribute import OwnerAttribute, parse_owner
from controller.ownership.ownerstate import OwnerState
from controller.ownership.recyclestate import describe_recycled, recycle_state
from controller.reconcilers.recyclebin.delayed import has_lost_access

_SUBJECT = "cluster id"


def check_cluster_id(site: Inventory, findings: DoctorFindings, *, is_pinned: bool) -> bool:
    """Report the accounts, groups and memberships in lldap that belong to other clusters.

    Return whether this cluster seems to be a rebuild of another cluster. `is_pinned` says whether
    LLDAP_CLUSTER_ID is set.
    """
    settings = site.settings
    if not settings.cluster:
        return False
    by_cluster, contested = _sort_by_cluster(site)
    others = {each for each in by_cluster if not settings.is_own_cluster(each)}
    # Suspect a rebuild if the id of another cluster is contested (see `_sort_by_cluster`), or if no
    # entry counts for this cluster. Otherwise, assume that several clusters share lldap on purpose.
    suspects = others & contested or (others if others == by_cluster.keys() else set())
    former = max(sorted(suspects), key=lambda each: len(by_cluster[each]), default=None)
    pin = how_to_set(site.operator, LLDAP_CLUSTER_ID=settings.cluster)
    if former:
        variables = {"LLDAP_CLUSTER_ID": former}
        if is_pinned and settings.cluster in by_cluster:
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
    _report_foreign_grants(site, findings)
    return former is not None


def _report_foreign_grants(site: Inventory, findings: DoctorFindings) -> None:
    """Report the memberships that other clusters have recorded for accounts without an owner.

    A membership whose LldapMembership was deleted here needs attention, because it still gives
    access. Accounts with an owner are left out, because their owner's cluster ends their grants.
    """
    settings = site.settings
    groups = {each.uuid: each for each in site.directory.groups}
    found = defaultdict(set)
    for user in site.directory.users:
        if isinstance(parse_owner(user.attributes), OwnerAttribute):
            continue
        for grant in parse_record(stored_values(user)).all_grants():
            author = grant.author
            group = groups.get(grant.group_uuid)
            if not (author and group and grant.has_membership and user.id in group.members):
                continue
            if author.instance == settings.instance and not settings.is_own_cluster(author.cluster):
                has_ended = grant.owner_uid == ENDED
                found[author.cluster, has_ended].add(f"{user.id} in {group.display_name}")
    for (cluster, has_ended), members in sorted(found.items()):
        names = join_names(sorted(members))
        setting = how_to_set(site.operator, **_declare_dead(site, cluster))
        fix = f"if that is a former id of this cluster, or that cluster is gone, {setting}"
        if has_ended:
            text = f"it recorded these memberships, which outlast their deleted objects: {names}"
            findings.attention(f"cluster {cluster}", text, fix)
        else:
            text = f"it recorded these memberships, so no object here can end them: {names}"
            findings.note(f"cluster {cluster}", text, fix)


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
