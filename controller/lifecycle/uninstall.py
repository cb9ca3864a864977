"""An uninstall ends the wait of earlier deletions, but causes no event for their objects."""

from collections.abc import Callable

from controller.api import KINDS, Kind
from controller.kubernetes.cache import Cache
from controller.kubernetes.resource import is_paused
from controller.process.clock import Clock

POLL_SECONDS = 5.0


class UninstallPoller:
    """Queues deleted objects again in an uninstall. One thread; no call while none waits."""

    def __init__(
        self,
        cache: Cache,
        is_in_progress: Callable[[Kind], bool],
        enqueue: Callable[[str, str], None],
        clock: Clock,
    ) -> None:
        """`enqueue` takes the kind and `namespace/name`."""
        self._cache = cache
        self._is_in_progress = is_in_progress
        self._enqueue = enqueue
        self._clock = clock
        self._due = clock.monotonic() + POLL_SECONDS

    def step(self) -> None:
        """Ask the API server, if it is time."""
        if self._clock.monotonic() < self._due:
            return
        for kind in KINDS:
            waiting = [each for each in self._cache.deleting(kind) if not is_paused(each)]
            if waiting and self._is_in_progress(kind):
                for each in waiting:
                    self._enqueue(kind.kind, each.key)
        self._due = self._clock.monotonic() + POLL_SECONDS
