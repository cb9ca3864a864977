"""Decides who owns a user or group of lldap, by its owner attribute or a signed status."""

from typing import Final

from controller.api import LLDAP_USER, DeletionPolicy, Kind
from controller.api.commands import command_line
from controller.configuration.settings import Settings
from controller.harness import Resource, Service
from controller.kubernetes.cache import Cache
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import instance_of, service
from controller.ownership.entries import Entry, kind_of, lldap_name_of, name_of
from controller.ownership.formerowner import TAKEN_FROM, former_owner, taken_from
from controller.ownership.leavers import is_namesake
from controller.ownership.ownerattribute import Origin, OwnerAttribute, OwnerValue, parse_owner
from controller.ownership.recyclestate import RecycleState, recycle_state, recycled_groups
from controller.ownership.signature import Signer
from informers import StatusError, StatusKind
from lldap import Group, Mirror, User


class Ownership:
    """Decides who owns what. It writes nothing, and is thread-safe.

    It asks the API server for an object that a mark names and the informers do not have.
    """

    def __init__(
        self, settings: Settings, cache: Cache, kube: Kube, signer: Signer, mirror: Mirror
    ) -> None:
        self._settings = settings
        self._cache = cache
        self._kube = kube
        self._signer = signer
        self._mirror = mirror

    # --- what is ours --------------------------------------------------------------------

    def new_owner_attribute(self, resource: Resource, origin: Origin) -> OwnerAttribute:
        """Return the mark that names this object."""
        settings = self._settings
        return OwnerAttribute(
            origin,
            settings.cluster,
            settings.instance,
            resource.namespace,
            resource.name,
            resource.uid,
        )

    def is_named_as_owner(self, resource: Resource, entry: Entry) -> bool:
        """Tell whether the mark has this object's uid, and the entry is not in the recycle bin."""
        return self._names_object(resource, parse_owner(entry.attributes)) and not recycle_state(
            entry
        )

    def _names_object(self, resource: Resource, owner_attr: OwnerValue | None) -> bool:
        return (
            isinstance(owner_attr, OwnerAttribute)
            and self._is_ours(owner_attr)
            and owner_attr.uid == resource.uid
        )

    def _is_ours(self, owner_attr: OwnerAttribute) -> bool:
        return (
            owner_attr.cluster == self._settings.cluster
            and owner_attr.instance == self._settings.instance
        )

    def is_ours(self, resource: Resource, entry: Entry) -> bool:
        """Tell whether the object owns the entry, by the mark or else by its signed status.

        The status counts if somebody has removed the mark, and if an older database has brought
        back the mark of an object that is gone.
        """
        if self.is_named_as_owner(resource, entry):
            return True
        return self.is_unowned(entry) and self.has_signed_status(resource, entry.uuid)

    def is_unowned(self, entry: Entry) -> bool:
        """Tell from the caches whether no object, invitation or recycle bin holds the entry."""
        owner_attr = parse_owner(entry.attributes)
        if isinstance(owner_attr, OwnerAttribute):
            return self.seems_dead(kind_of(entry), owner_attr) and not recycle_state(entry)
        return owner_attr is None

    def may_restore(self, resource: Resource, entry: Entry, state: RecycleState) -> bool:
        """Tell whether the object may take the entry out of the recycle bin.

        A signed status counts too, because an older database may show an owned entry in the bin.
        """
        is_meant = state.is_for(resource) or self.has_signed_status(resource, entry.uuid)
        is_meant = is_meant and not self.is_namesake(resource, entry)
        return is_meant and state.is_of(self._settings) and not self.owns_group(resource)

    def is_namesake(self, resource: Resource, entry: Entry) -> bool:
        """Tell whether the object's person was deleted in lldap, and this account is another's."""
        is_other = is_namesake(self._settings, self._mirror, resource, entry)
        return is_other and not self.is_named_as_owner(resource, entry)

    def owns_group(self, resource: Resource) -> bool:
        """Tell whether it is an LldapGroup that has a group, and so takes over no other one."""
        return kind_of(resource) is not LLDAP_USER and bool(self.entries(resource))

    def group_in_bin(self, resource: Resource) -> Group | None:
        """Return the group in the recycle bin that an LldapGroup may restore.

        That is the one in its signed status, or else one with its name, if no group has that now.
        """
        if kind_of(resource) is LLDAP_USER:
            return None
        number, name = resource.recorded.get("groupId"), lldap_name_of(resource)
        own = self._mirror.group(number) if isinstance(number, int) else None
        found = [own] if own and self.has_signed_status(resource, own.uuid) else []
        if self._mirror.group_by_name(name) is None:
            found += recycled_groups(self._mirror, name)
        states = ((group, recycle_state(group)) for group in found)
        return next((g for g, s in states if s and self.may_restore(resource, g, s)), None)

    def namesake_in_bin(
        self, resource: Resource, entry: Entry
    ) -> tuple[Group, RecycleState] | None:
        """Return the group that the object would restore if no new group had taken its name."""
        found = recycled_groups(self._mirror, name_of(entry)) if isinstance(entry, Group) else []
        return next(((g, s) for g in found if (s := recycle_state(g)) and s.is_for(resource)), None)

    def taken_from(self, owner: Resource, entry: Entry) -> str | None:
        """Return the namespace that the account came from without a hand-over or an invitation."""
        owner_attr = parse_owner(entry.attributes)
        is_others = isinstance(owner_attr, OwnerAttribute) and owner_attr.uid != owner.uid
        if is_others and self.is_ours(owner, entry):  # The mark is from an older database.
            return owner.status.get(TAKEN_FROM)
        return taken_from(self._settings, owner, entry)

    def owner(self, entry: Entry) -> Resource | None:
        """Return the object of this instance that owns the entry, even a deleted or paused one."""
        kind, owner_attr = kind_of(entry), parse_owner(entry.attributes)
        if isinstance(
            owner_attr, OwnerAttribute
        ):  # A group's object may ask for another name by now.
            named = self._cache.get(kind, owner_attr.namespace, owner_attr.name)
            if named and self.is_named_as_owner(named, entry):
                return named if instance_of(named.raw) == self._settings.instance else None
        competitors = self._cache.by_lldap_name(kind, name_of(entry))
        return next((each for each in competitors if self.is_ours(each, entry)), None)

    def entries(self, resource: Resource) -> list[Entry]:
        """List the cached entries that the object owns, whatever their names.

        There are two groups if lldap carried out a creation late, after the name was edited.
        """
        if kind_of(resource) is LLDAP_USER:
            user = self._mirror.user(lldap_name_of(resource))
            return [user] if user and self.is_ours(resource, user) else []
        number = resource.recorded.get("groupId")
        numbered = self._mirror.group(number) if isinstance(number, int) else None
        found = [*self._mirror.groups_by_index(resource.uid), *([numbered] if numbered else [])]
        by_id = sorted({group.id: group for group in found}.items())
        return [group for _, group in by_id if self.is_ours(resource, group)]

    def is_restored(self, resource: Resource, entry: Entry) -> bool:
        """Tell whether the mark is that of an earlier object with this namespace and name."""
        owner_attr = parse_owner(entry.attributes)
        return (
            isinstance(owner_attr, OwnerAttribute)
            and owner_attr.key == resource.key
            and self.is_unowned(entry)
        )

    def has_any(self, resource: Resource) -> bool:
        """Tell whether some cached user or group has this object's mark."""
        mirror, uid = self._mirror, resource.uid
        found: list[User | Group] = [*mirror.users_by_index(uid), *mirror.groups_by_index(uid)]
        return any(self._names_object(resource, parse_owner(each.attributes)) for each in found)

    def origin(self, resource: Resource, entry: Entry) -> Origin | None:
        """Return whether the entry was created or adopted, by the mark or the signed status."""
        owner_attr = parse_owner(entry.attributes)
        if isinstance(owner_attr, OwnerAttribute) and self.is_named_as_owner(resource, entry):
            return owner_attr.origin
        return self.signed_origin(resource, entry) if self.is_unowned(entry) else None

    def signed_origin(self, resource: Resource, entry: Entry) -> Origin | None:
        """Return the origin in the object's status, if the status is signed for this entry."""
        return origin_in_status(resource) if self.has_signed_status(resource, entry.uuid) else None

    # --- the signed status -----------------------------------------------------------------

    def sign(self, resource: Resource, uuid: str, origin: Origin | None) -> str | None:
        """Return the signature of an entry's uuid and origin, or None without a key.

        The origin is signed because a mark that somebody removed is put back with it.
        """
        return self._signer.sign(
            resource.uid, self._settings.instance, _signed_values(uuid, origin)
        )

    def has_signed_status(self, resource: Resource, uuid: str) -> bool:
        """Tell whether the signed status says that the object owns the entry with this uuid."""
        status = resource.recorded
        return (
            status.get("uuid") == uuid
            and status.get("server") == self._mirror.server_uuid
            and self._verify(resource)
        )

    def has_valid_signature(self, resource: Resource) -> bool | None:
        """Tell whether the signature of the status is valid, or return None if it has none."""
        return None if resource.recorded.get("seal") is None else self._verify(resource)

    def _verify(self, resource: Resource) -> bool:
        status = resource.recorded
        values = _signed_values(status.get("uuid"), origin_in_status(resource))
        return self._signer.verify(
            status.get("seal"), resource.uid, self._settings.instance, values
        )

    def deletion_policy(self, resource: Resource, entry: Entry | None) -> DeletionPolicy:
        """Return what deleting the object does in lldap, unless the operator is uninstalled.

        Without deletionPolicy in the spec, what the operator created is deleted and what it adopted
        stays. The mark says which, also to a restored object that has not taken its entry back yet.
        If the mark cannot be read, a status that says "adopted" is believed; anything else means
        Delete, and the mark is read again before that.
        """
        word = resource.spec.get("deletionPolicy")
        if word in set(DeletionPolicy):
            return DeletionPolicy(word)
        origin = self.origin(resource, entry) if entry else None
        origins = [origin or origin_in_status(resource)]
        if origin is None and entry and self.is_restored(resource, entry):
            former = former_owner(resource, entry)
            origins.append(former.origin if former else None)
        return DeletionPolicy.RETAIN if Origin.ADOPTED in origins else DeletionPolicy.DELETE

    # --- dead marks ----------------------------------------------------------------------------

    def dead(self, kind: Kind, owner_attr: OwnerAttribute) -> bool:
        """Ask the API server whether the object in a mark is gone.

        Raises what the REST client raises: without a clear answer the object counts as there.
        """
        elsewhere = owner_attr.cluster != self._settings.cluster
        return self.seems_dead(kind, owner_attr) and (
            elsewhere or not self._lives(kind, owner_attr)
        )

    def seems_dead(self, kind: Kind, owner_attr: OwnerAttribute) -> bool:
        """Tell from the informers' caches whether the object in a mark is gone."""
        settings = self._settings
        if owner_attr.instance != settings.instance:
            return False
        if owner_attr.cluster != settings.cluster:
            return owner_attr.cluster in settings.dead_clusters
        found = self._cache.get(kind, owner_attr.namespace, owner_attr.name)
        return settings.watches(owner_attr.namespace) and (
            found is None or not self._is_owner(found, owner_attr)
        )

    def _lives(self, kind: Kind, owner_attr: OwnerAttribute) -> bool:
        try:
            found = self._kube.get(kind.kind, owner_attr.namespace, owner_attr.name)
        except StatusError as error:
            if error.kind is StatusKind.NOT_FOUND:
                return False
            raise
        return self._is_owner(Resource(found), owner_attr)

    def count_dead_owners(self) -> int:
        """Count the users and groups whose owner is gone, except those in the recycle bin.

        The count is for a metric. Nothing in lldap is changed because of it.
        """
        mirror = self._mirror
        if not mirror.loaded:
            return 0
        entries: list[Entry] = [*mirror.users(), *mirror.groups()]
        return sum(bool(parse_owner(each.attributes)) and self.is_unowned(each) for each in entries)

    def _is_owner(self, found: Resource, owner_attr: OwnerAttribute) -> bool:
        """Tell whether the object is the one in the mark and still belongs to this instance.

        An object that changed its instance while lldap was down has left its mark there.
        """
        served = service(found, self._settings.instance) is not Service.FOREIGN
        return found.uid == owner_attr.uid and served


def moved_command(instance: str, resource: Resource) -> str:
    """Return the command that frees an object whose former instance no longer has an operator."""
    where = ("--lldap-instance", instance, "--namespace", resource.namespace)
    which = f"{resource.kind.lower()}/{resource.name}"
    return command_line("release", *where, "--moved", "--object", which)


def origin_in_status(resource: Resource) -> Origin | None:
    """Return the origin in the status, which anybody may have written."""
    return _BY_STATUS_WORD.get(str(resource.recorded.get("origin")))


_BY_STATUS_WORD: Final = {origin.status_word: origin for origin in Origin}


def _signed_values(uuid: object, origin: Origin | None) -> list[object]:
    return [uuid, origin.status_word if origin else ""]
