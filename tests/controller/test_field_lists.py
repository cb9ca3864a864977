"""Tests that no spec field is forgotten in the operator's hand-written lists of fields.

A new field must be added to each list, or be excluded here with a reason.
"""

import pytest

from controller.api import KINDS
from controller.commands.plan import objectdiff, privileges
from controller.dispatch import config
from controller.watching import handlers

FIELDS = {field.name for kind in KINDS for field in kind.spec.fields}
NAMES = {"username", "userName", "groupName", "attributeName"}
PROFILE = {"displayName", "firstName", "lastName"}
SCHEMA = {"attributeType", "target", "isList", "isVisible", "isEditable"}
POLICIES = {
    "deletionPolicy",
    "passwordPolicy",
    "passwordSecretRef",
    "secretTemplate",
    "profilePolicy",
}
IN_LLDAP = NAMES | PROFILE | SCHEMA | {"email", "attributes", "groups"}

LISTS = {
    # Excluded are fields that change only the object's own lldap entry, or that have their own
    # index for finding dependent objects.
    "wakes the objects that depend on it": (handlers._ACCESS_FIELDS, IN_LLDAP | POLICIES),
    # Excluded are fields that do not revoke access, either immediately or at a set time.
    "is named when a pause holds it up": (
        config._HELD_BY_PAUSE,
        IN_LLDAP | POLICIES | {"allowedNamespaces", "includeGroups"},
    ),
    # Excluded are fields that the `plan` command already shows as a change in lldap.
    "is shown by plan as a setting": (
        objectdiff._ACCESS + objectdiff._POLICIES,
        IN_LLDAP | {"disabled"},
    ),
    # Excluded are fields that could give control of a privileged account, and fields of kinds other
    # than LldapUser.
    "is harmless for a privileged account": (
        privileges._HARMLESS_FIELDS,
        (IN_LLDAP - PROFILE) | POLICIES | {"disabled", "exactMembers", "allowedNamespaces"},
    ),
}


@pytest.mark.parametrize("question", LISTS)
def test_every_spec_field_is_listed_or_explicitly_excluded_in_each_field_list(question):
    listed, left_out = LISTS[question]
    assert sorted([*listed, *left_out]) == sorted(FIELDS)
