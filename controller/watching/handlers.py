"""Decides which objects are reconciled after a change."""

from collections.abc import Callable, Iterable
from functools import partial

from controller.api import (
    BUILT_IN_ANNOTATION,
    DRY_RUN_ANNOTATION,
    LLDAP_ATTRIBUTE_SCHEMA,
    LLDAP_GROUP,
    LLDAP_MEMBERSHIP,
    LLDAP_USER,
    PAUSED_ANNOTATION,
    Kind,
)
from controller.api.names import GROUPS_READY
from controller.api.reasons import Reason
from controller.harness import Object, Resource, Service, is_on
from controller.harness.conditions import find, is_ready, ready_of
from controller.kubernetes.cache import (
    OUR_ANNOTATIONS,
    Cache,
    included_names,
    names_in,
    on_other_target,
    targets_of,
    user_owners,
)
from controller.kubernetes.resource import instance_of, is_suspended, service_of
from controller.ownership.entries import lldap_name_of
from controller.watching.queues import PRIORITY_CHANGED, PRIORITY_LISTED, Queues
from lldap import Mirror
from lldap.names import group_key, user_key

_ACCESS_FIELDS = ("allowedNamespaces", "includeGroups", "exactMembers", "disabled", "expiresAt")

RECOUNT_SECONDS = 10.0
_MEMBERS_PER_SECOND = 20  # A pass over a group costs more the more members it has.


def enqueue_recount(queues: Queues, group: Resource) -> None:
    """Reconcile the group a little later, so that one status write counts many new members."""
    count = group.recorded.get("memberCount")
    seconds = min(count / _MEMBERS_PER_SECOND, 600.0) if isinstance(count, int) else 0.0
    queues[group.kind].add_after(group.key, max(seconds, RECOUNT_SECONDS), PRIORITY_LISTED)


def enqueue_waiting_groups(queues: Queues, cache: Cache, mirror: Mirror, user_id: str) -> None:
    """Queue the including groups that lack the account, which its LldapUser may have held back."""
    groups = filter(None, map(mirror.group, sorted(mirror.groups_of(user_id))))
    enqueue_groups_above(queues, cache, [group_key(group.display_name) for group in groups])


def enqueue_groups_above(queues: Queues, cache: Cache, groups: Iterable[str]) -> None:
    """Queue the groups that include one of these group keys, and are not among them."""
    names = dict.fromkeys(groups)
    for each in cache.groups_above(names):
        if lldap_name_of(each) not in names:
            queues.add(each.kind, each.key, PRIORITY_CHANGED, overtake=False)


def enqueue_users_naming(queues: Queues, cache: Cache, groups: Iterable[str]) -> None:
    """Queue the users of these group keys: a membership that was unready passes no news on."""
    for group in groups:
        for membership in cache.memberships_of_group(group):
            for user in cache.by_lldap_name(
                LLDAP_USER, user_key(str(membership.spec.get("userName")))
            ):
                queues.add(user.kind, user.key, PRIORITY_LISTED)


