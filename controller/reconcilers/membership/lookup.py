"""Looks up what the caches know about an LldapMembership. This module does no I/O."""

from controller.access.cacheview import CacheView
from controller.access.gather import may_be_former_grant
from controller.access.generated import digest, is_generated
from controller.access.plan import AccessPlan, plan_access
from controller.access.specs import group_name_of, user_id_of
from controller.access.verdict import Decision
from controller.api import LLDAP_USER
from controller.harness import ReasonedError, Resource
from controller.ownership.status import OwnershipStatus
from controller.reconcilers.membership.resolver import resolve_references
from lldap import Group
from lldap.names import group_key


def label(resource: Resource) -> str:
    """Return the name of the membership for messages, such as "alice in wiki"."""
    return f"{resource.spec.get('userName')} in {group_name_of(resource)}"


def groups_of(view: CacheView, resource: Resource) -> list[Group]:
    """Return the group in spec.groupName, and groups that had this name before a rename.

    The renamed groups are found in the account's record of grants and in the signed status. An
    includeGroups grant shows no rename, because its name is that of the included group.
    """
    user = view.mirror.user(user_id_of(resource))
    name = group_key(group_name_of(resource))
    recorded = view.records.read(user, view.owner(user)).all_grants() if user else ()
    direct = (grant for grant in recorded if grant.is_direct)
    ids = {grant.group_id for grant in direct if group_key(grant.name) == name}
    if named := view.mirror.group_by_name(name):
        ids.add(named.id)
    stored = OwnershipStatus(resource.recorded)
    if stored.group_id not in ids and (edge := view.signed_edge(resource)):
        ids.add(edge.group_id)
    return view.groups(ids)


def plan_of(view: CacheView, resource: Resource) -> AccessPlan | None:
    """Return the plan for the LldapMembership's groups, or None if its account does not exist."""
    user = view.mirror.user(user_id_of(resource))
    return None if user is None else plan_access(view, user, groups_of(view, resource))


def decisions_of(view: CacheView, resource: Resource) -> list[Decision]:
    """Return the decisions of `plan_of`, or an empty list if the account does not exist."""
    plan = plan_of(view, resource)
    return [] if plan is None else plan.decisions


def held_groups(view: CacheView, resource: Resource) -> list[int]:
    """Return the ids of the user's groups for which this LldapMembership has a grant."""
    plan = plan_of(view, resource)
    key = (resource.namespace, digest(resource.name))
    return [
        group_id
        for group_id, facts in (plan.facts.groups.items() if plan is not None else ())
        if facts.is_member and any((each.namespace, each.by) == key for each in facts.grants)
    ]


def describe_former_grant(view: CacheView, resource: Resource) -> str:
    """Explain that a grant under another cluster id keeps the member, or return "" if none does.

    Only a grant that may be this LldapMembership's own counts. The text ends with the remedy.
    """
    plan = None if is_generated(resource) else plan_of(view, resource)
    for facts in plan.facts.groups.values() if plan is not None else ():
        for each in facts.foreign_grants if facts.is_member else ():
            if each.author and may_be_former_grant(view, resource, each):
                return (
                    f"lldap has this membership under the cluster id {each.author.cluster}. If "
                    "that is a former id of this cluster, have an admin add it to "
                    "LLDAP_DEAD_CLUSTERS, so that the operator can end the membership"
                )
    return ""


def is_resolvable(view: CacheView, resource: Resource) -> bool:
    """Return whether the user and the group exist, and the object's namespace may use both."""
    try:
        resolve_references(view, resource, user_id_of(resource), group_name_of(resource))
    except ReasonedError:
        return False
    return True


def users_beside(view: CacheView, membership: Resource) -> list[Resource]:
    """Return the LldapUsers in the LldapMembership's namespace that have its username."""
    users = view.cache.by_lldap_name(LLDAP_USER, user_id_of(membership))
    return [user for user in users if user.namespace == membership.namespace]
