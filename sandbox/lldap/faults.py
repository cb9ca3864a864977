"""Network and proxy faults that a test can inject between the simulated lldap and its clients."""

import itertools
import math
import threading
from collections.abc import Callable
from typing import Protocol

from lldap.classify import LOGIN
from sandbox.lldap.exchange import Call, Response

Forward = Callable[[Call], Response]
# A hook intercepts requests to the simulated lldap. It can call the `Forward` function to pass the
# request on, or return a response of its own.
Hook = Callable[[Call, Forward], Response]


class ConnectionLostError(Exception):
    """Raised by a hook to simulate a connection that ends without a response.

    `sent` is True if the client had already sent the request, and False if it certainly had not.
    """

    def __init__(self, *, sent: bool) -> None:
        super().__init__("sent" if sent else "not sent")
        self.sent = sent


class MovableClock(Protocol):
    """A fake clock that a test can move forward."""

    def advance(self, seconds: float) -> None:
        """Move the clock forward by `seconds`."""


def on(operation: str, fault: Hook, *, times: int = 1) -> Hook:
    """Return a hook that applies `fault` to the first `times` requests for `operation`.

    `operation` is a top-level GraphQL field, such as `createUser`, or the path of another endpoint.
    """
    count = itertools.count()

    def hook(call: Call, forward: Forward) -> Response:
        hit = call.operation == operation and next(count) < times
        return fault(call, forward) if hit else forward(call)

    return hook


def refuse(_call: Call, _forward: Forward) -> Response:
    """Simulate a refused connection, so that the request is never sent."""
    raise ConnectionLostError(sent=False)


def lose_request(_call: Call, _forward: Forward) -> Response:
    """Drop the connection after the client has sent the request, without executing the request."""
    raise ConnectionLostError(sent=True)


def lose_answer(call: Call, forward: Forward) -> Response:
    """Let lldap execute the request, then drop the connection instead of responding."""
    forward(call)
    raise ConnectionLostError(sent=True)


def postpone(held: list[Callable[[], Response]]) -> Hook:
    """Return a hook that drops the connection and saves the request for later execution.

    The hook appends a function to `held`. lldap executes the request when the test calls that
    function.
    """

    def hook(call: Call, forward: Forward) -> Response:
        held.append(lambda: forward(call))
        raise ConnectionLostError(sent=True)

    return hook


def delay(clock: MovableClock, seconds: float) -> Hook:
    """Return a hook that advances `clock` by `seconds` before lldap executes the request."""

    def hook(call: Call, forward: Forward) -> Response:
        clock.advance(seconds)
        return forward(call)

    return hook


class SlowLogins:
    """A hook that makes each login take `seconds`, during which lldap serves no other request.

    A real lldap hashes passwords in the one thread that serves all its clients. `sleep` lets the
    time pass. `most_waiting` is the largest number of requests that a login has held up.
    """

    def __init__(self, seconds: float, sleep: Callable[[float], None]) -> None:
        self._seconds = seconds
        self._sleep = sleep
        self._serving = threading.Lock()
        self._arrived: list[Call] = []
        self.most_waiting = 0

    def __call__(self, call: Call, forward: Forward) -> Response:
        """Serve the request once all earlier requests have been served."""
        self._arrived.append(call)
        with self._serving:
            try:
                if call.path.endswith(LOGIN):
                    self._sleep(self._seconds)
                    self.most_waiting = max(self.most_waiting, len(self._arrived) - 1)
                return forward(call)
            finally:
                self._arrived.remove(call)


def rate_limit(monotonic: Callable[[], float], *, per_minute: float, burst: int) -> Hook:
    """Return a hook that answers with HTTP 429 and Retry-After, as a proxy's token bucket does."""
    lock = threading.Lock()
    interval = 60 / per_minute
    full_at = -math.inf

    def hook(call: Call, forward: Forward) -> Response:
        nonlocal full_at
        with lock:
            now = monotonic()
            wait = full_at - (burst - 1) * interval - now
            if wait > 0:
                return Response(429, [("retry-after", str(math.ceil(wait)))], b"Too Many Requests")
            full_at = max(full_at, now) + interval
        return forward(call)

    return hook


def answer(response: Response) -> Hook:
    """Return a hook that sends `response` without calling lldap, as a failing proxy would."""
    return lambda _call, _forward: response


def garble(change: Callable[[bytes], bytes]) -> Hook:
    """Return a hook that lets lldap execute the request, then alters the body of the response."""

    def hook(call: Call, forward: Forward) -> Response:
        response = forward(call)
        return response._replace(body=change(response.body))

    return hook
