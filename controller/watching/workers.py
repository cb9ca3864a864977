"""The workers, which take keys from the work queues and call the reconciler of each key's kind."""

import logging
from collections.abc import Callable, Mapping

from controller.harness import Result
from controller.watching.queues import Queues, Work

Reconcile = Callable[[str], Result]

# The logger's name is part of each log line, and users may filter on it.
_LOG = logging.getLogger("controller.watching.queues")


class WorkerPool:
    """Takes keys from the queues and reconciles them. Any number of threads may call `step`."""

    def __init__(self, queues: Queues, reconcilers: Mapping[str, Reconcile]) -> None:
        """Create the pool. `reconcilers` maps each kind to a function of `namespace/name`."""
        self._queues = queues
        self._reconcilers = reconcilers

    def step(self) -> float:
        """Reconcile one key, or wait a while for one. Return 0 to be called again at once."""
        self.try_step(wait=True)
        return 0.0

    def try_step(self, *, wait: bool = False) -> bool:
        """Reconcile one key if one is available, and return whether a key was reconciled."""
        work = self._queues.get(wait=wait)
        if work is not None:
            self._queues.done(work, self._reconcile(work))
        return work is not None

    def _reconcile(self, work: Work) -> Result:
        try:
            return self._reconcilers[work.kind](work.key)
        except Exception as error:  # noqa: BLE001 - A failed reconcile must not end the worker.
            _LOG.exception("%s %s: a reconcile ended in an unexpected way", work.kind, work.key)
            return Result(rate_limited=True, error=error)
