"""Tests the limit on deletions per minute and namespace, and the queue of waiting deletions."""

import re

import pytest

from controller.harness import ReasonedError, Resource
from controller.ownership.ratelimiter import DeletionRateLimiter
from tests.support.bed import Bed
from tests.support.clock import FakeClock


@pytest.fixture
def clock():
    return FakeClock()


def going(uid, namespace="team-a"):
    return Resource({"metadata": {"uid": uid, "namespace": namespace}})


def passes(rate_limiter, uid, namespace="team-a"):
    return rate_limiter.take(going(uid, namespace))[0] == 0


def test_rate_limiter_allows_only_configured_number_of_deletions_per_minute(clock):
    rate_limiter = DeletionRateLimiter(3, clock.monotonic)
    assert [passes(rate_limiter, uid) for uid in "abcde"] == [True, True, True, False, False]
    clock.advance(59.9)
    assert not passes(rate_limiter, "d")
    clock.advance(0.1)
    assert [passes(rate_limiter, uid) for uid in "de"] == [True, True]
    assert rate_limiter.waiting == 0


def test_limit_of_zero_allows_unlimited_deletions(clock):
    rate_limiter = DeletionRateLimiter(0, clock.monotonic)
    assert all(passes(rate_limiter, str(number)) for number in range(1000))


def test_retried_deletion_counts_once_against_limit(clock):
    rate_limiter = DeletionRateLimiter(1, clock.monotonic)
    assert [passes(rate_limiter, uid) for uid in "aab"] == [True, True, False]


def test_waiting_deletion_is_given_its_queue_position_and_wait_time(clock):
    rate_limiter = DeletionRateLimiter(2, clock.monotonic)
    passes(rate_limiter, "a")
    clock.advance(10)
    passes(rate_limiter, "b")
    told = [rate_limiter.take(going(uid)) for uid in "cdefc"]
    assert told == [(1, 50.0), (2, 60.0), (3, 110.0), (4, 120.0), (1, 50.0)]
    rate_limiter.forget("team-a", "d")
    assert rate_limiter.waiting == 3
    with pytest.raises(ReasonedError, match="LLDAP_MAX_DELETIONS_PER_MINUTE") as raised:
        rate_limiter.pass_or_wait(going("e"), "user eve")
    assert raised.value.message.startswith("user eve waits at place 2 of namespace team-a ")
    assert raised.value.after == 60.0


# --- Tests with a running operator ----------------------------------------------------------------

NAMES = [f"user{number:02}" for number in range(12)]


@pytest.fixture
def bed():
    bed = Bed(recycle_bin_seconds=0)
    bed.start(max_deletions_per_minute=5)
    for name in NAMES:
        bed.user(name)
    bed.settle(200)
    bed.clear_logs()
    return bed


def delete_all(bed):
    for name in NAMES:
        bed.delete("LldapUser", name)
        bed.settle()


def left(directory):
    return [name for name in NAMES if directory.has_user(name)]


def place(bed, name):
    found = re.search(r"waits at place (\d+) ", bed.message("LldapUser", name))
    return int(found[1])


def test_rate_limited_users_are_deleted_in_request_order_per_namespace(bed, directory):
    delete_all(bed)
    assert left(directory) == NAMES[5:]
    assert bed.ready("LldapUser", NAMES[5]) == ("False", "Deleting")
    assert [place(bed, name) for name in NAMES[5:]] == [1, 2, 3, 4, 5, 6, 7]
    bed.user("leaver", "team-b")
    bed.settle()
    bed.delete("LldapUser", "leaver", "team-b")
    bed.settle()
    # Each namespace has its own limit, so the deletion in team-b does not wait.
    assert not directory.has_user("leaver")
    bed.run(61)
    assert left(directory) == NAMES[10:]
    bed.run(61)
    assert left(directory) == []
    assert not any(bed.exists("LldapUser", name) for name in NAMES)


def test_waiting_deletions_cause_no_lldap_calls_or_api_writes(bed):
    delete_all(bed)
    bed.clear_logs()
    bed.run(55)
    assert bed.operations() == []
    assert bed.api_writes() == []
    assert bed.operator.rate_limiter.waiting == 7
    assert "Deleting" in bed.events.reasons()


def test_waiting_deletion_leaves_queue_when_policy_changes_to_retain(bed, directory):
    delete_all(bed)
    bed.user(NAMES[5], deletionPolicy="Retain")
    bed.settle()
    assert not bed.exists("LldapUser", NAMES[5])
    assert bed.operator.rate_limiter.waiting == 6
    bed.run(121)
    assert left(directory) == [NAMES[5]]
