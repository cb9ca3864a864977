"""Provides a scripted transport and canned responses for tests of `Session` and `Client`."""

import threading
from collections.abc import Mapping
from dataclasses import dataclass

import orjson

from lldap import Answer, Credentials, Session
from lldap.classify import Asked
from lldap.documents import Document
from tests.support.clock import FakeClock

LOGIN = "/auth/simple/login"
GRAPHQL = "/api/graphql"


@dataclass(frozen=True)
class Sent:
    """One request as it was sent."""

    method: str
    path: str
    headers: Mapping[str, str]
    body: bytes
    timeout: float
    max_bytes: int

    @property
    def json(self):
        return orjson.loads(self.body)

    @property
    def token(self):
        return self.headers.get("Authorization", "").removeprefix("Bearer ")


def json_answer(value, status=200):
    return Answer(status, "application/json", orjson.dumps(value))


def text_answer(text, status, content_type=""):
    return Answer(status, content_type, text.encode())


def data(value):
    return json_answer({"data": value})


def failed(*messages, status=200):
    errors = [{"message": text, "locations": [], "path": []} for text in messages]
    return json_answer({"data": None, "errors": errors}, status)


class ScriptedTransport:
    """A fake transport that returns `replies` in order, and then repeats the last reply.

    Login requests use the replies in `logins` instead. If `logins` is empty, the nth login gets the
    token `token-n`.
    """

    def __init__(self, *replies, logins=()):
        self._lock = threading.Lock()  # guards all below
        self._replies = list(replies)
        self._logins = list(logins)
        self.sent = []

    def send(self, method, path, *, headers, body, timeout, max_bytes, before_send=None):
        if before_send is not None:
            before_send(timeout)
        sent = Sent(method, path, dict(headers), body or b"", timeout, max_bytes)
        with self._lock:
            self.sent.append(sent)
            reply = self._next_login() if path == LOGIN else self._next(self._replies)
        if isinstance(reply, Exception):
            raise reply
        return reply if isinstance(reply, Answer) else reply(sent)

    def _next_login(self):
        if self._logins:
            return self._next(self._logins)
        return json_answer({"token": f"token-{len(self.logins)}", "refreshToken": "unused"})

    @staticmethod
    def _next(replies):
        return replies.pop(0) if len(replies) > 1 else replies[0]

    @property
    def logins(self):
        return [sent for sent in self.sent if sent.path == LOGIN]

    @property
    def calls(self):
        return [sent for sent in self.sent if sent.path != LOGIN]


READ = (Document("users", "{ users { id } }", max_bytes=77), {}, Asked("users"))
WRITE = (Document("deleteUser", "mutation { x }", is_write=True), {}, Asked("deleteUser"))
START = "/auth/opaque/register/start"
EXPIRED = text_answer("Invalid JWT", 401)
OK = data({"users": []})


def admin():
    return Credentials("Admin", "password")


def session_of(transport, clock=None, *, call_seconds=8.0, **options):
    return Session(
        transport,
        options.pop("credentials", admin),
        clock=clock or FakeClock(),
        call_seconds=call_seconds,
        **options,
    )


def advancing(clock, seconds, answer):
    """Return a reply function that advances the clock by `seconds` and then returns `answer`."""

    def reply(_):
        clock.advance(seconds)
        return answer

    return reply
