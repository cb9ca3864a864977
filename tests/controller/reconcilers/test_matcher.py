"""Tests how an LldapMembership finds its user and group, and how its status records them."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from controller.access.edge import Edge
from controller.reconcilers.matcher import (
    GroupCandidate,
    GroupNotFound,
    MembershipReference,
    MembershipValidationError,
    UserCandidate,
    UserNotFound,
    validate_membership_references,
)

REFERENCE = MembershipReference("team-a", "default", "Alice", "Straße")
ALICE = UserCandidate("team-a", "default", "alice")
STREET = GroupCandidate("team-a", "default", "STRAßE")


def test_membership_matches_user_and_group_names_case_insensitively():
    assert validate_membership_references(REFERENCE, [ALICE], [STREET]) == (ALICE, STREET)


def test_case_of_non_ascii_letters_matters_in_usernames_but_not_in_group_names():
    reference = MembershipReference("team-a", "default", "Änne", "ÄRZTE")
    user, group = (
        UserCandidate("team-a", "default", "änne"),
        GroupCandidate("team-a", "default", "ärzte"),
    )
    with pytest.raises(UserNotFound):
        validate_membership_references(reference, [user], [group])
    same = UserCandidate("team-a", "default", "ÄNNE")
    assert validate_membership_references(reference, [same], [group]) == (same, group)


@pytest.mark.parametrize("place", [("team-b", "default"), ("team-a", "other")])
def test_membership_does_not_match_user_or_group_of_other_namespace_or_instance(place):
    with pytest.raises(UserNotFound):
        validate_membership_references(REFERENCE, [UserCandidate(*place, "alice")], [STREET])
    with pytest.raises(GroupNotFound):
        validate_membership_references(REFERENCE, [ALICE], [GroupCandidate(*place, "Straße")])


def test_validation_reports_missing_user_before_missing_group():
    with pytest.raises(UserNotFound):
        validate_membership_references(REFERENCE, [], [])
    with pytest.raises(GroupNotFound):
        validate_membership_references(REFERENCE, [ALICE], [])
    assert issubclass(UserNotFound, MembershipValidationError)
    assert issubclass(GroupNotFound, MembershipValidationError)


@given(
    name=st.text(alphabet="aA ", min_size=1, max_size=3),
    others=st.lists(st.text(alphabet="aA ", min_size=1, max_size=3)),
)
def test_group_names_that_differ_in_spaces_do_not_match(name, others):
    reference = MembershipReference("team-a", "default", "alice", name)
    groups = [GroupCandidate("team-a", "default", other) for other in others]
    wanted = [group for group in groups if group.display_name.lower() == name.lower()]
    if wanted:
        assert validate_membership_references(reference, [ALICE], groups)[1] == wanted[0]
    else:
        with pytest.raises(GroupNotFound):
            validate_membership_references(reference, [ALICE], groups)


# --- The user and group in an LldapMembership's status ---------------------------------------

EDGE = Edge("alice", "u-1", 7, "g-7")


@pytest.mark.parametrize("missing", ["userId", "userUuid", "groupId", "groupUuid"])
def test_recorded_edge_is_none_when_status_lacks_a_field(missing):
    status = {}
    EDGE.record(status)
    del status[missing]
    assert Edge.recorded(status) is None


@pytest.mark.parametrize("wrong", [None, "7", 7.0, [7], {"x": 1}])
def test_recorded_edge_is_none_when_status_field_has_wrong_type(wrong):
    status = {}
    EDGE.record(status)
    assert Edge.recorded({**status, "groupId": wrong}) is None
    assert Edge.recorded({**status, "userUuid": 7}) is None


def test_signed_values_differ_when_user_uuid_group_id_or_group_uuid_differs():
    """The user id needs no signature, because the user's uuid already identifies the account."""
    for other in (
        Edge("alice", "u-2", 7, "g-7"),
        Edge("alice", "u-1", 1, "g-7"),
        Edge("alice", "u-1", 7, "g-1"),
    ):
        assert other.signed_values != EDGE.signed_values
