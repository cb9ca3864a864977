"""Repeats a command's request to the API server when the server asks for a pause.

The operator needs no such transport, because its queues and reflectors retry with their own
back-off.
"""

import threading
from collections.abc import Mapping
from http import HTTPStatus
from typing import Final

from controller.process.clock import Clock
from informers.errors import status_error
from informers.transport import NO_HEADERS, BeforeSend, Query, RawResponse, RawStream, Transport

MAX_RETRIES: Final = 5
MAX_WAIT_SECONDS: Final = 64.0
"""The limit for the sum of all pauses of one request.

It allows two of the longest pauses that API Priority and Fairness asks for, which are 32 seconds.
"""
DEFAULT_PAUSE_SECONDS: Final = 1.0
"""The pause after HTTP 429 without a Retry-After header."""


class RetryingTransport:
    """A transport that waits as long as the API server asks, and then sends the request again.

    HTTP 429 means that the server refused the request without executing it, so any request is
    repeated. A 5xx response with Retry-After can follow a write that took effect, so only a GET is
    repeated then. Errors of the connection are not retried.

    If the limits do not allow the requested pause, the response is returned at once.
    """

    def __init__(self, transport: Transport, clock: Clock) -> None:
        self._transport = transport
        self._clock = clock

    def request(
        self,
        method: str,
        path: str,
        *,
        query: Query = (),
        headers: Mapping[str, str] = NO_HEADERS,
        body: bytes | None = None,
        timeout: float,
        before_send: BeforeSend | None = None,
    ) -> RawResponse:
        """Send a request, and return its last response. Each attempt may take `timeout` seconds."""
        pauses: list[float] = []
        while True:
            response = self._transport.request(
                method,
                path,
                query=query,
                headers=headers,
                body=body,
                timeout=timeout,
                before_send=before_send,
            )
            pause = self._pause_after(method, response)
            if pause is None:
                return response
            pauses.append(pause)
            if len(pauses) > MAX_RETRIES or sum(pauses) > MAX_WAIT_SECONDS:
                return response
            self._sleep(pause)

    def stream(
        self,
        path: str,
        *,
        query: Query = (),
        headers: Mapping[str, str] = NO_HEADERS,
        timeout: float,
        read_timeout: float,
    ) -> RawStream:
        """Open a stream without retries, because the reflector of a watch has its own."""
        return self._transport.stream(
            path, query=query, headers=headers, timeout=timeout, read_timeout=read_timeout
        )

    def _pause_after(self, method: str, response: RawResponse) -> float | None:
        """Return the seconds to wait before the next attempt, or None if there must be none."""
        is_throttled = response.status == HTTPStatus.TOO_MANY_REQUESTS
        is_failed_read = method == "GET" and response.status >= HTTPStatus.INTERNAL_SERVER_ERROR
        if not (is_throttled or is_failed_read):
            return None
        error = status_error(response.status, response.headers, response.body)
        if error.retry_after is None and is_throttled:
            return DEFAULT_PAUSE_SECONDS
        return error.retry_after

    def _sleep(self, seconds: float) -> None:
        pause = threading.Condition()
        with pause:
            self._clock.wait(pause, seconds)
