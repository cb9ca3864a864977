"""Builds the errors and responses that the operator receives when a fault is injected."""

import orjson
from urllib3 import HTTPHeaderDict

from informers import ConnectionFailed, DeadlineExceeded
from informers.transport import RawResponse
from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import ConnectionLostError

HTML = b"<html><head><title>Error</title></head><body>upstream</body></html>"


class LldapWay:
    """Builds errors and responses for a hook in the sandbox's lldap."""

    def lost(self, *, sent):
        """Return the error for a broken connection. `sent` says whether the request went out."""
        return ConnectionLostError(sent=sent)

    def late(self):
        """Return the error for a request that was sent but timed out."""
        return ConnectionLostError(sent=True)

    def answer(self, status, body, content_type):
        """Return a made-up response, such as a proxy would send in place of lldap."""
        return Response(status, [("content-type", content_type)], body)

    def changed(self, answer, change):
        """Return lldap's response `answer` with the function `change` applied to its body."""
        return answer._replace(body=change(answer.body))


class ApiWay:
    """Builds errors and responses for the transport to the sandbox's API server."""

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
    """Return the status, body and content type of lldap's response to a database lock.

    The texts come from recorded responses of lldap.
    """
    text = f"Database error: `Execution Error: error returned from database: {_LOCKS[lock]}`"
    if path.startswith("/auth/"):
        return 500, f"`{text}`".encode(), "text/plain"
    errors = [{"message": text, "locations": [], "path": []}]
    return 200, orjson.dumps({"data": None, "errors": errors}), "application/json"


def status_body(code, reason):
    """Return the JSON body of a Kubernetes `Status` that reports a failure."""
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
