"""Keyed locks: who excludes whom, and that nothing is left behind."""

import os
import random
from concurrent.futures import ThreadPoolExecutor

import pytest

from controller.reconcilers.common.locks import KeyedLocks

KEYS = [("user", "a"), ("user", "b"), ("group", "1"), ("group", "2")]


def test_nobody_meets_another_under_a_key_and_all_come_in():
    """In whatever order they ask for how many keys."""
    locks, rng = KeyedLocks(), random.Random(1)
    inside = dict.fromkeys(KEYS, 0)
    most = dict.fromkeys(KEYS, 0)

    def work(keys):
        with locks.hold(keys):
            for key in set(keys):
                inside[key] += 1
                most[key] = max(most[key], inside[key])
            os.sched_yield()
            for key in set(keys):
                inside[key] -= 1

    with ThreadPoolExecutor(8) as pool:
        for done in [pool.submit(work, rng.choices(KEYS, k=3)) for _ in range(2000)]:
            done.result(timeout=30)
    assert set(most.values()) == {1}
    assert not locks._locks


def test_work_that_fails_leaves_nothing_locked():
    locks = KeyedLocks()
    with pytest.raises(ValueError, match="no"), locks.hold(KEYS):
        raise ValueError("no")
    with locks.hold(KEYS):
        assert len(locks._locks) == len(KEYS)
    assert not locks._locks
