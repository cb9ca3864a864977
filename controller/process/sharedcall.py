"""Lets concurrent threads share one call of a function, instead of making one call each."""

import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import Generic, TypeVar

T = TypeVar("T")


class SharedCall(Generic[T]):
    """A thread-safe wrapper that runs a function once for all threads that are waiting for it.

    Only one call runs at a time. Threads that arrive during a call share the next call, so a thread
    never gets a result or error from a call that began before it arrived.
    """

    def __init__(self, call: Callable[[], T]) -> None:
        self._call = call
        self._calling = threading.Lock()
        # This lock guards `_next`.
        self._lock = threading.Lock()
        self._next: Future[T] | None = None

    def __call__(self) -> T:
        """Return the result of the next call, made by this thread or by another waiting thread."""
        with self._lock:
            is_first = self._next is None
            answer = self._next = self._next or Future()
        if is_first:
            with self._calling:
                with self._lock:
                    self._next = None
                try:
                    answer.set_result(self._call())
                except BaseException as error:  # noqa: BLE001 - raised below, in every caller
                    answer.set_exception(error)
        return answer.result()
