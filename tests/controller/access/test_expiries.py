"""Tests the count behind the gauge of accounts that expire within seven days."""

import pytest

from controller.access.expiries import count_expiring_accounts
from controller.api import DRY_RUN_ANNOTATION
from tests.support.bed import Bed

DAY = 86400


def count(bed):
    return count_expiring_accounts(bed.operator.reconcilers.cache_view())


def test_account_is_counted_from_seven_days_before_its_expiry_until_it_expires():
    bed = Bed()
    bed.user("ann", expiresAt="2030-01-09")
    bed.user("ben")
    bed.settle()
    counts = []
    for seconds in (DAY - 600, 600, 7 * DAY - 600, 600):
        bed.clock.advance(seconds)
        counts.append(count(bed))
    assert counts == [0, 1, 1, 0]


@pytest.mark.parametrize(
    "patch",
    [
        {"spec": {"expiresAt": "2030-06-30"}},
        {"spec": {"expiresAt": None}},
        {"spec": {"disabled": True}},
        {"metadata": {"annotations": {DRY_RUN_ANNOTATION: "true"}}},
    ],
    ids=["extended", "without end", "disabled", "dry-run"],
)
def test_account_is_no_longer_counted_once_its_expiry_costs_no_password(patch):
    bed = Bed()
    for name in ("ann", "ben"):
        bed.user(name, expiresAt="2030-01-03T17:00:00+02:00")
    bed.settle()
    assert count(bed) == 2
    bed.merge("LldapUser", "ann", patch)
    bed.settle()
    assert count(bed) == 1
