"""Decides whether an object may create or adopt the lldap account or group that it names."""

import enum
from collections.abc import Callable

from controller.api import LLDAP_GROUP, PasswordPolicy, webui
from controller.api.commands import invite_command
from controller.api.names import OWNER_ATTRIBUTE
from controller.api.reasons import Reason
from controller.api.renaming import choose_another_name
from controller.configuration.settings import Settings
from controller.configuration.values import Adoption
from controller.harness import ReasonedError, Resource, bounded, fail
from controller.kubernetes.cache import Cache
from controller.kubernetes.resource import reserves_name
from controller.ownership.copiedowner import describe_copied_owner
from controller.ownership.entries import (
    NAME_FREED_SECONDS,
    Entry,
    describe_entry,
    is_reserved,
    kind_of,
    lldap_name_of,
    name_of,
    page_of,
)
from controller.ownership.formerowner import former_owner, noted_owner, was_of_namespace
from controller.ownership.ownerattribute import (
    Invitation,
    OwnerAttribute,
    UnknownOwner,
    parse_owner,
)
from controller.ownership.ownership import Ownership, moved_command
from controller.ownership.ranking import rank_candidates
from controller.ownership.recyclestate import recycle_state
from controller.ownership.returning import (
    in_bin_error,
    is_other_person,
    namesake_error,
    other_person_error,
    rebuild_advice,
)
from controller.ownership.transfer import Transfers, has_left_invitation, how_to_move, successor_key

_WAIT_FOR_DELETION = "That object is being deleted: wait, or see what its condition Ready says"
WAIT_FOR_RENAME = "That object is renaming its group: wait, or see what its condition Ready says"
RENAME_OTHER_FIRST = "Choose another displayName, or rename the other group first"
# For each policy that replaces an adopted account's password, the closest one that does not.
_KEEPS_PASSWORD = {
    PasswordPolicy.MANAGE: PasswordPolicy.INITIAL_ONLY,
    PasswordPolicy.GENERATE: PasswordPolicy.GENERATE_ONCE,
}


class AdoptionState(enum.Enum):
    """How an object gets, or already owns, the lldap account or group that its spec names."""

    # lldap has no account or group of that name, and no other object has priority for the name.
    FREE = enum.auto()
    # The owner attribute in lldap already names this object.
    OURS = enum.auto()
    # The owner attribute in lldap is missing or outdated, but the object's signed status shows that
    # it owns the account or group. Or the attribute names the object under a former cluster id.
    OWNER_OUTDATED = enum.auto()
    # The account or group last belonged to an object of the same namespace, which is gone or has
    # given it up.
    TAKE_BACK = enum.auto()
    # The account or group is in the recycle bin, and this object may restore it.
    RESTORE = enum.auto()
    # The account or group has no owner, and an invitation or LLDAP_ADOPTION allows adopting it.
    ADOPT = enum.auto()


