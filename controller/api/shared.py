"""Defines the fields and rules that several kinds share, and lists lldap's built-in attributes."""

import datetime
import re
from collections.abc import Iterable, Mapping
from typing import Any, Final

from controller.api.fields import Array, Column, Field, Integer, Object, Rule, String
from controller.api.names import (
    CONDITION_TYPES,
    DELETION_ATTRIBUTES,
    GRANTS_ATTRIBUTE,
    OPERATOR_ATTRIBUTES,
    OWNER_ATTRIBUTE,
    PASSWORD_ATTRIBUTE,
    READY,
    DeletionPolicy,
    Origin,
    UndoneType,
)

# The schema of a status condition. Its lengths and patterns match Kubernetes' metav1.Condition.
CONDITION: Final = Object(
    fields=(
        Field(
            name="type",
            type=String(
                max_length=316,
                pattern=(
                    r"^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?"
                    r"(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$"
                ),
            ),
            required=True,
            description=(
                f"The type of the condition. The operator sets {', '.join(CONDITION_TYPES)}. "
                "Other controllers may add their own."
            ),
        ),
        Field(
            name="status",
            type=String(enum=("True", "False", "Unknown")),
            required=True,
            description="Whether the condition is met.",
        ),
        Field(
            name="reason",
            type=String(
                min_length=1, max_length=1024, pattern="^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$"
            ),
            required=True,
            description="The cause of the status, as one word for scripts.",
        ),
        Field(
            name="message",
            type=String(max_length=32768),
            required=True,
            description="The cause of the status, explained for people, with what to do next.",
        ),
        Field(
            name="lastTransitionTime",
            type=String(format="date-time"),
            required=True,
            description="When status last changed.",
        ),
        Field(
            name="observedGeneration",
            type=Integer(format="int64", minimum=0),
            description="The metadata.generation that the condition describes.",
        ),
    )
)

# The type of a username or group name. lldap's database columns hold at most 255 characters.
LLDAP_NAME: Final = String(min_length=1, max_length=255)

_INSTANCE: Final = Field(
    name="instance",
    type=String(),
    description="The instance whose operator serves the object.",
)
_SERVER: Final = Field(
    name="server",
    type=String(),
    description="Identifies the lldap server, by the uuid of its group lldap_admin.",
)
GROUP_ID: Final = Field(
    name="groupId",
    type=Integer(format="int32"),
    description="The group's id in lldap.",
)
UUID: Final = Field(name="uuid", type=String(), description="The uuid in lldap.")
ORIGIN: Final = Field(
    name="origin",
    type=String(enum=tuple(Origin)),
    description=(
        "Created if the operator created the account or group, Adopted if it existed before. "
        "Without spec.deletionPolicy, deleting this object deletes the account or group only if "
        "the origin is Created."
    ),
)
MANAGED: Final = Field(
    name="managed",
    type=Array(items=String()),
    description=(
        "Fields and attributes that the operator manages. It clears those that you remove "
        "from the spec, and leaves all others alone."
    ),
)
MAX_UNDONE: Final = 5
_UNDONE_CHANGE: Final = Object(
    fields=(
        Field(
            name="type",
            type=String(),
            required=True,
            description=f"The type of change that was made in lldap: {', '.join(UndoneType)}.",
        ),
        Field(
            name="name",
            type=String(),
            description="The name of the field, attribute, group or member that was changed.",
        ),
        Field(
            name="lastTime",
            type=String(format="date-time"),
            required=True,
            description="When the operator last undid this change.",
        ),
        Field(
            name="count",
            type=Integer(format="int64"),
            required=True,
            description="How many times the operator has undone this change.",
        ),
        Field(
            name="observedGeneration",
            type=Integer(format="int64"),
            description="The metadata.generation when the operator last undid this change.",
        ),
    )
)
UNDONE_CHANGES: Final = Field(
    name="undoneChanges",
    type=Array(items=_UNDONE_CHANGE, max_items=MAX_UNDONE),
    description="The last changes in lldap that the operator undid, newest first.",
)
_RECONCILE_AT: Final = Field(
    name="reconcileAt",
    type=String(),
    description="The last value of the reconcile-at annotation that the operator has handled.",
)
_SEAL: Final = Field(
    name="seal",
    type=String(),
    description=(
        "The operator's signature of the uuids in this status. It does not trust them without a "
        "valid signature."
    ),
)
_OBSERVED_GENERATION: Final = Field(
    name="observedGeneration",
    type=Integer(format="int64", minimum=0),
    description="The metadata.generation that the operator has processed.",
)
_CONDITIONS: Final = Field(
    name="conditions",
    type=Array(items=CONDITION, key="type"),
    description=(
        f"The object's conditions. Wait for {READY}: its reason and message say what is going on."
    ),
)


