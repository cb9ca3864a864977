"""A new field of a spec must be put into each list of fields, or be left out here with a reason."""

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
    # Left out: what changes only the object's own entry, or has an index of its own.
    "wakes the objects that depend on it": (handlers._ACCESS_FIELDS, IN_LLDAP | POLICIES),
    # Left out: what ends no access by itself or in time.
    "is named when a pause holds it up": (
        config._HELD_BY_PAUSE,
        IN_LLDAP | POLICIES | {"allowedNamespaces", "includeGroups"},
    ),
    # Left out: what the plan shows as a change in lldap.
    "is shown by plan as a setting": (
        objectdiff._ACCESS + objectdiff._POLICIES,
        IN_LLDAP | {"disabled"},
    ),
    # Left out: whatever may give control of a privileged account, and fields of other kinds.
    "is harmless for a privileged account": (
        privileges._HARMLESS_FIELDS,
        (IN_LLDAP - PROFILE) | POLICIES | {"disabled", "exactMembers", "allowedNamespaces"},
    ),
}


@pytest.mark.parametrize("question", LISTS)
def test_it_is_decided_for_every_field_whether_it(question):
    listed, left_out = LISTS[question]
    assert sorted([*listed, *left_out]) == sorted(FIELDS)
