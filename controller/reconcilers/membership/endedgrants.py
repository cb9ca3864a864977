"""Removes a member whose LldapMembership was deleted, if no object is left to do so.

A grant can be marked as ended while its member stays in the group. For example, the grant had a
former cluster id, which LLDAP_DEAD_CLUSTERS did not list yet. Normally the reconcile of the
LldapUser or LldapGroup removes such a member later. If neither exists, the account gets a key of
its own in the work queue. That key is also enqueued when the account's grants change in lldap.
"""

import logging
from collections.abc import Callable
from dataclasses import dataclass

from controller.access.cacheview import CacheView
from controller.access.grants import ENDED, Grant, parse_record, stored_values
from controller.api import API_VERSION, LLDAP_MEMBERSHIP
from controller.configuration.config import CredentialsError
from controller.dispatch.dispatch import ENDED_GRANTS_NAMESPACE
from controller.harness import DONE, NotLeader, ReasonedError, Resource, Result, StaleObject
from controller.ownership.recyclestate import recycle_state
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.membership.writer import MembershipWriter
from controller.watching.queues import PRIORITY_WAITED, Queues
from informers import ApiFailure
from lldap import LldapError, User

_LOG = logging.getLogger("controller.reconcilers.membership.endedgrants")


@dataclass(frozen=True, kw_only=True)
class EndedGrants:
    """Finds and removes the members whose ended grants no object looks at. It is thread-safe."""

    cache_view: Callable[[], CacheView]
    directory: LiveDirectory
    members: MembershipWriter
    queues: Queues

    def enqueue_all(self) -> None:
        """Enqueue each account that has such a grant."""
        view = self.cache_view()
        for user in view.mirror.users() if view.mirror.loaded else ():
            if _unattended(view, user):
                key = f"{ENDED_GRANTS_NAMESPACE}/{user.id}"
                self.queues.add(LLDAP_MEMBERSHIP.kind, key, PRIORITY_WAITED)

    def reconcile(self, user_id: str) -> Result:
        """Remove the account from the groups of these grants, unless another grant keeps it."""
        view = self.cache_view()
        user = view.mirror.user(user_id)
        if user is not None:
            self._notice_changed_record(view, user)
        try:
            for grant in _unattended(view, user) if user else ():
                groups = view.groups([grant.group_id])
                self.members.converge(view.of(_deleted_membership(grant)), user_id, groups)
        except StaleObject:
            return Result(rate_limited=True)
        except (LldapError, CredentialsError, ReasonedError, ApiFailure, NotLeader) as error:
            why = self.directory.report_failure(error)
            _LOG.warning("the ended memberships of user %s have to wait: %s", user_id, why.message)
            return Result(rate_limited=True, error=error)
        return DONE

    def _notice_changed_record(self, view: CacheView, user: User) -> None:
        """Enqueue the LldapGroups for which the account has a grant although it is not a member.

        Another operator's write can bring back a grant that was just erased. That grant would later
        remove a member whom an admin adds in lldap.

        Reading the record of grants also shows this version to `RecentWrites`, which would miss it
        while the objects are paused.
        """
        granted = view.records.read(user, None).grants.keys()
        self.members.recount(view, view.groups(granted - view.mirror.groups_of(user.id)))


def _unattended(view: CacheView, user: User) -> list[Grant]:
    """Return this operator's ended grants for which neither account nor group has an object."""
    if view.owner(user) or recycle_state(user):
        return []
    return [
        each
        for each in parse_record(stored_values(user)).all_grants()
        if each.has_membership and each.owner_uid == ENDED
        if each.author and view.is_own(each.author)
        if (group := view.mirror.group(each.group_id)) and not view.owner(group)
    ]


def _deleted_membership(grant: Grant) -> Resource:
    """Build a stand-in for the grant's LldapMembership, with enough fields to record events."""
    metadata = {"namespace": grant.namespace, "name": grant.by, "uid": "", "resourceVersion": ""}
    head = {"apiVersion": API_VERSION, "kind": LLDAP_MEMBERSHIP.kind}
    return Resource({**head, "metadata": metadata, "spec": {}})
