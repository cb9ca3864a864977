"""Parses the spec of each kind into a dataclass for the reconcilers.

Parsing repeats the validation of the CRD, because an object may have been stored under an older
CRD, or may not have come from the API server at all. A null counts as a missing field, defaults
are filled in, and unknown fields are dropped. For any JSON object, the only error is `InvalidSpec`.
"""

import dataclasses
import datetime
import re
from collections.abc import Mapping
from dataclasses import dataclass
from types import MappingProxyType
from typing import Any, Self

from controller.api.attribute_schema import LLDAP_ATTRIBUTE_SCHEMA
from controller.api.fields import Array, Boolean, Integer, Kind, Map, Object, String, Type
from controller.api.group import LLDAP_GROUP
from controller.api.membership import LLDAP_MEMBERSHIP
from controller.api.names import (
    AttributeType,
    DeletionPolicy,
    PasswordPolicy,
    ProfilePolicy,
    Target,
)
from controller.api.passwordsecret import password_secret_ref
from controller.api.shared import parse_expiry
from controller.api.user import LLDAP_USER, PROFILE_FIELDS

# Maps each attribute name to its values. The names are in lower case, as lldap stores them.
Attributes = Mapping[str, tuple[str, ...]]


@dataclass(frozen=True, slots=True)
class SecretKey:
    """The name and key of the Secret that holds a password, in the LldapUser's own namespace."""

    name: str
    key: str