class KindHandler:
    """Handler of one kind's informer: enqueues the object, its rivals and its dependents.

    | what happens to an object | who is looked at again |
    |---|---|
    | somebody changes its spec, instance or one of our annotations, or deletes it | itself |
    | somebody else writes its status or its finalizers | itself, at low priority |
    | it is made for spec.groups | itself, at low priority |
    | our own write comes back; nothing that counts changed | nobody |
    | it comes, goes, changes its target, access, account or what Ready says | rivals, dependents |

    Reflectors call it one at a time, so it must not block. The operator's own changes overtake no
    key that is still queued from the start. `unless_wrote` calls its action unless a version is our
    own write. `gone` is told the last state of an object that is not there any more.
    """

    def __init__(
        self,
        kind: Kind,
        instance: str,
        *,
        cache: Cache,
        queues: Queues,
        unless_wrote: Callable[[Object, Callable[[], None]], None],
        gone: Callable[[Object], None],
    ) -> None:
        self._kind = kind
        self._instance = instance
        self._cache = cache
        self._queues = queues
        self._unless_wrote = unless_wrote
        self._gone = gone
        self._targets = targets_of(kind)

    def on_add(self, obj: Object, initial: bool) -> None:
        """Queue a new object. Others are not told at the start, when all are queued anyway."""
        if self._is_foreign(obj):
            return
        # The pass of a user grants the groups itself: its memberships have only that to report.
        is_news = not initial and self._owning_user(obj) is None
        self._queues.add(
            self._kind.kind, _key(obj), PRIORITY_CHANGED if is_news else PRIORITY_LISTED
        )
        self._set_timer(obj)
        if is_news:
            self._enqueue_related(obj)

    def on_update(self, old: Object, new: Object) -> None:
        """Queue the object and those that depend on it, as far as the change concerns them.

        A list may show a person's change and our own later write as one change. So a change of the
        spec counts even if we wrote that version.
        """
        asks = _trigger_metadata(old) != _trigger_metadata(new)
        if not self._is_foreign(old, new):
            if asks:
                self._queues.add(self._kind.kind, _key(new), PRIORITY_CHANGED)
                self._set_timer(new)
            elif _operator_written_parts(old) != _operator_written_parts(new):
                add = partial(self._queues.add, self._kind.kind, _key(new), PRIORITY_LISTED)
                self._unless_wrote(new, add)
        if not asks and ready_of(new.get("status") or {}).get("reason") == Reason.DRIFTED:
            return  # A reconcile of the others would end the back-off.
        if (asks or not self._confirms_user(new)) and self._relevant_parts(
            old
        ) != self._relevant_parts(new):
            self._enqueue_related(old, new, overtake=asks)
        elif self._kind is LLDAP_USER and is_ready(old) != is_ready(new):
            self._enqueue_after_edit(old, new, overtake=asks)

    def on_delete(self, obj: Object, final_state_unknown: bool) -> None:
        """Queue the objects that depend on it. This deletes nothing in lldap."""
        del final_state_unknown
        self._gone(obj)
        if self._is_foreign(obj):
            return
        self._enqueue_related(obj)
        if self._kind is LLDAP_GROUP:
            # The object of a built-in group is created again.
            self._queues.add(self._kind.kind, _key(obj), PRIORITY_LISTED)
            enqueue_users_naming(self._queues, self._cache, self._targets(obj))

    def _enqueue_after_edit(self, old: Object, new: Object, *, overtake: bool) -> None:
        """Queue the user's rivals, and written memberships, whose messages may name its spec."""
        for lldap_name in self._targets(new):
            written = (m for m in self._dependents(lldap_name) if not user_owners(m.metadata))
            for other in (*self._competitors(lldap_name), *written):
                if other.uid != old["metadata"]["uid"]:
                    self._queues.add(other.kind, other.key, PRIORITY_CHANGED, overtake=overtake)

    def _is_dropped(self, obj: Object) -> bool:
        """Tell whether a membership was generated for a name that its user no longer has."""
        user = self._owning_user(obj)
        if user is None or is_suspended(user):
            return False
        named = map(group_key, names_in(user.spec, "groups"))
        return group_key(str((obj.get("spec") or {}).get("groupName"))) not in named

    def _owning_user(self, obj: Object) -> Resource | None:
        """Return the LldapUser for whose spec.groups a membership was made."""
        for owner in user_owners(obj["metadata"]) if self._kind is LLDAP_MEMBERSHIP else ():
            user = self._cache.get(LLDAP_USER, obj["metadata"]["namespace"], owner["name"])
            if user is not None and user.uid == owner["uid"]:
                return user
        return None

    def _confirms_user(self, obj: Object) -> bool:
        """Tell whether a generated membership only says what its user has said already."""
        user = self._owning_user(obj)
        groups = find(user.recorded, GROUPS_READY) if user else None
        return groups is not None and groups["status"] == "True" and is_ready(obj)

    def _set_timer(self, obj: Object) -> None:
        """Access that ends does not queue behind other work, at a start least of all."""
        resource = Resource(obj)
        ended = ready_of(resource.recorded).get("reason") in {Reason.DISABLED, Reason.EXPIRED}
        if resource.spec.get("disabled") and not ended:
            self._queues.set_timer(resource, 0)
        self._queues.set_expiry_timer(resource, overdue=not ended)

    def _is_foreign(self, *states: Object) -> bool:
        return all(service_of(state, self._instance) is Service.FOREIGN for state in states)

    def _relevant_parts(self, obj: Object) -> tuple[object, ...]:
        """Return the parts of an object that matter to other objects."""
        whose = service_of(obj, self._instance)
        if whose is Service.FOREIGN:
            return ()
        ready = ready_of(obj.get("status") or {})
        return (
            whose,
            *self._targets(obj),
            is_on(_annotation(obj, DRY_RUN_ANNOTATION)),
            "deletionTimestamp" in obj["metadata"],
            is_on(_annotation(obj, PAUSED_ANNOTATION)),
            *map((obj.get("spec") or {}).get, _ACCESS_FIELDS),
            obj["metadata"].get("ownerReferences"),
            # An edit makes any object unready for a moment. Memberships need not hear of a user's.
            ready["status"] if self._kind is LLDAP_USER and ready else is_ready(obj),
            ready.get("reason"),
            (obj.get("status") or {}).get("uuid"),
            _annotation(obj, BUILT_IN_ANNOTATION),
        )

    def _enqueue_related(self, *states: Object, overtake: bool = True) -> None:
        if "deletionTimestamp" in states[-1]["metadata"] and self._is_dropped(states[-1]):
            return  # The user's own pass has deleted it, or is still to come.
        me = (self._kind.kind, _key(states[0]))
        # A status that says "in all its groups" is no news to memberships that say so too.
        in_groups = not overtake and _is_verified(states[-1], GROUPS_READY)
        for lldap_name in {lldap_name for state in states for lldap_name in self._targets(state)}:
            for other in (*self._competitors(lldap_name), *self._dependents(lldap_name)):
                if (other.kind, other.key) != me and not (in_groups and _only_confirms(other)):
                    self._queues.add(other.kind, other.key, PRIORITY_CHANGED, overtake=overtake)
        for state in states if self._kind is LLDAP_GROUP else ():
            self._enqueue_dry_runs(state)

    def _enqueue_dry_runs(self, group: Object) -> None:
        """Queue the users in dry-run, which have no generated membership to pass the news on."""
        for name in (*self._targets(group), *sorted(included_names(group))):
            for user in self._cache.dry_run_users_naming(name):
                self._queues.add(user.kind, user.key, PRIORITY_LISTED)

    def _competitors(self, lldap_name: str) -> Iterable[Resource]:
        yield from self._cache.by_lldap_name(self._kind, lldap_name)
        if self._kind is LLDAP_ATTRIBUTE_SCHEMA:  # one type a name, for users and groups
            yield from self._cache.by_lldap_name(self._kind, on_other_target(lldap_name))

    def _dependents(self, lldap_name: str) -> Iterable[Resource]:
        """Return the objects of other kinds that refer to what is claimed."""
        if self._kind is LLDAP_USER:
            return self._cache.memberships_of_user(lldap_name)
        if self._kind is LLDAP_GROUP:
            return [
                *self._cache.memberships_of_group(lldap_name),
                *self._cache.groups_above([lldap_name]),
            ]
        if self._kind is LLDAP_ATTRIBUTE_SCHEMA:
            return self._cache.naming(lldap_name)
        return self._cache.by_lldap_name(LLDAP_USER, lldap_name.partition("\n")[0])


