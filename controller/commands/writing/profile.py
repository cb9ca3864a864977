"""Separates the profile from the rest of an LldapUser's spec.

The profile consists of the names and attributes that people can edit themselves in lldap's web UI.
The e-mail address does not count as part of the profile.
"""

from collections.abc import Collection, Mapping
from typing import Any, Final

from controller.api import PasswordPolicy
from controller.api.user import PROFILE_FIELDS
from lldap import Schema
from lldap.names import attribute_key

PROFILE_POLICY: Final = "profilePolicy"


def editable_attributes(schema: Schema) -> frozenset[str]:
    """Return the names of the attributes that people may edit themselves, such as the avatar."""
    return frozenset(name for name, each in schema.user.items() if each.is_editable)


def without_profile(spec: Mapping[str, Any], editable: Collection[str]) -> dict[str, Any]:
    """Return a copy of the spec without display, first and last name and `editable` attributes.

    The spec may be invalid, because it can come from a file that was edited by hand.
    """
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
    """Return whether `--access-only` removes the profile fields from this existing LldapUser spec.

    It does so unless the spec sets profilePolicy or belongs to an application (passwordPolicy:
    Generate).
    """
    return not spec.get(PROFILE_POLICY) and spec.get("passwordPolicy") != PasswordPolicy.GENERATE