def status(*own: Field, sealed: bool = True) -> Object:
    """Return the type of a kind's status, which has `own` plus the fields common to all kinds.

    `sealed` adds status.seal, the operator's signature of the lldap uuids in the status.
    """
    seal = (_SEAL,) if sealed else ()
    last = (_RECONCILE_AT, *seal, _OBSERVED_GENERATION, _CONDITIONS)
    return Object(fields=(_INSTANCE, _SERVER, *own, *last))


# The CRDs' default for `status`. An object shows it until the operator first writes the status.
UNTOUCHED: Final = {
    "conditions": [
        {
            "type": READY,
            "status": "Unknown",
            "reason": "Pending",
            "message": (
                "No operator serves this object yet: check that an operator runs for its "
                "instance and namespace"
            ),
            "lastTransitionTime": "1970-01-01T00:00:00Z",
        }
    ]
}


def deletion_policy(description: str) -> Field:
    """Return the definition of spec.deletionPolicy.

    The field has no default in the CRD, because the behaviour without it depends on the kind, and
    on whether the operator created or adopted the account or group.
    """
    return Field(
        name="deletionPolicy", type=String(enum=tuple(DeletionPolicy)), description=description
    )


# These regular expressions match only dates that exist. CEL's timestamp() is not used, because on
# a date such as 30 February it fails with its own error instead of the validation rule's message.
_DAY: Final = "(0[1-9]|1[0-2])-(0[1-9]|1[0-9]|2[0-8])|(0[13-9]|1[0-2])-(29|30)|(0[13578]|1[02])-31"
_LEAP_YEAR: Final = "[1-9][0-9](0[48]|[2468][048]|[13579][26])|([2468][048]|[13579][26])00"
_HOUR: Final = "([01][0-9]|2[0-3]):[0-5][0-9]"
_EXPIRY: Final = (
    f"^([1-9][0-9]{{3}}-({_DAY})|({_LEAP_YEAR})-02-29)"
    f"([Tt ]{_HOUR}:[0-5][0-9]([.][0-9]+)?([Zz]|[+-]{_HOUR}))?$"
)
_EARLIEST: Final = datetime.datetime(1000, 1, 1, tzinfo=datetime.UTC)
_LATEST: Final = datetime.datetime(9999, 12, 31, 23, 59, 59, tzinfo=datetime.UTC)


def parse_expiry(text: object) -> datetime.datetime | None:
    """Parse an RFC 3339 time or a date, as in spec.expiresAt. Return None for any other value.

    A date without a time means 00:00 UTC of that day.

    The result is limited to the years 1000 to 9999 in UTC, so that it can be converted to UTC,
    stored in lldap and parsed again. A zone can put a valid value up to a day outside those years.
    """
    if not isinstance(text, str) or not re.fullmatch(_EXPIRY, text):
        return None
    when = datetime.datetime.fromisoformat(text.upper())
    when = when if when.tzinfo else when.replace(tzinfo=datetime.UTC)
    return min(max(when, _EARLIEST), _LATEST)


def expires_at(effect: str) -> Field:
    """Return the definition of spec.expiresAt, with a description that starts with `effect`.

    A spec with this field must also list the rule EXPIRY_IS_A_TIME, which validates the format.
    """
    return Field(
        name="expiresAt",
        type=String(max_length=64),
        nullable=True,
        description=(
            f"{effect} An RFC 3339 time, or a date, which means 00:00 UTC of that day. The object "
            "stays, and a later time gives the access back."
        ),
    )


EXPIRY_IS_A_TIME: Final = Rule(
    field="expiresAt",
    expression=f"!has(self.expiresAt) || self.expiresAt.matches('{_EXPIRY}')",
    holds=lambda spec: "expiresAt" not in spec or parse_expiry(spec["expiresAt"]) is not None,
    message=(
        "expiresAt must be a date such as 2030-06-30, or a time with its zone such as "
        "2030-06-30T17:00:00Z"
    ),
)
EXPIRES: Final = Column(name="Expires", path=".spec.expiresAt", priority=1)

