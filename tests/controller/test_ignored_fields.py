"""Tests that each LldapUser field always has an effect, or causes a warning when it is ignored."""

import pytest

from controller.api import LLDAP_USER
from controller.api.ignored import find_ignored_user_fields
from controller.api.names import PasswordPolicy

ALWAYS_HEEDED = {
    *("username", "email", "displayName", "firstName", "lastName", "attributes", "groups"),
    *("disabled", "expiresAt", "deletionPolicy", "passwordPolicy", "profilePolicy"),
}


@pytest.mark.parametrize("name", [field.name for field in LLDAP_USER.spec.fields])
def test_every_user_spec_field_always_applies_or_has_an_ignored_field_warning(name):
    specs = [{name: "set", "passwordPolicy": policy} for policy in PasswordPolicy]
    is_warned_of = any(f"spec.{name}" in find_ignored_user_fields(spec) for spec in specs)
    assert is_warned_of != (name in ALWAYS_HEEDED), (
        f"if spec.{name} has no effect under some passwordPolicy, warn of that in "
        "controller/api/ignored.py; otherwise add the field to ALWAYS_HEEDED"
    )
