"""Defines the kind LldapMembership, which is one user in one group."""

from typing import Final

from controller.api.fields import Boolean, Column, Field, Kind, Object, String, columns
from controller.api.names import GROUP
from controller.api.shared import (
    EXPIRES,
    EXPIRY_IS_A_TIME,
    GROUP_ID,
    LLDAP_NAME,
    deletion_policy,
    expires_at,
    status,
)

_INSTEAD: Final = "create a new LldapMembership instead, then delete this one"

_MEMBERSHIP_SPEC: Final = Object(
    fields=(
        Field(
            name="userName",
            type=LLDAP_NAME,
            required=True,
            immutable=_INSTEAD,
            description=(
                "The username in lldap: spec.username (not metadata.name) of an LldapUser in "
                "this namespace. Only its letter case can be changed."
            ),
        ),
        Field(
            name="groupName",
            type=LLDAP_NAME,
            required=True,
            immutable=_INSTEAD,
            description=(
                "The group's name in lldap: spec.displayName (not metadata.name) of an "
                "LldapGroup that is in this namespace or lists it in allowedNamespaces. Only the "
                "case of the letters A to Z can be changed."
            ),
        ),
        expires_at("When the user leaves the group."),
        deletion_policy(
            "Whether the user leaves the group (Delete) or stays in it (Retain) when this object "
            "is deleted. If not set, the user leaves."
        ),
    ),
    rules=(EXPIRY_IS_A_TIME,),
)

_MEMBERSHIP_STATUS: Final = status(
    Field(name="userId", type=String(), description="The username as lldap stores it."),
    Field(name="userUuid", type=String(), description="The uuid that lldap gave the user."),
    GROUP_ID,
    Field(name="groupUuid", type=String(), description="The uuid that lldap gave the group."),
    Field(
        name="addedByOperator",
        type=Boolean(),
        description=(
            "True if the operator added the user to the group, false if the user was a member "
            "before. A generated membership does not have this field."
        ),
    ),
)

LLDAP_MEMBERSHIP: Final = Kind(
    kind="LldapMembership",
    plural="lldapmemberships",
    short="llm",
    finalizer=f"{GROUP}/membership-cleanup",
    description="One user in one group of lldap.",
    spec=_MEMBERSHIP_SPEC,
    status=_MEMBERSHIP_STATUS,
    columns=columns(
        Column(name="User", path=".spec.userName"),
        Column(name="Group", path=".spec.groupName"),
        EXPIRES,
    ),
    selectable=(".spec.userName", ".spec.groupName"),
)
