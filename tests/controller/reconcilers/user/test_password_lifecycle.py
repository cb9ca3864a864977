"""Tests that changing an LldapUser's passwordPolicy to Manage sets the password."""

import pytest

from tests.support.lifecycle import becomes

REFERENCE = {"name": "pw", "key": "password"}


@pytest.fixture
def bed(installed_bed):
    return installed_bed


def with_password(bed, policy):
    bed.user("alice", passwordPolicy=policy, passwordSecretRef=REFERENCE)


def test_changing_policy_from_ignore_to_manage_sets_the_password(bed):
    bed.secret("pw", b"first-password")
    with_password(bed, "Ignore")
    becomes(bed, "LldapUser", "alice")
    with_password(bed, "Manage")
    becomes(bed, "LldapUser", "alice")
    assert bed.login("alice", "first-password") == 200