class AdoptionRules:
    """Decides whether an object may own the lldap account or group that its spec names.

    It writes nothing, and is thread-safe. The callback `privilege` describes the access that a
    namespace would gain by adopting an entry, such as "has members". It returns an empty string if
    the namespace would gain none.
    """

    def __init__(
        self,
        settings: Settings,
        cache: Cache,
        ownership: Ownership,
        transfers: Transfers,
        privilege: Callable[[str, Entry], str],
    ) -> None:
        self._settings = settings
        self._cache = cache
        self._ownership = ownership
        self._transfers = transfers
        self._privilege = privilege

    def adoption_state(self, resource: Resource, entry: Entry | None) -> AdoptionState:
        """Return whether the object creates, adopts, restores or already owns its lldap entry.

        `entry` is the account or group that was found for the object, or None if lldap has none. A
        group can have another name than the spec, for example before it is renamed.

        Raises ReasonedError with the reason Conflict or NotAdopted if the object may not own the
        entry. Raises the REST client's error if the API server cannot confirm that the previous
        owner is gone.
        """
        if entry is None:
            self.raise_if_name_taken(resource, None)
            return AdoptionState.FREE
        if self._ownership.is_named_as_owner(resource, entry):
            has_former_id = self._ownership.former_cluster_id(resource, entry) is not None
            return AdoptionState.OWNER_OUTDATED if has_former_id else AdoptionState.OURS
        if self._ownership.is_ours(resource, entry):
            return AdoptionState.OWNER_OUTDATED
        if self._ownership.is_namesake(resource, entry):
            raise namesake_error(resource, entry)
        if (state := recycle_state(entry)) is not None:
            if not self._may_adopt(resource, entry):
                raise in_bin_error(self._settings, resource, entry, state)
            self.raise_if_name_taken(resource, entry)
            self._raise_if_other_person(resource, entry)
            return AdoptionState.RESTORE
        self._raise_if_owned(resource, entry)
        self.raise_if_name_taken(resource, entry)
        if not self._may_adopt(resource, entry):
            raise self._not_adopted_error(resource, entry)
        self._raise_if_other_person(resource, entry)
        return (
            AdoptionState.TAKE_BACK if self._may_take_back(resource, entry) else AdoptionState.ADOPT
        )

    def raise_if_name_taken(self, resource: Resource, entry: Entry | None) -> None:
        """Raise a Conflict error if another object of this instance wins the same name in lldap.

        The current owner wins. If there is none, `rank_candidates` chooses among the objects that
        may create or adopt the account or group. That choice leaves out other objects that are
        being deleted or in dry-run.
        """
        lldap_name = lldap_name_of(resource)
        competitors = [
            r
            for r in self._cache.by_lldap_name(kind_of(resource), lldap_name)
            if r.uid != resource.uid
        ]
        if not competitors:
            return
        owners = [r for r in competitors if entry and self._ownership.is_ours(r, entry)]
        living = [resource, *filter(reserves_name, competitors)]
        eligible = [
            r
            for r in living
            if entry is None or (self._may_adopt(r, entry) and not self._is_other_person(r, entry))
        ]
        ranked = owners or rank_candidates(eligible, lambda r: _is_named(r, entry))
        if ranked and ranked[0] is not resource:
            advice = "Delete one of the two objects"
            if ranked[0].namespace != resource.namespace:
                advice = _choose_another_name(resource)
            if self._ownership.owns_group(resource):
                # Deleting either object would delete a group. The other group's rename may also be
                # in a manifest that has not been applied yet.
                advice = RENAME_OTHER_FIRST
            if ranked[0].deleting:
                advice = _WAIT_FOR_DELETION
            raise fail(
                Reason.CONFLICT,
                f"{resource.kind} {ranked[0].key} holds {lldap_name}: {resource.key} changes "
                f"nothing. {advice}",
                # While the winner is being deleted, retry instead of reporting the object as
                # Stalled.
                after=NAME_FREED_SECONDS if ranked[0].deleting else None,
            )

    def retry_after(self, entry: Entry) -> float | None:
        """Return the seconds to wait if the lldap entry's owner is giving up the name, or None.

        That is so if the owning object is being deleted or now has another name in its spec.
        """
        owner = self._ownership.owner(entry)
        leaving = owner is not None and (owner.deleting or lldap_name_of(owner) != name_of(entry))
        return NAME_FREED_SECONDS if leaving else None

    def _may_adopt(self, resource: Resource, entry: Entry) -> bool:
        if (state := recycle_state(entry)) is not None:
            return self._ownership.may_restore(resource, entry, state)
        if self._ownership.is_namesake(resource, entry):
            return False
        if _is_named(resource, entry) or self._may_take_back(resource, entry):
            return True
        privileged = bool(self._privilege(resource.namespace, entry))
        return self._settings.may_adopt(resource.namespace, privileged=privileged)

    def _is_other_person(self, resource: Resource, entry: Entry) -> bool:
        is_own = self._ownership.has_signed_status(resource, entry.uuid)
        return not is_own and is_other_person(resource, entry)

    def _raise_if_other_person(self, resource: Resource, entry: Entry) -> None:
        if self._is_other_person(resource, entry):
            raise other_person_error(resource, entry)

    def _may_take_back(self, resource: Resource, entry: Entry) -> bool:
        """Return whether the entry's last owner was of this instance and in the same namespace.

        A group may have been renamed to a reserved name (`lldap_...`) since then. Such a group is
        only taken back if its owner attribute has this object's namespace and name.
        """
        if kind_of(entry) is LLDAP_GROUP and is_reserved(name_of(entry)):
            return isinstance(parse_owner(entry.attributes), OwnerAttribute) and _is_named(
                resource, entry
            )
        return was_of_namespace(self._settings, resource, former_owner(resource, entry))

    def _raise_if_owned(self, resource: Resource, entry: Entry) -> None:
        """Raise a Conflict error if the lldap entry belongs to, or is reserved for, another owner.

        The check passes if the owner attribute is missing, names an object that is known to be gone
        (see `Ownership.dead`), or is an invitation for this object. An invitation within one
        namespace does not exclude the manifest that left it behind either, because applying that
        manifest again is the way to disable a retained account.
        """
        if has_left_invitation(resource, entry) and self._may_take_back(resource, entry):
            return
        match owner_attr := parse_owner(entry.attributes):
            case OwnerAttribute() if not self._ownership.dead(kind_of(entry), owner_attr):
                raise self._owned_error(resource, entry, owner_attr)
            case Invitation() if (owner_attr.instance, owner_attr.key) != (
                self._settings.instance,
                resource.key,
            ):
                kept = (
                    f"{describe_entry(entry)} is kept for {owner_attr.key} of instance "
                    f"{owner_attr.instance} by an invitation in lldap: {resource.key} changes "
                    f"nothing. {_choose_another_name(resource)}. To replace the invitation, "
                    + _how_to_keep_password(resource)
                )
                raise fail(Reason.CONFLICT, with_invitation(kept, self._settings, resource))
            case UnknownOwner():
                raise fail(
                    Reason.CONFLICT,
                    f"{describe_entry(entry)} has an owner that this operator does not know "
                    f'("{owner_attr}"): {resource.key} changes nothing. If it has none, '
                    + webui.clear_field(page_of(entry), "it", OWNER_ATTRIBUTE),
                )

    def _owned_error(
        self, resource: Resource, entry: Entry, owner_attr: OwnerAttribute
    ) -> ReasonedError:
        label = describe_entry(entry)
        foreign = not self._settings.is_own_cluster(owner_attr.cluster)
        # The attribute has this object's namespace and name. That normally means that it was
        # written while another instance managed the object.
        if owner_attr.key == resource.key and not foreign:
            return fail(
                Reason.CONFLICT,
                f"{label} is still owned by instance {owner_attr.instance} for {owner_attr.key}: "
                "this object changes nothing. Unless an operator of that instance still serves it, "
                f"release it, with LLDAP_URL set: {moved_command(owner_attr.instance, resource)}",
            )
        where = f" of cluster {owner_attr.cluster}, instance {owner_attr.instance}"
        advice = "Delete one of the two objects"
        owner = self._ownership.owner(entry)
        if copied := describe_copied_owner(entry, owner):
            problem, remedy = copied
            return fail(
                Reason.CONFLICT,
                f"{resource.key} cannot adopt {label}: {problem}. To correct that, {remedy}",
                after=self.retry_after(entry),
            )
        if owner is not None:
            where = ""
            advice = self._advise_competitor(resource, entry, owner)
        elif foreign and owner_attr.instance == self._settings.instance:
            rebuild = rebuild_advice(owner_attr)
            advice = f"{rebuild}. If that cluster still runs, delete one of the two objects"
        elif not foreign and owner_attr.namespace != resource.namespace:
            advice = _choose_another_name(resource)
        return fail(
            Reason.CONFLICT,
            f"{label} belongs to {resource.kind} {owner_attr.key}{where}: {resource.key} changes "
            f"nothing. {advice}",
            after=self.retry_after(entry),
        )

    def _advise_competitor(self, resource: Resource, entry: Entry, owner: Resource) -> str:
        """Return the advice for an object whose lldap entry belongs to `owner`, in this cluster."""
        is_group = kind_of(entry) is LLDAP_GROUP
        thing = "group" if is_group else "account"
        may_inherit = self._transfers.may_inherit(owner, entry, resource)
        if may_inherit and owner.deleting:
            return _WAIT_FOR_DELETION
        if is_group and lldap_name_of(owner) != name_of(entry):
            return WAIT_FOR_RENAME
        if may_inherit and successor_key(owner) == resource.key:
            return (
                f"This object is the named successor, and is next in line for the {thing} when "
                f"{owner.key} is deleted"
            )
        if may_inherit and owner.namespace == resource.namespace:
            return "Delete one of the two objects"
        advice = _choose_another_name(resource)
        if may_inherit:
            return f"{advice}. Delete one of the two objects"
        if is_group:
            advice += f". To share the group, have {resource.namespace} added to allowedNamespaces"
        return (
            f"{advice}. To move the {thing} here instead, {owner.key} must get "
            f"{how_to_move(resource)} before that object is deleted"
        )

    def _not_adopted_error(self, resource: Resource, entry: Entry) -> ReasonedError:
        settings = self._settings
        cautious = settings.adoption is Adoption.IF_UNPRIVILEGED
        why = self._privilege(resource.namespace, entry) if cautious else "is in lldap already"
        refusal = (
            f"{describe_entry(entry)} {why} and has no owner. With "
            f"LLDAP_ADOPTION={settings.adoption}, this object changes nothing. "
        )
        if self._ownership.namesake_in_bin(resource, entry):
            options = (
                "The recycle bin has the former group of that name: to restore it with its "
                f"members, {webui.delete_entry('Groups', 'the new group')}. To adopt the new group "
                "instead, "
            )
        else:
            kind = kind_of(entry)
            thing = "group" if kind is LLDAP_GROUP else "user"
            held = "members" if kind is LLDAP_GROUP else "groups"
            options = (
                f"For a new {thing}, {choose_another_name(kind)}. To give {resource.namespace} "
                f"this {thing} with its {held}, "
            )
        first = _how_to_keep_password(resource)
        message = with_invitation(refusal + options + first, settings, resource)
        if bounded(message) != message:
            # With very long names, leave out the other options, so that the invitation is not cut.
            message = with_invitation(f"{refusal}To allow it, {first}", settings, resource)
        return fail(Reason.NOT_ADOPTED, message)


