"""A work queue with priorities, delays and exponential back-off for controllers.

- Each class extends the one before: Queue, DelayingQueue, RateLimitingQueue.
- A key is queued once, however often it is added, and only one worker has it at a time.
- A key that is added while a worker has it runs exactly once more afterwards.
- The highest priority comes first; keys of the same priority keep their order.
- If a key is delayed several times, the earliest time counts. An `add` replaces the delay.
- Each failure of a key doubles its delay, up to a limit, until `forget`.
- After `shut_down`, new and delayed keys are dropped; queued ones can still be taken.
  `shut_down_with_drain` waits until they are done.
- Nothing refers to a key that is done (and, if it failed, forgotten).
- Clock and metrics are passed in; no thread is started.
- All methods are thread-safe, and no callback runs under a lock.
"""

from workqueue.delaying import DelayingQueue, ItemExponential, RateLimiter, RateLimitingQueue
from workqueue.queue import (
    NOOP,
    Clock,
    Item,
    MetricsProvider,
    NotProcessing,
    Queue,
    QueueObserver,
    QueueStats,
    ShutDown,
)

__all__ = [
    "NOOP",
    "Clock",
    "DelayingQueue",
    "Item",
    "ItemExponential",
    "MetricsProvider",
    "NotProcessing",
    "Queue",
    "QueueObserver",
    "QueueStats",
    "RateLimiter",
    "RateLimitingQueue",
    "ShutDown",
]