class IncludedUserHandler:
    """Handler of the LldapUsers' informer: one that goes or is paused holds no account back."""

    def __init__(self, cache: Cache, queues: Queues, mirror: Mirror) -> None:
        self._queue_groups = partial(enqueue_waiting_groups, queues, cache, mirror)

    def on_add(self, obj: Object, initial: bool) -> None:
        """Do nothing, since the object's own pass adds the account to groups."""

    def on_update(self, old: Object, new: Object) -> None:
        """Queue the including groups when the object is paused or put into dry-run."""
        if is_suspended(Resource(new)) and not is_suspended(Resource(old)):
            self._queue_groups(lldap_name_of(Resource(new)))

    def on_delete(self, obj: Object, final_state_unknown: bool) -> None:
        """Queue the including groups of an account that stays in lldap."""
        del final_state_unknown
        self._queue_groups(lldap_name_of(Resource(obj)))


class SecretHandler:
    """Handler of the Secrets' informer: a changed Secret concerns the users that name it."""

    def __init__(self, cache: Cache, queues: Queues) -> None:
        self._cache = cache
        self._queues = queues

    def on_add(self, obj: Object, initial: bool) -> None:
        """Queue the users of a new Secret. At the start they are queued anyway."""
        if not initial:
            self._enqueue_users(obj)

    def on_update(self, old: Object, new: Object) -> None:
        """Queue the users of a changed Secret."""
        del old
        self._enqueue_users(new)

    def on_delete(self, obj: Object, final_state_unknown: bool) -> None:
        """Queue the users of a deleted Secret."""
        del final_state_unknown
        self._enqueue_users(obj)

    def _enqueue_users(self, secret: Object) -> None:
        for user in self._cache.users_of_secret(_key(secret)):
            self._queues.add(LLDAP_USER.kind, user.key, PRIORITY_CHANGED)


def _is_verified(obj: Object, condition: str) -> bool:
    found = find(obj.get("status") or {}, condition)
    return found is not None and found.get("reason") == Reason.VERIFIED and is_ready(obj)


def _only_confirms(other: Resource) -> bool:
    """Tell whether it is a generated membership that has nothing left to do."""
    is_generated = other.kind == LLDAP_MEMBERSHIP.kind and user_owners(other.metadata)
    return bool(is_generated) and _is_verified(other.raw, "Ready")


def _key(obj: Object) -> str:
    metadata = obj["metadata"]
    return f"{metadata.get('namespace', '')}/{metadata['name']}"


def _annotation(obj: Object, name: str) -> str | None:
    value: str | None = (obj["metadata"].get("annotations") or {}).get(name)
    return value


def _trigger_metadata(obj: Object) -> tuple[object, ...]:
    """Return what people change to ask for something."""
    metadata = obj["metadata"]
    annotations = map((metadata.get("annotations") or {}).get, OUR_ANNOTATIONS)
    deleting = "deletionTimestamp" in metadata
    return (metadata.get("generation"), instance_of(obj), deleting, *annotations)


def _operator_written_parts(obj: Object) -> tuple[object, ...]:
    """Return what operators write."""
    return (obj["metadata"].get("finalizers"), obj.get("status"))