def last_owner(entry: Entry) -> OwnerAttribute | None:
    """Return the owner in the lldap entry's owner attribute, or else its recorded former owner."""
    owner_attr = parse_owner(entry.attributes)
    return owner_attr if isinstance(owner_attr, OwnerAttribute) else noted_owner(entry)


def with_invitation(beginning: str, settings: Settings, resource: Resource) -> str:
    """Append to a message the instructions for inviting the object to adopt its lldap entry.

    An admin can run a command or set the owner attribute by hand. If both instructions do not fit
    into a condition's message, only one is given, because an overlong message is cut in the middle.
    That one needs no plugin, if possible. If the names are so long that neither fits, a shorter
    instruction names just the attribute and its value.
    """
    kind = kind_of(resource)
    name = lldap_name_of(resource)
    command = invite_command(kind, name, resource.key, settings.instance, settings.deployment)
    invitation = Invitation(settings.instance, resource.namespace, resource.name)
    page: webui.Page = "Groups" if kind is LLDAP_GROUP else "Users"
    entry = "the group" if kind is LLDAP_GROUP else "the user"
    by_hand = webui.set_field(page, entry, OWNER_ATTRIBUTE, str(invitation))
    by_command = f"run {command}"
    needs_plugin = settings.deployment is None
    alone = (by_hand, by_command) if needs_plugin else (by_command, by_hand)
    choices = (f"{by_command}, or {by_hand}", *alone)
    messages = (f"{beginning}have an admin {each}" for each in choices)
    shortest = f'have an lldap admin set its attribute {OWNER_ATTRIBUTE} to "{invitation}"'
    return next((each for each in messages if bounded(each) == each), beginning + shortest)


def _how_to_keep_password(resource: Resource) -> str:
    """Return the step that must precede an invitation if the account is to keep its password.

    The result is empty if adopting leaves the password alone. It is also empty for a disabled
    LldapUser, which replaces the password under every policy.
    """
    if kind_of(resource) is LLDAP_GROUP or resource.spec.get("disabled"):
        return ""
    policy = resource.spec.get("passwordPolicy", PasswordPolicy.MANAGE)
    if (keeping := _KEEPS_PASSWORD.get(policy)) is None:
        return ""
    return f"first set passwordPolicy: {keeping}, or its password is replaced, and then "


def _choose_another_name(resource: Resource) -> str:
    """Return the one remedy that needs no permissions outside the object's own namespace."""
    advice = choose_another_name(kind_of(resource))
    return advice[0].upper() + advice[1:]


def _is_named(resource: Resource, entry: Entry | None) -> bool:
    """Return whether the entry's owner attribute or invitation has the object's namespace/name."""
    owner_attr = parse_owner(entry.attributes) if entry else None
    return isinstance(owner_attr, (OwnerAttribute, Invitation)) and owner_attr.key == resource.key
