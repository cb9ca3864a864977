"""The attribute kubernetes-former-owner, by which lldap says where an entry came from.

A retained entry has its last owner attribute there, so that the namespace can take it back, and a
retained account also `email <address>`. An account that another namespace adopted uninvited has
`taken-from <namespace>`, because its former holder may still have a refresh token. Older releases
ignore the values that they do not know.
"""

from typing import Final

from controller.api.names import FORMER_OWNER_ATTRIBUTE
from controller.configuration.rules import Rules
from controller.harness import Resource
from controller.ownership.binned import binned
from controller.ownership.entries import Entry
from controller.ownership.mark import Invitation, Mark, mark_of, parse
from lldap import AttributeSchema, AttributeType, User

FORMER_OWNER_SHAPE: Final = AttributeSchema(
    FORMER_OWNER_ATTRIBUTE, AttributeType.STRING, is_list=True
)
TAKEN_FROM: Final = "takenFrom"  # The status has a copy, because people can remove the attribute.
_TAKEN_FROM_PREFIX: Final = "taken-from "
_EMAIL_PREFIX: Final = "email "


def former_owner_values(
    mark: Mark | None, taken_from: str | None, email: str = ""
) -> tuple[str, ...]:
    """Return the values of the attribute."""
    values = (mark, email and _EMAIL_PREFIX + email, taken_from and _TAKEN_FROM_PREFIX + taken_from)
    return tuple(str(each) for each in values if each)


def former_emails(entry: Entry) -> set[str]:
    """Return the address in the last spec of a retained account, if it was noted."""
    values = entry.attributes.get(FORMER_OWNER_ATTRIBUTE, ())
    return {each.removeprefix(_EMAIL_PREFIX) for each in values if each.startswith(_EMAIL_PREFIX)}


def is_retained(entry: Entry) -> bool:
    """Tell whether a deleted object has left the entry, and nothing has claimed it since."""
    noted = map(parse, entry.attributes.get(FORMER_OWNER_ATTRIBUTE, ()))
    return mark_of(entry.attributes) is None and any(isinstance(each, Mark) for each in noted)


def former_owner(resource: Resource, entry: Entry) -> Mark | None:
    """Return the owner that the entry had before `resource`, if lldap still names it."""
    mark = mark_of(entry.attributes)
    if isinstance(mark, Mark) and (mark.uid != resource.uid or binned(entry)):
        return mark
    return noted_owner(entry)


def noted_owner(entry: Entry) -> Mark | None:
    """Return the owner that left the entry in lldap when it was deleted."""
    noted = map(parse, entry.attributes.get(FORMER_OWNER_ATTRIBUTE, ()))
    return next((each for each in noted if isinstance(each, Mark)), None)


def was_of_namespace(rules: Rules, resource: Resource, former: Mark | None) -> bool:
    """Tell whether the former owner was an object of this instance in the same namespace."""
    return (
        former is not None
        and former.namespace == resource.namespace
        and rules.answers_for(former.cluster, former.instance)
    )


def taken_from(rules: Rules, owner: Resource, entry: Entry) -> str | None:
    """Return the other namespace that an account came from without a hand-over or an invitation.

    The answer is the same before and after `owner` adopts the account. It makes no call.
    """
    mark = mark_of(entry.attributes)
    if not isinstance(entry, User) or (isinstance(mark, Invitation) and mark.key == owner.key):
        return None
    former, state = former_owner(owner, entry), binned(entry)
    if former is not None and not (state and state.successor == owner.key):
        is_here = former.cluster == rules.cluster or former.cluster in rules.dead_clusters
        if not is_here or former.namespace != owner.namespace:
            return former.namespace
    for value in entry.attributes.get(FORMER_OWNER_ATTRIBUTE, ()):
        if value.startswith(_TAKEN_FROM_PREFIX):
            return value.removeprefix(_TAKEN_FROM_PREFIX)
    return owner.status.get(TAKEN_FROM) if owner.status.get("uuid") == entry.uuid else None
