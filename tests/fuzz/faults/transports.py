"""Injects faults into the operator's requests to lldap and the API server, and into watches."""

from collections import deque

import orjson

from informers import ConnectionFailed
from informers.transport import NO_HEADERS, RawResponse
from sandbox.apiserver.transport import InProcessTransport
from tests.fuzz.faults.points import Category, lldap_category, short
from tests.fuzz.faults.ways import ApiWay, LldapWay, status_body

_LLDAP, _API = LldapWay(), ApiWay()
_NAMES = ("userId", "groupId", "name")


def lldap_label(call):
    """Return a label with the call's operation and target, such as `lldap createUser alice`."""
    return f"lldap {call.operation} {_about(call)}".rstrip()


def _about(call):
    if not call.data.startswith(b"{"):
        return ""
    body = orjson.loads(call.data)
    if "variables" not in body:
        return str(body.get("username", ""))
    variables = body["variables"] or {}
    for part in ("user", "group", "request"):
        if isinstance(variables.get(part), dict):
            variables = variables[part]
            return str(variables.get("id") or variables.get("displayName"))
    return " ".join(str(variables[name]) for name in _NAMES if name in variables)


def lldap_hook(caller, injector):
    """Return a hook for the sandbox's lldap that sends the calls of `caller` through `injector`."""

    def hook(call, forward):
        if call.caller != caller:
            return forward(call)
        category = lldap_category(call.operation)
        return injector.carry_out(lldap_label(call), category, _LLDAP, lambda: forward(call))

    return hook


class FaultyApiTransport(InProcessTransport):
    """A transport to the sandbox's API server that sends each request through the injector.

    `stale(path, back)` must return the revision of a resource from before its last `back` changes.
    """

    def __init__(self, server, injector, *, user, stale, now):
        super().__init__(server, user=user)
        self._injector = injector
        self._stale = stale
        self._now = now
        # For each path, the time until which its watches deliver no events.
        self._lag = {}

    def request(
        self, method, path, *, query=(), headers=NO_HEADERS, body=None, timeout, before_send=None
    ):
        def forward(asked=query):
            return super(FaultyApiTransport, self).request(
                method,
                path,
                query=asked,
                headers=headers,
                body=body,
                timeout=timeout,
                before_send=before_send,
            )

        last = path.rpartition("/")[2]
        if method == "GET" and (last.startswith("lldap") or last == "secrets"):
            return self._list(path, query, forward)
        category = Category.API_READ if method == "GET" else Category.API_WRITE
        label = f"api {method} {short(path)}"
        return self._injector.carry_out(label, category, _API, forward)

    def _list(self, path, query, forward):
        """Send a list request, and inject the fault that is planned for it.

        The fault `stale` silences the resource's next watches for `fault.seconds`. It also returns
        the list from `fault.back` changes ago, but only if the request allows old data
        (resourceVersion=0).
        """

        label = f"api LIST {short(path)}"
        fault = self._injector.fault_at(label, Category.LIST)
        if fault is None:
            return forward()
        if fault.do == "stale":
            self._lag[path] = self._now() + fault.seconds
            return forward(self._older(path, query, fault) if _may_be_old(query) else query)
        return self._injector.do(fault, _API, forward)

    def _older(self, path, query, fault):
        return (
            *(each for each in query if each[0] not in {"resourceVersion", "resourceVersionMatch"}),
            ("resourceVersion", str(self._stale(path, fault.back))),
            ("resourceVersionMatch", "Exact"),
        )

    def stream(self, path, *, query=(), headers=NO_HEADERS, timeout, read_timeout):
        def forward():
            return super(FaultyApiTransport, self).stream(
                path, query=query, headers=headers, timeout=timeout, read_timeout=read_timeout
            )

        what = short(path)
        answer = self._injector.carry_out(f"api WATCH {what}", Category.WATCH, _API, forward)
        if isinstance(answer, RawResponse):
            return _Refused(answer)
        if answer.status != 200:
            return answer
        lag = self._lag.get(path, 0.0)
        return FaultyStream(answer, what, self._injector, self._now, self._bookmark, held_until=lag)

    def _bookmark(self):
        version = str(self._server.store.revision)
        bookmark = {"type": "BOOKMARK", "object": {"metadata": {"resourceVersion": version}}}
        return orjson.dumps(bookmark) + b"\n"


def _may_be_old(query):
    asked = dict(query)
    return "continue" not in asked and asked.get("resourceVersion") == "0"


class _Refused:
    """A watch stream that contains only an injected response, such as a proxy's error page."""

    def __init__(self, answer):
        self.status, self.headers = answer.status, answer.headers
        self._body = answer.body

    def read(self):
        body, self._body = self._body, b""
        return body

    def close(self):
        self._body = b""


_EXPIRED = b'{"type":"ERROR","object":' + status_body(410, "Expired") + b"}\n"


BOOKMARK_SECONDS = 60.0


class FaultyStream:
    """A watch stream that returns one event per read, and can inject a fault at each event.

    Like a real API server, it sends a bookmark every minute while there are no events.
    """

    def __init__(self, stream, what, injector, now, bookmark, *, held_until):
        self.status, self.headers = stream.status, stream.headers
        self._stream = stream
        self._what = what
        self._injector = injector
        self._now = now
        self._bookmark = bookmark
        self._next_bookmark = now() + BOOKMARK_SECONDS
        self._lines = deque()
        self._held_until = held_until

    def read(self):
        if self._now() < self._held_until:
            return None
        if not self._lines:
            piece = self._stream.read()
            if not piece:
                return self._quiet(piece)
            self._lines.extend(line + b"\n" for line in piece.splitlines())
        return self._deliver(self._lines.popleft())

    def close(self):
        self._stream.close()

    def _quiet(self, piece):
        """Handle an idle stream (None) or its end (b""), and send a bookmark if idle and due."""
        if piece is None and self._now() >= self._next_bookmark:
            self._next_bookmark = self._now() + BOOKMARK_SECONDS
            return self._bookmark()
        return piece

    def _deliver(self, line):
        event = orjson.loads(line)
        if event["type"] in {"BOOKMARK", "ERROR"}:
            return line
        metadata = event["object"]["metadata"]
        key = f"{metadata['namespace']}/{metadata['name']}"
        label = f"event {self._what} {event['type']} {key}"
        fault = self._injector.fault_at(label, Category.EVENT)
        return line if fault is None else self._disturbed(fault, line)

    def _disturbed(self, fault, line):
        match fault.do:
            case "drop":
                return None
            case "hold":
                self._held_until = self._now() + fault.seconds
                self._lines.appendleft(line)
                return None
            case "cut":
                raise ConnectionFailed("the watch broke", sent=True)
            case "twice":
                self._lines.appendleft(line)
                return line
            case "garble":
                return line[: len(line) // 2] + b"\n"
            case "expired":
                return _EXPIRED
            case "crash-before":
                self._injector.crash()
        return line
