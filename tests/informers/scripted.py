"""Helpers for informer tests: a scripted ListWatch, a recording handler and a test driver."""

import math
import random
from collections import deque

from informers import (
    ApiFailure,
    ConnectionFailed,
    EndOfStream,
    ListPage,
    SharedInformer,
    StatusError,
    StreamClosed,
    WatchEvent,
    drop_managed_fields,
    key_of,
)
from informers.reflector import POLL_SECONDS
from tests.support.clock import FakeClock

EXPIRED = StatusError(410, "Expired", "too old resource version: 1 (325)", body_is_status=True)
THROTTLED = StatusError(429, "", "Too many requests, please try again later.", retry_after=3.0)
FORBIDDEN = StatusError(403, "Forbidden", "users is forbidden", body_is_status=True)
MISSING = StatusError(404, "", "404 page not found")
BROKEN = StatusError(500, "InternalError", "boom", body_is_status=True)
REFUSED = ConnectionFailed("Connection refused", sent=False)
END = EndOfStream("end")


def obj(name, rv, *, uid="", namespace="a", **rest):
    metadata = {"name": name, "uid": uid or f"uid-{name}", "resourceVersion": str(rv)}
    if namespace is not None:
        metadata["namespace"] = namespace
    return {"metadata": metadata, **rest}


def page(rv, *items, token=""):
    return ListPage(list(items), str(rv), token)


def added(item):
    return WatchEvent("ADDED", item)


def modified(item):
    return WatchEvent("MODIFIED", item)


def deleted(item):
    return WatchEvent("DELETED", item)


def bookmark(rv):
    return WatchEvent("BOOKMARK", {"kind": "X", "metadata": {"resourceVersion": str(rv)}})


def error_event(code, reason, **rest):
    return WatchEvent("ERROR", {"kind": "Status", "code": code, "reason": reason, **rest})


class ScriptedStream:
    """A fake watch stream that plays a list of steps.

    `next` returns a step that is an event or None, and raises a step that is an error. A number
    advances the clock by that many seconds. After the last step, `next` returns None until the
    stream is closed.
    """

    def __init__(self, steps, clock):
        self.steps = deque(steps)
        self.clock = clock
        self.closed = False

    def next(self):
        while self.steps:
            step = self.steps.popleft()
            if isinstance(step, ApiFailure):
                raise step
            if step is None or isinstance(step, WatchEvent):
                return step
            self.clock.advance(step)
        if self.closed:
            raise StreamClosed("closed")
        return None

    def close(self):
        self.closed = True


class ScriptedListWatch:
    """A fake ListWatch that returns prepared responses in order and records each call's time.

    The reflector reads the server's resourceVersion with a list of limit 1. Such a list returns
    the version in `current`, and is not recorded in `calls`.
    """

    def __init__(self, lists=(), watches=()):
        self.lists = deque(lists)
        self.watches = deque(watches)
        self.current = 10**9
        self.calls = []
        self.streams = []
        self.times = []
        self.clock = None

    @property
    def versions(self):
        return [call[:2] for call in self.calls]

    def list(self, resource_version, limit, continue_token):
        if limit == 1:
            return page(self.current)
        self._called("LIST", resource_version, limit, continue_token)
        answer = self.lists.popleft() if self.lists else page(999)
        if isinstance(answer, ApiFailure):
            raise answer
        return answer

    def watch(self, resource_version, timeout_seconds):
        self._called("WATCH", resource_version, timeout_seconds)
        answer = self.watches.popleft() if self.watches else ()
        if isinstance(answer, ApiFailure):
            raise answer
        self.streams.append(ScriptedStream(answer, self.clock))
        return self.streams[-1]

    def _called(self, *call):
        self.calls.append(call)
        if self.clock is not None:
            self.times.append(self.clock.monotonic())


class Recorder:
    """An event handler that records each notification in `told`, as a tuple."""

    def __init__(self):
        self.told = []

    def on_add(self, obj, initial):
        self.told.append(("add", key_of(obj), obj["metadata"]["resourceVersion"], initial))

    def on_update(self, old, new):
        versions = old["metadata"]["resourceVersion"], new["metadata"]["resourceVersion"]
        self.told.append(("update", key_of(new), *versions))

    def on_delete(self, obj, final_state_unknown):
        version = obj["metadata"]["resourceVersion"]
        self.told.append(("delete", key_of(obj), version, final_state_unknown))


class Rig:
    """An informer with a recording handler and a fake clock, which a test runs step by step."""

    def __init__(
        self, source, *, rng=None, transform=drop_managed_fields, relist_seconds=math.inf, **options
    ):
        self.clock = FakeClock()
        if isinstance(source, ScriptedListWatch):
            source.clock = self.clock
        self.informer = SharedInformer(
            source,
            clock=self.clock,
            random=rng or random.Random(1),
            name="users",
            transform=transform,
            relist_seconds=relist_seconds,
            **options,
        )
        self.recorder = Recorder()
        self.registration = self.informer.add_handler(self.recorder)
        self.store = self.informer.store

    @property
    def reflector(self):
        return self.informer.reflectors[0]

    @property
    def told(self):
        self.deliver()
        return self.recorder.told

    def deliver(self):
        for registration in self.informer.registrations:
            while registration.step() == 0:
                pass

    def step(self, count=1):
        wait = 0.0
        for _ in range(count):
            wait = self.reflector.step()
        return wait

    def settle(self, seconds=0.0):
        """Step all reflectors until they are idle, and continue for up to `seconds` of fake time.

        The clock is advanced over each wait, such as a backoff, that ends within `seconds`. If
        all reflectors are only polling, the clock is advanced to the end of `seconds`.
        """
        until = self.clock.monotonic() + seconds
        for _ in range(20_000):
            waits = [reflector.step() for reflector in self.informer.reflectors]
            if 0 in waits:
                continue
            left = until - self.clock.monotonic()
            pauses = [wait for wait in waits if wait != POLL_SECONDS]
            wait = min(pauses, default=left)
            if left <= 0 or wait > left:
                return
            self.clock.advance(wait)
        raise AssertionError("a hot loop")
