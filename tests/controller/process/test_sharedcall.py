"""Tests that threads share a `SharedCall`, but never get a result from before they called it."""

import threading
from concurrent.futures import Future, ThreadPoolExecutor

import pytest

from controller.process import sharedcall


@pytest.mark.parametrize("second", ["new", OSError("down")])
def test_callers_arriving_during_running_call_share_result_of_next_call(monkeypatch, second):
    arrived, go_on, answers = threading.Semaphore(0), threading.Event(), ["old", second]

    class Awaited(Future):
        def result(self):
            arrived.release()
            return super().result()

    def call():
        arrived.release()
        assert go_on.wait(10)
        if isinstance(answer := answers.pop(0), Exception):
            raise answer
        return answer

    monkeypatch.setattr(sharedcall, "Future", Awaited)
    shared = sharedcall.SharedCall(call)
    with ThreadPoolExecutor(6) as pool:
        first = pool.submit(shared)
        assert arrived.acquire(timeout=10)
        later = [pool.submit(shared) for _ in range(5)]
        # Four of the five threads wait for the shared result. The fifth makes the next call.
        assert all(arrived.acquire(timeout=10) for _ in range(4))
        go_on.set()
    assert first.result() == "old"
    assert [each.exception() or each.result() for each in later] == [second] * 5
