"""The attribute kubernetes-former-owner, by which lldap says where an entry came from.

A retained entry has its last owner attribute there, so that the namespace can take it back, and a
retained account also `email <address>`. An account that another namespace adopted uninvited has
`taken-from <namespace>`, because its former holder may still have a refresh token. If only the
cluster differed, `from-cluster <id>` names it. The guard against mass deletion notes
`deleted-at <time>` on a retained entry. Older releases ignore the values that they do not know.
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
from lldap import AttributeSchema, AttributeType, User

FORMER_OWNER_SHAPE: Final = AttributeSchema(
    FORMER_OWNER_ATTRIBUTE, AttributeType.STRING, is_list=True
)
TAKEN_FROM: Final = "takenFrom"  # The status has a copy, because people can remove the attribute.
_TAKEN_FROM_PREFIX: Final = "taken-from "
_EMAIL_PREFIX: Final = "email "
_CLUSTER_PREFIX: Final = "from-cluster "
_DELETED_AT_PREFIX: Final = "deleted-at "


def former_owner_values(
    owner_attr: OwnerAttribute | None, taken_from: str | None, email: str = ""
) -> tuple[str, ...]:
    """Return the values of the attribute."""
    values = (
        owner_attr,
        email and _EMAIL_PREFIX + email,
        taken_from and _TAKEN_FROM_PREFIX + taken_from,
    )
    return tuple(str(each) for each in values if each)


def former_cluster_values(owner: Resource, entry: Entry) -> tuple[str, ...]:
    """Return the value by which `taken-from` ends if that cluster proves to be the predecessor."""
    former = former_owner(owner, entry)
    if former is None or former.namespace != owner.namespace or _find(entry, _TAKEN_FROM_PREFIX):
        return ()
    return (_CLUSTER_PREFIX + former.cluster,)


def deletion_values(moment: datetime.datetime | None) -> tuple[str, ...]:
    """Return the value that says when the entry's object was deleted."""
    return (_DELETED_AT_PREFIX + format_time(moment),) if moment else ()


def retained_at(settings: Settings, entry: Entry) -> datetime.datetime | None:
    """Return when an object of this operator left the entry behind, if the guard noted that."""
    owner = noted_owner(entry)
    is_ours = owner is not None and settings.is_responsible_for(owner.cluster, owner.instance)
    return parse_expiry(_find(entry, _DELETED_AT_PREFIX)) if is_ours else None


def former_emails(entry: Entry) -> set[str]:
    """Return the address in the last spec of a retained account, if it was noted."""
    return {_find(entry, _EMAIL_PREFIX)} - {""}


def is_retained(entry: Entry) -> bool:
    """Tell whether a deleted object has left the entry, and nothing has claimed it since."""
    noted = map(parse, entry.attributes.get(FORMER_OWNER_ATTRIBUTE, ()))
    return parse_owner(entry.attributes) is None and any(
        isinstance(each, OwnerAttribute) for each in noted
    )


def former_owner(resource: Resource, entry: Entry) -> OwnerAttribute | None:
    """Return the owner that the entry had before `resource`, if lldap still names it."""
    owner_attr = parse_owner(entry.attributes)
    if isinstance(owner_attr, OwnerAttribute) and (
        owner_attr.uid != resource.uid or recycle_state(entry)
    ):
        return owner_attr
    return noted_owner(entry)


def noted_owner(entry: Entry) -> OwnerAttribute | None:
    """Return the owner that left the entry in lldap when it was deleted."""
    noted = map(parse, entry.attributes.get(FORMER_OWNER_ATTRIBUTE, ()))
    return next((each for each in noted if isinstance(each, OwnerAttribute)), None)


def was_of_namespace(settings: Settings, resource: Resource, former: OwnerAttribute | None) -> bool:
    """Tell whether the former owner was an object of this instance in the same namespace."""
    return (
        former is not None
        and former.namespace == resource.namespace
        and settings.is_responsible_for(former.cluster, former.instance)
    )


def taken_from(settings: Settings, owner: Resource, entry: Entry) -> str | None:
    """Return the other namespace that an account came from without a hand-over or an invitation.

    The answer is the same before and after `owner` adopts the account. It makes no call.
    """
    owner_attr = parse_owner(entry.attributes)
    if not isinstance(entry, User) or (
        isinstance(owner_attr, Invitation) and owner_attr.key == owner.key
    ):
        return None
    former, state = former_owner(owner, entry), recycle_state(entry)
    if former is not None and not (state and state.successor == owner.key):
        is_here = former.cluster == settings.cluster or former.cluster in settings.dead_clusters
        if not is_here or former.namespace != owner.namespace:
            return former.namespace
    if namespace := _find(entry, _TAKEN_FROM_PREFIX):
        is_own = settings.is_responsible_for(_find(entry, _CLUSTER_PREFIX), settings.instance)
        return None if is_own else namespace
    return owner.status.get(TAKEN_FROM) if owner.status.get("uuid") == entry.uuid else None


def _find(entry: Entry, prefix: str) -> str:
    values = entry.attributes.get(FORMER_OWNER_ATTRIBUTE, ())
    return next((each.removeprefix(prefix) for each in values if each.startswith(prefix)), "")
