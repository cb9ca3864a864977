"""Minimal HTTP clients that keep one connection open. They are not thread-safe."""

import contextlib
import http.client
import socket
import ssl
from collections.abc import Iterable, Mapping
from typing import Any, Self
from urllib.parse import urlsplit

import orjson

# The timeout is long because lldap needs minutes to list 50,000 accounts.
CALL_SECONDS = 900.0
# A parsed JSON value.
Json = Any

JSON = "application/json"
JSON_PATCH = "application/json-patch+json"
MERGE_PATCH = "application/merge-patch+json"
APPLY = "application/apply-patch+yaml"


class CallFailed(Exception):  # noqa: N818 - what happened
    """The server responded with a status other than 2xx, or with GraphQL errors."""


class Connection:
    """An HTTP connection that reconnects if the server closed it while it was idle."""

    def __init__(self, url: str, *, ca: str = "", token: str = "") -> None:
        parts = urlsplit(url)
        assert parts.hostname is not None
        if parts.scheme == "https":
            context = ssl.create_default_context(cafile=ca)
            self._http: http.client.HTTPConnection = http.client.HTTPSConnection(
                parts.hostname, parts.port, timeout=CALL_SECONDS, context=context
            )
        else:
            self._http = http.client.HTTPConnection(
                parts.hostname, parts.port, timeout=CALL_SECONDS
            )
        self._headers = {"Authorization": f"Bearer {token}"} if token else {}

    def authorize(self, token: str) -> None:
        """Send this token from now on."""
        self._headers["Authorization"] = f"Bearer {token}"

    def call(self, method: str, path: str, body: object = None, content_type: str = JSON) -> Json:
        """Send a request and return the parsed response. Raise CallFailed if it is not 2xx."""
        answer = self.open(method, path, body, content_type)
        data = answer.read()
        if answer.status >= 300:
            raise CallFailed(f"{method} {path}: {answer.status} {data[:300]!r}")
        return orjson.loads(data) if data else None

    def open(
        self, method: str, path: str, body: object = None, content_type: str = JSON
    ) -> http.client.HTTPResponse:
        """Send a request and return the response without reading its body."""
        headers = self._headers | {"Accept": JSON}
        data = None
        if body is not None:
            data = orjson.dumps(body)
            headers = headers | {"Content-Type": content_type}
        try:
            self._http.request(method, path, data, headers)
            return self._http.getresponse()
        except (http.client.RemoteDisconnected, BrokenPipeError, ConnectionResetError):
            self._http.close()
            self._http.request(method, path, data, headers)
            return self._http.getresponse()

    def cut(self) -> None:
        """Shut down the socket, to interrupt a read that is blocked in another thread."""
        with contextlib.suppress(OSError):
            socket.socket.shutdown(self._http.sock, socket.SHUT_RDWR)

    def close(self) -> None:
        """Close the connection."""
        self._http.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_error: object) -> None:
        self.close()


class LldapConnection(Connection):
    """A connection to lldap, logged in."""

    def __init__(self, url: str, password: str, token: str = "") -> None:
        super().__init__(url)
        if not token:
            login = {"username": "admin", "password": password}
            token = self.call("POST", "/auth/simple/login", login)["token"]
        self.token = token
        self.authorize(token)

    def graphql(self, query: str, variables: Mapping[str, object] | None = None) -> Json:
        """Run a GraphQL query and return the `data` of the response."""
        body = {"query": query, "variables": variables or {}}
        answer = self.call("POST", "/api/graphql", body)
        if answer.get("errors"):
            raise CallFailed(str(answer["errors"])[:300])
        return answer["data"]

    def mutate_each(self, field: str, type_name: str, items: Iterable[object]) -> list[Json]:
        """Run the mutation `field` for all items in one request, and return the results.

        In `field`, `$it` stands for the item, whose GraphQL type is `type_name`.
        """
        variables = {f"v{number}": item for number, item in enumerate(items)}
        declared = ", ".join(f"${name}: {type_name}" for name in variables)
        fields = " ".join(f"{name}: {field.replace('$it', '$' + name)}" for name in variables)
        data = self.graphql(f"mutation({declared}) {{ {fields} }}", variables)
        return [data[name] for name in variables]
