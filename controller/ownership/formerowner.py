"""Defines the lldap attribute `kubernetes-former-owner`, which records an entry's last owner.

An account or group is *retained* when its object is deleted or moves to another instance, and the
entry stays in lldap without an owner. The attribute is a list that can have these values:

- The last owner attribute of a retained entry, so that the same namespace can adopt it again.
- `email <address>`: the last spec.email of a retained account.
- `deleted-at <time>`: when the object of a retained entry was deleted. The operator reads
  this time to recognise a mass deletion.
- `taken-from <namespace>`: the account was adopted from that namespace without an invitation.
  This matters because the account's previous user may still have a refresh token.
- `from-cluster <id>`: the previous cluster, if the account was taken from a namespace of the same
  name in another cluster.

Older releases ignore the values that they do not know. On the group lldap_admin, the attribute
holds the notes that `notes.py` describes.
"""

import datetime
from typing import Final

from controller.api.names import FORMER_OWNER_ATTRIBUTE
from controller.api.shared import parse_expiry
from controller.configuration.settings import Settings
from controller.harness import Resource
from controller.ownership.entries import Entry
from controller.ownership.ownerattribute import Invitation, OwnerAttribute, parse, parse_owner
from controller.ownership.recyclestate import format_time, recycle_state
from controller.ownership.status import OwnershipStatus
from lldap import AttributeSchema, AttributeType, User

FORMER_OWNER_SHAPE: Final = AttributeSchema(
    FORMER_OWNER_ATTRIBUTE, AttributeType.STRING, is_list=True
)
# The status field with a copy of the `taken-from` value of `kubernetes-former-owner`. The copy is
# needed because lldap before 0.6.4 lets people remove that attribute from their own account.
TAKEN_FROM: Final = "takenFrom"
_TAKEN_FROM_PREFIX: Final = "taken-from "
_EMAIL_PREFIX: Final = "email "
_CLUSTER_PREFIX: Final = "from-cluster "
_DELETED_AT_PREFIX: Final = "deleted-at "


def former_owner_values(
    owner_attr: OwnerAttribute | None, taken_from: str | None, email: str = ""
) -> tuple[str, ...]:
    """Build the values of `kubernetes-former-owner`, leaving out arguments that are empty."""
    values = (
        owner_attr,
        email and _EMAIL_PREFIX + email,
        taken_from and _TAKEN_FROM_PREFIX + taken_from,
    )
    return tuple(str(each) for each in values if each)


def former_cluster_values(owner: Resource, entry: Entry) -> tuple[str, ...]:
    """Return a `from-cluster` value if the account comes from a namespace of the same name.

    The value names the previous owner's cluster. If that cluster later turns out to be this
    cluster's predecessor (LLDAP_DEAD_CLUSTERS), the account no longer counts as taken from another
    namespace.

    The result is empty if a `taken-from` value or status.takenFrom already records the account as
    taken. The former owner may then be unrelated to that record, for example after an older lldap
    backup is restored, and naming its cluster could wrongly clear status.takenFrom.
    """
    if _find(entry, _TAKEN_FROM_PREFIX) or _taken_from_in_status(owner, entry):
        return ()
    former = former_owner(owner, entry)
    if former is None or former.namespace != owner.namespace:
        return ()
    return (_CLUSTER_PREFIX + former.cluster,)


def deletion_values(moment: datetime.datetime | None) -> tuple[str, ...]:
    """Return the `deleted-at` value for `kubernetes-former-owner`, or nothing without a time."""
    return (_DELETED_AT_PREFIX + format_time(moment),) if moment else ()


def retained_at(settings: Settings, entry: Entry) -> datetime.datetime | None:
    """Return when the object of a retained lldap entry was deleted.

    The result is None if no time was recorded, or if the object belonged to another operator.
    """
    owner = noted_owner(entry)
    is_ours = owner is not None and settings.is_responsible_for(owner.cluster, owner.instance)
    return parse_expiry(_find(entry, _DELETED_AT_PREFIX)) if is_ours else None


def former_emails(entry: Entry) -> set[str]:
    """Return the last spec.email of a retained account as a set, which is empty if unrecorded."""
    return {_find(entry, _EMAIL_PREFIX)} - {""}


def is_retained(entry: Entry) -> bool:
    """Return whether the entry records a former owner, and has no new owner or invitation."""
    noted = map(parse, entry.attributes.get(FORMER_OWNER_ATTRIBUTE, ()))
    return parse_owner(entry.attributes) is None and any(
        isinstance(each, OwnerAttribute) for each in noted
    )


def former_owner(resource: Resource, entry: Entry) -> OwnerAttribute | None:
    """Return the owner that the lldap entry had before `resource`, or None if none is recorded.

    For an entry in the recycle bin, the result can also name `resource` itself.
    """
    owner_attr = parse_owner(entry.attributes)
    if isinstance(owner_attr, OwnerAttribute) and (
        owner_attr.uid != resource.uid or recycle_state(entry)
    ):
        return owner_attr
    return noted_owner(entry)


def noted_owner(entry: Entry) -> OwnerAttribute | None:
    """Return the former owner that `kubernetes-former-owner` names on the entry, or None."""
    noted = map(parse, entry.attributes.get(FORMER_OWNER_ATTRIBUTE, ()))
    return next((each for each in noted if isinstance(each, OwnerAttribute)), None)


def was_of_namespace(settings: Settings, resource: Resource, former: OwnerAttribute | None) -> bool:
    """Return whether the former owner was an object of this instance in the same namespace."""
    return (
        former is not None
        and former.namespace == resource.namespace
        and settings.is_responsible_for(former.cluster, former.instance)
    )


def taken_from(settings: Settings, owner: Resource, entry: Entry) -> str | None:
    """Return the namespace from which the account was taken uninvited, or None.

    A namespace of the same name in another cluster counts as another namespace (see
    `Settings.is_own_cluster`). An invitation for `owner` gives None, and so does a group. A
    hand-over to a successor does not count as taking the account, but keeps an earlier `taken-from`
    value.

    The result is the same before and after `owner` adopts the account. No request is sent.
    """
    owner_attr = parse_owner(entry.attributes)
    if not isinstance(entry, User) or (
        isinstance(owner_attr, Invitation) and owner_attr.key == owner.key
    ):
        return None
    former = former_owner(owner, entry)
    state = recycle_state(entry)
    is_named = state is not None and state.successor == owner.key
    if former is not None and not is_named:
        is_here = settings.is_own_cluster(former.cluster) and former.namespace == owner.namespace
        if not is_here:
            return former.namespace
    if namespace := _find(entry, _TAKEN_FROM_PREFIX):
        is_own = settings.is_responsible_for(_find(entry, _CLUSTER_PREFIX), settings.instance)
        return None if is_own else namespace
    return _taken_from_in_status(owner, entry)


def _taken_from_in_status(owner: Resource, entry: Entry) -> str | None:
    """Return status.takenFrom, or None if the status describes another account."""
    is_for_entry = OwnershipStatus(owner.status).uuid == entry.uuid
    return owner.status.get(TAKEN_FROM) if is_for_entry else None


def _find(entry: Entry, prefix: str) -> str:
    values = entry.attributes.get(FORMER_OWNER_ATTRIBUTE, ())
    return next((each.removeprefix(prefix) for each in values if each.startswith(prefix)), "")
