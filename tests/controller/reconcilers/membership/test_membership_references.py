"""Tests that the two rules for the references of an LldapMembership agree.

`controller.access` decides whether the user is added to the group. `resolve_references` decides
whether the status reports a missing reference with the condition Pending.
"""

import pytest

from controller.api import PAUSED_ANNOTATION
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.groups import VERIFIED, WAITS, edges


def make_users(bed):
    """Create one account for each kind of owner."""
    bed.user("local")
    bed.user("foreign", "team-b")
    Directory(bed).make_user("unmanaged")


def make_groups(bed):
    """Create one group for each kind of owner."""
    bed.group("local")
    bed.group("local-paused")
    bed.group("closed", "team-b")
    bed.group("shared", "team-b", allowedNamespaces=["team-a"])
    bed.group("shared-paused", "team-b", allowedNamespaces=["team-a"])
    bed.group("shared-with-all", "team-b", allowedNamespaces=["*"])
    bed.group("shared-with-others", "team-b", allowedNamespaces=["team-c"])
    Directory(bed).make_group("unmanaged")
    bed.settle()
    bed.annotate("LldapGroup", "local-paused", PAUSED_ANNOTATION)
    bed.annotate("LldapGroup", "shared-paused", PAUSED_ANNOTATION, namespace="team-b")


@pytest.mark.parametrize("allows_unmanaged", [False, True])
def test_user_is_added_exactly_if_status_reports_no_missing_reference(allows_unmanaged):
    usable_users = {"local": True, "foreign": False, "unmanaged": allows_unmanaged, "absent": False}
    usable_groups = {
        "local": True,
        "local-paused": True,
        "closed": False,
        "shared": True,
        "shared-paused": False,
        "shared-with-all": True,
        "shared-with-others": False,
        "unmanaged": allows_unmanaged,
        "absent": False,
    }
    pairs = [(user, group) for user in usable_users for group in usable_groups]
    bed = Bed(allow_unmanaged_references=allows_unmanaged)
    make_users(bed)
    make_groups(bed)
    for user, group in pairs:
        bed.membership(user, group)
    bed.run(2)

    allowed = {
        (user, group) for user, group in pairs if usable_users[user] and usable_groups[group]
    }
    assert edges(bed) == allowed
    for user, group in pairs:
        name = f"{user}-{group}"
        is_pending = bed.condition("LldapMembership", name, "Pending") is not None
        expected = (VERIFIED, False) if (user, group) in allowed else (WAITS, True)
        assert (bed.ready("LldapMembership", name), is_pending) == expected, name
