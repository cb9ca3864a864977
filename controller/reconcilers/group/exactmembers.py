"""Names the members that no object asks for, and takes them out a minute later."""

from collections.abc import Collection, Iterator
from dataclasses import dataclass, field

from controller.access.cacheview import CacheView
from controller.access.generated import is_generated
from controller.access.plan import decide_one
from controller.access.specs import exempts, is_exact, user_id_of
from controller.api import LLDAP_MEMBERSHIP
from controller.harness import Resource, StaleObject
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import has_expired, instance_of, is_suspended
from controller.ownership.entries import is_built_in
from controller.process.clock import Clock
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.failures import Failures
from controller.reconcilers.common.locks import group_lock
from controller.reconcilers.membership.writer import MembershipWriter
from controller.watching.queues import Queues
from lldap import Group, NotFound

PATIENCE_SECONDS = 60.0  # Memberships and users may be applied after their group.


@dataclass(frozen=True, kw_only=True)
class ExactMembers:
    """Applies exactMembers, and allowedNamespaces of a built-in group to accounts without object.

    It is thread-safe, with one thread for each group. The caches only nominate members. Before
    anybody is taken out, the API server is asked for the memberships, and lldap whether the group
    is still the object's and the account still in it. If either does not answer, everybody stays.
    """

    kube: Kube
    directory: LiveDirectory
    members: MembershipWriter
    queues: Queues
    clock: Clock
    # By the uid of the object: its generation, and since when each stranger was seen.
    _seen: dict[str, tuple[int, dict[str, float]]] = field(default_factory=dict)

    def enforce(self, view: CacheView, resource: Resource, group: Group) -> Collection[str]:
        """Take out who has been a stranger for a minute; returns those who are next."""
        if resource.recorded.get("observedGeneration") != resource.generation:
            self.reread_if_exact(view, resource, group)
        undeclared_members = self.undeclared_members(view, resource, group)
        if not undeclared_members:
            self.forget(resource.uid)
            return ()
        generation, before = self._seen.get(resource.uid, (0, {}))
        if generation != resource.generation:
            before = {}
        now = self.clock.monotonic()
        seen = {user: before.get(user, now) for user in undeclared_members}
        self._seen[resource.uid] = resource.generation, seen
        waiting = {user for user, since in seen.items() if now - since < PATIENCE_SECONDS}
        if waiting:
            first = min(seen[user] for user in waiting)
            self.queues.set_timer(resource, first + PATIENCE_SECONDS - now)
        if len(waiting) < len(seen) and not self._is_unchanged(resource, group):
            self._reread(view, resource, group)
        failures = Failures()
        for user in sorted(seen.keys() - waiting):
            with failures.deferred():
                self.members.converge(view, user, [group], overdue=group)
                del seen[user]
        failures.raise_first()
        return waiting

    def undeclared_members(self, view: CacheView, resource: Resource, group: Group) -> list[str]:
        """Return who is to be taken out. If the caches know of any, the API server is asked."""
        if not (is_exact(resource) or is_built_in(group.display_name)):
            return []
        users = filter(None, map(view.mirror.user, view.mirror.members(group.id)))
        nominated = {
            account.user.id
            for account in map(view.account, users)
            if (is_exact(resource) or account.owner is None)
            and decide_one(view, account, group).leaves_soon
        }
        return sorted(nominated and nominated.difference(self._exempted(view, resource, group)))

    def reread_if_exact(self, view: CacheView, resource: Resource, group: Group) -> None:
        """Read the members from lldap, because the cache may be a whole resync behind."""
        if is_exact(resource):
            self._reread(view, resource, group)

    def forget(self, uid: str) -> None:
        """Drop what is kept for an object that is gone, or has no strangers."""
        self._seen.pop(uid, None)

    def _exempted(self, view: CacheView, resource: Resource, group: Group) -> Iterator[str]:
        """Yield the users of memberships next to the group, which the cache may still lack."""
        for each in map(Resource, self.kube.objects(LLDAP_MEMBERSHIP.kind, resource.namespace)):
            counts = not (is_generated(each) or has_expired(each, view.now))
            is_ours = instance_of(each.raw) == view.settings.instance
            if counts and is_ours and exempts(each, resource, group):
                yield user_id_of(each)

    def _is_unchanged(self, resource: Resource, group: Group) -> bool:
        """Tell whether lldap has the group as the cache does, with the same owner attribute."""
        self.directory.gate.check((resource.kind, resource.key))
        try:
            return self.directory.client.group_without_members(group.id) == group
        except NotFound:
            return False

    def _reread(self, view: CacheView, resource: Resource, group: Group) -> None:
        """Read the group and its members; raise StaleObject if it is not the object's any more."""
        is_preview = is_suspended(resource)  # It may show a group that the object would adopt.
        self.directory.gate.check((resource.kind, resource.key))
        with self.directory.locks.hold([group_lock(group.id)]):
            now = self.directory.read_group(group.id)
        if now is None or not (is_preview or view.is_subject(view.of(resource).owner(now))):
            raise StaleObject
        if not all(map(view.mirror.user, view.mirror.members(group.id))):
            self.directory.refresh()  # a member is an account that is new
