"""A work queue for controllers, with priorities, delays and exponential back-off.

An object can change faster than it is reconciled, and two workers must never reconcile it at the
same time. Like client-go's work queue, this queue therefore holds keys, such as "default/alice",
and merges repeated adds of one key. A key is *ready* when a worker can take it, *delayed* while it
waits for its due time, and *being processed* between `get` and `done`.

For example, an event handler calls `add("default/alice")` three times, and one worker gets the key
once. If the key is added again during that reconcile, it becomes ready when the worker calls
`done`. If the reconcile fails, the worker calls `add_rate_limited`. With ItemExponential, each
failure doubles the delay, up to a limit, until the worker calls `forget`.

The queues are thread-safe and start no thread. The caller passes in the clock and the metrics. A
queue keeps no reference to a key that is done, unless the key was added again or the rate limiter
still counts its failures.

Read queue.py first. In delaying.py, DelayingQueue extends Queue with delays, and RateLimitingQueue
extends DelayingQueue with back-off.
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