# The names of the built-in attributes of lldap, in lower case as lldap stores them.
USER_READ_ONLY: Final = (
    "creation_date",
    "modified_date",
    "password_modified_date",
    "user_id",
    "uuid",
)
USER_FIELDS: Final = ("display_name", "first_name", "last_name", "mail")
USER_BUILT_IN: Final = frozenset({"avatar", *USER_READ_ONLY, *USER_FIELDS})

GROUP_READ_ONLY: Final = ("creation_date", "group_id", "modified_date", "uuid")
GROUP_FIELDS: Final = ("display_name",)
GROUP_BUILT_IN: Final = frozenset({*GROUP_READ_ONLY, *GROUP_FIELDS})

# The type of a custom attribute's name. Like lldap, the pattern allows no underscore, so it also
# excludes all built-in attributes except avatar, mail and uuid.
NAME: Final = String(min_length=1, max_length=64, pattern="^[a-zA-Z0-9-]+$")

MAX_ATTRIBUTES: Final = 64


def cel_list(names: Iterable[str]) -> str:
    """Return the names as a list in CEL."""
    return "[" + ", ".join(f"'{name}'" for name in sorted(names)) + "]"


def _not_in(names: tuple[str, ...], message: str, summary: str = "") -> Rule:
    return Rule(
        field="name",
        expression=f"!(self.name.lowerAscii() in {cel_list(names)})",
        holds=lambda entry: entry["name"].lower() not in names,
        message=message,
        summary=summary,
    )


def _set_by_operator(names: tuple[str, ...], subject: str) -> Rule:
    summary = f"the operator sets {', '.join(OPERATOR_ATTRIBUTES)}: remove the entry"
    return _not_in(names, f"the operator sets {subject}: remove the entry", summary)


def _names_differ(spec: Mapping[str, Any]) -> bool:
    names = [entry["name"].lower() for entry in spec.get("attributes", ())]
    return len(set(names)) == len(names)


NAMES_DIFFER: Final = Rule(
    field="attributes",
    expression=(
        "!has(self.attributes) || self.attributes.all(a, "
        "self.attributes.exists_one(b, b.name.lowerAscii() == a.name.lowerAscii()))"
    ),
    holds=_names_differ,
    message=("lldap ignores the letter case of attribute names: keep one entry for each attribute"),
)


def attributes(
    *, fields: tuple[str, ...], instead: str, read_only: tuple[str, ...], description: str
) -> Field:
    """Return the definition of spec.attributes, with rules that refuse reserved attribute names.

    `fields` lists the lldap attributes that have a dedicated spec field, and `instead` names those
    spec fields for the error message. `read_only` lists the attributes that lldap sets itself.
    """
    rules = (
        _not_in(fields, f"set {instead} instead of an attribute named {' or '.join(fields)}"),
        _not_in(read_only, f"lldap itself sets {', '.join(read_only)}: remove the entry"),
        _set_by_operator((OWNER_ATTRIBUTE,), OWNER_ATTRIBUTE),
        _set_by_operator((GRANTS_ATTRIBUTE,), GRANTS_ATTRIBUTE),
        _set_by_operator((PASSWORD_ATTRIBUTE,), PASSWORD_ATTRIBUTE),
        _set_by_operator(DELETION_ATTRIBUTES, "this attribute"),
    )
    entry = Object(fields=(_ENTRY_NAME, _ENTRY_VALUE), rules=rules)
    return Field(
        name="attributes",
        type=Array(items=entry, key="name", max_items=MAX_ATTRIBUTES),
        nullable=True,
        description=description,
    )


_ENTRY_NAME = Field(
    name="name",
    type=NAME,
    required=True,
    description="Name of the attribute. Letter case does not matter: lldap keeps it in lower case.",
)
_ENTRY_VALUE = Field(
    name="value",
    type=Array(items=String()),
    required=True,
    description=(
        "The values as strings: exactly one, unless the attribute is a list. Write an Integer in "
        "decimal, a DateTime as RFC 3339, and a JpegPhoto as base64 of a JPEG."
    ),
)
