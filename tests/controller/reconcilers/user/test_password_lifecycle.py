"""The password policies, and the Secret that comes, changes and goes."""

import pytest

from tests.support.lifecycle import becomes

REFERENCE = {"name": "pw", "key": "password"}


@pytest.fixture
def bed(installed_bed):
    return installed_bed


def with_password(bed, policy):
    bed.user("alice", passwordPolicy=policy, passwordSecretRef=REFERENCE)


def test_a_policy_that_changes_to_manage_sets_the_password(bed):
    bed.secret("pw", b"first-password")
    with_password(bed, "Ignore")
    becomes(bed, "LldapUser", "alice")
    with_password(bed, "Manage")
    becomes(bed, "LldapUser", "alice")
    assert bed.login("alice", "first-password") == 200
