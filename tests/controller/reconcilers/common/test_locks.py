"""Tests that `KeyedLocks` gives each key to one thread at a time and discards unused locks."""

import os
import random
from concurrent.futures import ThreadPoolExecutor

import pytest

from controller.reconcilers.common.locks import KeyedLocks

KEYS = [("user", "a"), ("user", "b"), ("group", "1"), ("group", "2")]


def test_keyed_locks_admit_one_thread_per_key_without_deadlock():
    """Each task requests three random keys, in any order and possibly with duplicates."""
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


def test_keyed_locks_are_released_after_an_exception():
    locks = KeyedLocks()
    with pytest.raises(ValueError, match="no"), locks.hold(KEYS):
        raise ValueError("no")
    with locks.hold(KEYS):
        assert len(locks._locks) == len(KEYS)
    assert not locks._locks
