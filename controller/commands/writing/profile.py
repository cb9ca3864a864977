"""Finds in a user's spec the profile: what lldap lets people edit, apart from their address."""

from collections.abc import Collection, Mapping
from typing import Any, Final

from controller.api import PasswordPolicy
from controller.api.user import PROFILE_FIELDS
from lldap import Schema
from lldap.names import attribute_key

PROFILE_POLICY: Final = "profilePolicy"


def editable_attributes(schema: Schema) -> frozenset[str]:
    """Return the names of the attributes that people may edit, the picture among them."""
    return frozenset(name for name, each in schema.user.items() if each.is_editable)


def without_profile(spec: Mapping[str, Any], editable: Collection[str]) -> dict[str, Any]:
    """Return the spec without the names and the `editable` attributes. It need not be valid."""
    rest = {key: value for key, value in spec.items() if key not in PROFILE_FIELDS}
    if (entries := spec.get("attributes")) and isinstance(entries, list):
        rest["attributes"] = [
            each
            for each in entries
            if not (isinstance(each, dict) and attribute_key(str(each.get("name"))) in editable)
        ]
        if not rest["attributes"]:
            del rest["attributes"]
    return rest


def is_convertible(spec: Mapping[str, Any]) -> bool:
    """Tell whether `--access-only` converts a written spec: a person's, with no policy chosen."""
    return not spec.get(PROFILE_POLICY) and spec.get("passwordPolicy") != PasswordPolicy.GENERATE
