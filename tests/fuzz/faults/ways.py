"""What a fault looks like from the operator's side: on its way to the API server and to lldap."""

import orjson
from urllib3 import HTTPHeaderDict

from informers import ConnectionFailed, DeadlineExceeded
from informers.transport import RawResponse
from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import ConnectionLostError

HTML = b"<html><head><title>Error</title></head><body>upstream</body></html>"


class LldapWay:
    """Inside a hook of the sandbox's lldap."""

    def lost(self, *, sent):
        """The connection broke; before the request went out, or after."""
        return ConnectionLostError(sent=sent)

    def late(self):
        """No answer came in time."""
        return ConnectionLostError(sent=True)

    def answer(self, status, body, content_type):
        """Somebody answers in the server's stead."""
        return Response(status, [("content-type", content_type)], body)

    def changed(self, answer, change):
        """The server's own answer with another body."""
        return answer._replace(body=change(answer.body))


class ApiWay:
    """Inside the transport to the sandbox's API server."""

    def lost(self, *, sent):
        return ConnectionFailed("the connection was lost", sent=sent)

    def late(self):
        return DeadlineExceeded("no answer in time", sent=True)

    def answer(self, status, body, content_type):
        return RawResponse(status, HTTPHeaderDict({"Content-Type": content_type}), body)

    def changed(self, answer, change):
        return RawResponse(answer.status, answer.headers, change(answer.body))


_LOCKS = {
    "locked": "(code: 5) database is locked",
    "deadlock": "1213 (40001): Deadlock found when trying to get lock; try restarting transaction",
}


def database_busy(lock, path):
    """What lldap answers when its database gives way to another transaction, by recordings."""
    text = f"Database error: `Execution Error: error returned from database: {_LOCKS[lock]}`"
    if path.startswith("/auth/"):
        return 500, f"`{text}`".encode(), "text/plain"
    errors = [{"message": text, "locations": [], "path": []}]
    return 200, orjson.dumps({"data": None, "errors": errors}), "application/json"


def status_body(code, reason):
    """A Status of the API server."""
    return orjson.dumps(
        {
            "kind": "Status",
            "apiVersion": "v1",
            "status": "Failure",
            "code": code,
            "reason": reason,
            "message": "not now",
        }
    )