@dataclass(frozen=True, slots=True, kw_only=True)
class UserSpec:
    """The validated spec of an LldapUser.

    For the display name, first name and last name, None means that the spec omits the field. An
    empty string asks for no value in lldap. `profile_policy` says whether that is enforced.

    The operator reads `groups`, `disabled`, `expires_at` and `deletion_policy` from the raw object
    instead of this class, because it must be able to revoke access even if the spec is invalid.
    For an example, see `named_groups` in `controller/access/specs.py`.
    """

    username: str
    email: str
    display_name: str | None
    first_name: str | None
    last_name: str | None
    attributes: Attributes
    groups: tuple[str, ...] = ()
    password_policy: PasswordPolicy
    password_secret: SecretKey | None
    deletion_policy: DeletionPolicy | None
    secret_template: Mapping[str, Mapping[str, str]] = dataclasses.field(default_factory=dict)
    profile_policy: ProfilePolicy = ProfilePolicy.MANAGE
    disabled: bool = False
    expires_at: datetime.datetime | None = None

    @classmethod
    def parse(cls, obj: Mapping[str, Any]) -> Self:
        """Parse the spec of an LldapUser. Raise InvalidSpec if it fails validation."""
        spec = _spec(LLDAP_USER, obj)
        secret = spec.get("passwordSecretRef") or password_secret_ref(obj)
        return cls(
            username=spec["username"],
            email=spec["email"],
            **{python: spec.get(name) for name, python in PROFILE_FIELDS.items()},
            attributes=_attributes(spec),
            groups=tuple(spec.get("groups", ())),
            password_policy=PasswordPolicy(spec["passwordPolicy"]),
            password_secret=SecretKey(**secret) if secret else None,
            secret_template=spec.get("secretTemplate", {}),
            profile_policy=ProfilePolicy(spec.get("profilePolicy", ProfilePolicy.MANAGE)),
            disabled=spec.get("disabled", False),
            expires_at=parse_expiry(spec.get("expiresAt")),
            deletion_policy=_deletion_policy(spec),
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupSpec:
    """The validated spec of an LldapGroup."""

    display_name: str
    attributes: Attributes
    deletion_policy: DeletionPolicy | None

    @classmethod
    def parse(cls, obj: Mapping[str, Any]) -> Self:
        """Parse the spec of an LldapGroup. Raise InvalidSpec if it fails validation."""
        spec = _spec(LLDAP_GROUP, obj)
        return cls(
            display_name=spec["displayName"],
            attributes=_attributes(spec),
            deletion_policy=_deletion_policy(spec),
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class MembershipSpec:
    """The validated spec of an LldapMembership."""

    user_name: str
    group_name: str
    deletion_policy: DeletionPolicy | None
    expires_at: datetime.datetime | None = None

    @classmethod
    def parse(cls, obj: Mapping[str, Any]) -> Self:
        """Parse the spec of an LldapMembership. Raise InvalidSpec if it fails validation."""
        spec = _spec(LLDAP_MEMBERSHIP, obj)
        return cls(
            user_name=spec["userName"],
            group_name=spec["groupName"],
            expires_at=parse_expiry(spec.get("expiresAt")),
            deletion_policy=_deletion_policy(spec),
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class AttributeSchemaSpec:
    """The validated spec of an LldapAttributeSchema, with the name in lower case as in lldap."""

    attribute_name: str
    attribute_type: AttributeType
    target: Target
    is_list: bool
    is_visible: bool
    is_editable: bool
    deletion_policy: DeletionPolicy | None

    @classmethod
    def parse(cls, obj: Mapping[str, Any]) -> Self:
        """Parse the spec of an LldapAttributeSchema. Raise InvalidSpec if it fails validation."""
        spec = _spec(LLDAP_ATTRIBUTE_SCHEMA, obj)
        return cls(
            attribute_name=spec["attributeName"].lower(),
            attribute_type=AttributeType(spec["attributeType"]),
            target=Target(spec["target"]),
            is_list=spec["isList"],
            is_visible=spec["isVisible"],
            is_editable=spec["isEditable"],
            deletion_policy=_deletion_policy(spec),
        )


def _spec(kind: Kind, obj: Mapping[str, Any]) -> dict[str, Any]:
    return read_object(kind.spec, obj.get("spec"), "spec")


def _attributes(spec: Mapping[str, Any]) -> Attributes:
    entries = spec.get("attributes", ())
    return MappingProxyType({entry["name"].lower(): tuple(entry["value"]) for entry in entries})


def _deletion_policy(spec: Mapping[str, Any]) -> DeletionPolicy | None:
    word = spec.get("deletionPolicy")
    return DeletionPolicy(word) if word else None


class InvalidSpec(Exception):  # noqa: N818 - named after the condition reason InvalidSpec
    """Raised when a spec fails validation.

    `field` is the path of the invalid field, and `reason` says what is wrong with it. The message
    contains field names and limits, but never the field's value.
    """

    def __init__(self, field: str, reason: str) -> None:
        super().__init__(f"{field}: {reason}")
        self.field = field
        self.reason = reason


def read_object(kind: Object, value: object, path: str) -> dict[str, Any]:
    """Validate `value`, and return a copy without nulls and with defaults filled in.

    Raise InvalidSpec for the first violation. Unknown fields are dropped instead of refused,
    because they may belong to a newer version of the CRD.
    """
    errors: list[InvalidSpec] = []
    found = _object(kind, value, path, errors)
    if errors:
        raise errors[0]
    return found


def find_violations(kind: Object, value: object, path: str) -> list[InvalidSpec]:
    """Return the validation errors of `value`, whereas `read_object` raises only the first.

    One error can hide others. For example, a rule is skipped if it reads an invalid field.
    """
    errors: list[InvalidSpec] = []
    _read(kind, value, path, errors)
    return errors


def _object(kind: Object, value: object, path: str, errors: list[InvalidSpec]) -> dict[str, Any]:
    if not isinstance(value, Mapping):
        raise InvalidSpec(path, "must be an object")
    found = {}
    invalid = set()
    for field in kind.fields:
        given = value.get(field.name)
        before = len(errors)
        if given is not None:
            found[field.name] = _read(field.type, given, f"{path}.{field.name}", errors)
        elif field.default is not None:
            found[field.name] = field.default
        elif field.required:
            errors.append(InvalidSpec(f"{path}.{field.name}", "is required"))
        if len(errors) > before:
            invalid.add(field.name)
    for rule in kind.rules:
        reads_invalid = invalid and any(f"self.{name}" in rule.expression for name in invalid)
        if not reads_invalid and not rule.holds(found):
            errors.append(InvalidSpec(f"{path}.{rule.field}", rule.message))
    return found


def _read(kind: Type, value: object, path: str, errors: list[InvalidSpec]) -> object:  # noqa: PLR0911
    try:
        match kind:
            case String():
                return _string(kind, value, path)
            case Boolean():
                return _boolean(value, path)
            case Array():
                return _array(kind, value, path, errors)
            case Map():
                return _map(kind, value, path, errors)
            case Object():
                return _object(kind, value, path, errors)
            case Integer():
                return _integer(kind, value, path)
    except InvalidSpec as error:
        errors.append(error)
        return None


def _string(kind: String, value: object, path: str) -> str:
    if not isinstance(value, str):
        advice = ": put it in quotes" if isinstance(value, int | float) else ""
        raise InvalidSpec(path, f"must be text{advice}")
    if kind.enum and value not in kind.enum:
        raise InvalidSpec(path, f"must be one of {', '.join(kind.enum)}")
    if len(value) < kind.min_length:
        raise InvalidSpec(path, f"must have at least {kind.min_length} characters")
    if kind.max_length is not None and len(value) > kind.max_length:
        raise InvalidSpec(path, f"must have at most {kind.max_length} characters")
    if kind.pattern and not re.fullmatch(kind.pattern, value, re.ASCII):
        raise InvalidSpec(path, f"must match {kind.pattern}")
    return value


def _integer(kind: Integer, value: object, path: str) -> int:
    if not isinstance(value, int) or isinstance(value, bool):
        raise InvalidSpec(path, "must be a whole number, without quotes")
    bound = 1 << (31 if kind.format == "int32" else 63)
    least = -bound if kind.minimum is None else kind.minimum
    most = bound - 1 if kind.maximum is None else kind.maximum
    if not least <= value <= most:
        raise InvalidSpec(path, f"must be between {least} and {most}")
    return value


def _boolean(value: object, path: str) -> bool:
    if not isinstance(value, bool):
        raise InvalidSpec(path, "must be true or false, without quotes")
    return value


def _array(kind: Array, value: object, path: str, errors: list[InvalidSpec]) -> list[object]:
    if not isinstance(value, list):
        raise InvalidSpec(path, "must be a list")
    if kind.max_items is not None and len(value) > kind.max_items:
        raise InvalidSpec(path, f"must have at most {kind.max_items} entries")
    if kind.is_set and any(item in value[:index] for index, item in enumerate(value)):
        raise InvalidSpec(path, "must have no entry twice")
    return [_read(kind.items, item, f"{path}[{index}]", errors) for index, item in enumerate(value)]


def _map(kind: Map, value: object, path: str, errors: list[InvalidSpec]) -> dict[str, object]:
    if not isinstance(value, Mapping):
        raise InvalidSpec(path, "must be an object")
    if len(value) > kind.max_items:
        raise InvalidSpec(path, f"must have at most {kind.max_items} entries")
    given = {name: text for name, text in value.items() if text is not None}
    return {
        name: _read(kind.values, text, f"{path}.{name}", errors) for name, text in given.items()
    }
