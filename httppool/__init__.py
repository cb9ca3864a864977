"""Kept-alive connections for http.client, which writes and parses all HTTP.

It adds what neither http.client nor urllib3 offers, and a leader's writes depend on:

- A deadline holds for the whole call, however slowly the server answers.
- A call can be stopped right before its first byte, and ended from another thread.
- A failure says whether the request may have been sent. Nothing is sent twice.
"""

from httppool.errors import CallFailedError, TooLargeError
from httppool.pool import Pool, Request, Response
from httppool.route import Proxy, Route
from httppool.sockets import ReloadingContext, deadline, tls_context

__all__ = [
    "CallFailedError",
    "Pool",
    "Proxy",
    "ReloadingContext",
    "Request",
    "Response",
    "Route",
    "TooLargeError",
    "deadline",
    "tls_context",
]
