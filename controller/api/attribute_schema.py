"""Defines the kind LldapAttributeSchema, which declares a custom attribute of users or groups."""

from collections.abc import Mapping
from typing import Any, Final

from controller.api.fields import Boolean, Column, Field, Kind, Object, Rule, String, columns
from controller.api.names import (
    DELETION_ATTRIBUTES,
    GRANTS_ATTRIBUTE,
    GROUP,
    OWNER_ATTRIBUTE,
    PASSWORD_ATTRIBUTE,
    AttributeType,
    Target,
)
from controller.api.shared import (
    GROUP_BUILT_IN,
    NAME,
    USER_BUILT_IN,
    cel_list,
    deletion_policy,
    status,
)

_RESERVED: Final = "the operator itself uses " + ", ".join(
    (OWNER_ATTRIBUTE, GRANTS_ATTRIBUTE, PASSWORD_ATTRIBUTE, *DELETION_ATTRIBUTES)
)

_INSTEAD: Final = (
    "lldap cannot change an attribute. Either create one of another name, or keep the name: delete "
    "this object, apply the changed one, and do what its Ready message says"
)


def _flag(name: str, description: str) -> Field:
    return Field(
        name=name,
        type=Boolean(),
        default=False,
        immutable=_INSTEAD,
        description=f"{description} It cannot be changed.",
    )


def _not_built_in(spec: Mapping[str, Any]) -> bool:
    taken = USER_BUILT_IN if spec["target"] == Target.USER else GROUP_BUILT_IN
    return spec["attributeName"].lower() not in taken


_SPEC: Final = Object(
    fields=(
        Field(
            name="attributeName",
            type=NAME,
            required=True,
            immutable="lldap cannot rename an attribute, create one of another name instead",
            description=(
                "Name of the attribute: letters, digits and dashes. lldap keeps it in lower case. "
                "Only its letter case can be changed."
            ),
        ),
        Field(
            name="attributeType",
            type=String(enum=tuple(AttributeType)),
            required=True,
            immutable=_INSTEAD,
            description="The type of the attribute's values. It cannot be changed.",
        ),
        Field(
            name="target",
            type=String(enum=tuple(Target)),
            required=True,
            immutable=_INSTEAD,
            description="Whether the attribute is for users or for groups. It cannot be changed.",
        ),
        _flag("isList", "Whether the attribute holds a list of values instead of a single value."),
        _flag(
            "isVisible",
            "Whether people see the attribute on their own page in lldap's web UI. From lldap "
            "0.6.4 on, the same goes for their own LDAP searches.",
        ),
        _flag(
            "isEditable",
            "Whether people can change their own value in lldap's web UI. That also needs "
            "isVisible.",
        ),
        deletion_policy(
            "Whether the attribute is deleted in lldap (Delete) or stays (Retain) when this "
            "object is deleted. If not set, it stays. Delete waits as long as a user or group "
            "has a value for it."
        ),
    ),
    rules=(
        Rule(
            field="attributeName",
            expression=(
                f"!(self.attributeName.lowerAscii() in (self.target == '{Target.USER}' ? "
                f"{cel_list(USER_BUILT_IN)} : {cel_list(GROUP_BUILT_IN)}))"
            ),
            holds=_not_built_in,
            message="lldap has a built-in attribute of this name: choose another",
        ),
        Rule(
            field="attributeName",
            expression=f"self.attributeName.lowerAscii() != '{OWNER_ATTRIBUTE}'",
            holds=lambda spec: spec["attributeName"].lower() != OWNER_ATTRIBUTE,
            message="the operator records owners in the attribute of this name: choose another",
            summary=_RESERVED,
        ),
        Rule(
            field="attributeName",
            expression=f"self.attributeName.lowerAscii() != '{GRANTS_ATTRIBUTE}'",
            holds=lambda spec: spec["attributeName"].lower() != GRANTS_ATTRIBUTE,
            message="the operator records its grants in the attribute of this name: choose another",
            summary=_RESERVED,
        ),
        Rule(
            field="attributeName",
            expression=f"self.attributeName.lowerAscii() != '{PASSWORD_ATTRIBUTE}'",
            holds=lambda spec: spec["attributeName"].lower() != PASSWORD_ATTRIBUTE,
            message="the operator keeps its password record under this name: choose another",
            summary=_RESERVED,
        ),
        Rule(
            field="attributeName",
            expression=f"!(self.attributeName.lowerAscii() in {cel_list(DELETION_ATTRIBUTES)})",
            holds=lambda spec: spec["attributeName"].lower() not in DELETION_ATTRIBUTES,
            message="the operator records deletions under this name: choose another",
            summary=_RESERVED,
        ),
    ),
)

LLDAP_ATTRIBUTE_SCHEMA: Final = Kind(
    kind="LldapAttributeSchema",
    plural="lldapattributeschemas",
    short="llas",
    finalizer=f"{GROUP}/attribute-schema-cleanup",
    description="A custom attribute that users or groups of lldap can have.",
    spec=_SPEC,
    status=status(sealed=False),
    columns=columns(
        Column(name="Name", path=".spec.attributeName"),
        Column(name="Type", path=".spec.attributeType"),
        Column(name="Target", path=".spec.target"),
    ),
)
