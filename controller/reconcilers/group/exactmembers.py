"""spec.exactMembers of an LldapGroup: a member that no object asks for is taken out."""

from collections.abc import Collection, Iterator
from dataclasses import dataclass, field

from controller.access.decision import decide, is_stranger, spares
from controller.access.declarations import Declarations
from controller.access.specs import group_name_of, is_exact, user_id_of
from controller.api import LLDAP_MEMBERSHIP
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import Resource, Service, instance_of, service
from controller.kubernetes.updates import StaleObject
from controller.ownership.entries import name_of
from controller.process.clock import Clock
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.failures import Failures
from controller.reconcilers.common.locks import group_lock
from controller.reconcilers.membership.writer import Members
from controller.watching.queues import Queues
from lldap import Group
from lldap.names import group_key

PATIENCE_SECONDS = 60.0  # for memberships that are applied after their group


@dataclass(frozen=True, kw_only=True)
class ExactMembers:
    """Any thread, one thread a group.

    The mirror and the informers only nominate. Before anybody is taken out the API server is asked
    for the memberships, and lldap whether the group is still the object's and the account still in
    it; whatever does not answer ends the pass, and everybody stays.
    """

    kube: Kube
    directory: LiveDirectory
    members: Members
    queues: Queues
    clock: Clock
    # By the uid of the object: its generation, and since when each stranger was seen.
    _seen: dict[str, tuple[int, dict[str, float]]] = field(default_factory=dict)

    def enforce(self, declared: Declarations, resource: Resource, group: Group) -> Collection[str]:
        """Take out who has been a stranger for a minute; returns those who are next."""
        if (
            is_exact(resource)
            and resource.recorded.get("observedGeneration") != resource.generation
        ):
            self._reread(declared, resource, group)
        strangers = self.strangers(declared, resource, group)
        if not strangers:
            self.forget(resource.uid)
            return ()
        generation, before = self._seen.get(resource.uid, (0, {}))
        if generation != resource.generation:
            before = {}
        now = self.clock.monotonic()
        seen = {user: before.get(user, now) for user in strangers}
        self._seen[resource.uid] = resource.generation, seen
        waiting = {user for user, since in seen.items() if now - since < PATIENCE_SECONDS}
        if waiting:
            first = min(seen[user] for user in waiting)
            self.queues.set_timer(resource, first + PATIENCE_SECONDS - now)
        if len(waiting) < len(seen):
            self._reread(declared, resource, group)
        failures = Failures()
        for user in sorted(seen.keys() - waiting):
            with failures.deferred():
                self.members.converge(declared, user, [group], exact=group)
                del seen[user]
        failures.raise_first()
        return waiting

    def strangers(self, declared: Declarations, resource: Resource, group: Group) -> list[str]:
        """Who is to be taken out. If the informers know of any, the API server is asked."""
        if not is_exact(resource):
            return []
        users = filter(None, map(declared.mirror.user, declared.mirror.members(group.id)))
        nominated = {
            account.user.id
            for account in map(declared.account, users)
            if is_stranger(declared, account, decide(declared, account, group))
        }
        return sorted(nominated and nominated.difference(self._spared(declared, resource, group)))

    def forget(self, uid: str) -> None:
        """The object is gone, or has no strangers."""
        self._seen.pop(uid, None)

    def _spared(self, declared: Declarations, resource: Resource, group: Group) -> Iterator[str]:
        """Users of memberships that the informers lack, and those that another instance added."""
        instance, cached = declared.rules.instance, declared.cache.all(LLDAP_MEMBERSHIP)
        foreign = (each.namespace for each in cached if service(each, instance) is Service.FOREIGN)
        here = (declared.mirror.server_uuid, group.id)
        for namespace in sorted({resource.namespace, *foreign}):
            for each in map(Resource, self.kube.objects(LLDAP_MEMBERSHIP.kind, namespace)):
                if instance_of(each.raw) != instance:
                    if (each.recorded.get("server"), each.recorded.get("groupId")) == here:
                        yield str(each.recorded.get("userId"))
                elif group_key(group_name_of(each)) == name_of(group) and spares(
                    declared, each, resource
                ):
                    yield user_id_of(each)

    def _reread(self, declared: Declarations, resource: Resource, group: Group) -> None:
        """Read the group and its members; raise StaleObject if it is not the object's any more."""
        with self.directory.writing(resource, [group_lock(group.id)]):
            now = self.directory.read_group(group.id)
        if now is None or not declared.is_subject(declared.of(resource).owner(now)):
            raise StaleObject
        if not all(map(declared.mirror.user, declared.mirror.members(group.id))):
            self.directory.refresh()  # a member is an account that is new
