"""One call for all threads that wait for the same answer."""

import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import Generic, TypeVar

T = TypeVar("T")


class SharedCall(Generic[T]):
    """Makes one call at a time. It is thread-safe.

    A caller gets the result or error of a call that began after it asked, never an older one.
    """

    def __init__(self, call: Callable[[], T]) -> None:
        self._call = call
        self._calling = threading.Lock()
        self._lock = threading.Lock()  # guards _next
        self._next: Future[T] | None = None

    def __call__(self) -> T:
        """Make the next call, or wait for the thread that does."""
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
