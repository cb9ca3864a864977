"""Sends requests to lldap with one login that all threads share, and renews that login."""

import base64
import copy
import logging
import re
import threading
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import Future
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any, Protocol
from urllib.parse import quote

import orjson

from lldap.classify import LOGIN, LOGOUT, Asked, http_error, is_password_refused, logout_error
from lldap.clock import Clock
from lldap.documents import API_VERSION, Document
from lldap.errors import (
    BadAnswer,
    LldapError,
    LoginRefused,
    Refused,
    SecondFactorRequired,
    SessionsRemain,
)
from lldap.intermediary import describe_interception
from lldap.names import user_key
from lldap.pacing import Pacer
from lldap.responses import WRONG_SHAPE, data_of, json_object
from lldap.sender import Call, Sender
from lldap.transport import Answer, BeforeSend, Transport

_LOG = logging.getLogger("lldap.session")

MAX_AUTH_BYTES = 2**20

_GRAPHQL = "/api/graphql"
_REFRESH = "/auth/refresh"
_JSON = {"Content-Type": "application/json"}
# The token's length is limited because lldap accepts at most 131,072 bytes of headers.
_TOKEN = re.compile(r"[\x21-\x7e]{1,130000}")
_INTERCEPTED_401 = describe_interception(401)
_INTERCEPTED_LOGIN = (
    f"{_INTERCEPTED_401}. It is also possible that lldap refused the login and the proxy replaced "
    "the response, so check the operator's username and password second"
)


@dataclass(frozen=True, slots=True)
class Credentials:
    """The username and password of an lldap account, usually the operator's own."""

    username: str
    password: str = field(repr=False)


@dataclass(frozen=True, slots=True)
class Login:
    """One successful login of the operator, with the HTTP headers that carry its token.

    `generation` numbers the session's logins from 1. lldap stores the account's groups in the
    token, so a new privilege takes effect only with a new login. `cookie` carries the refresh
    token, and is empty if lldap sent none.
    """

    generation: int
    username: str
    headers: Mapping[str, str] = field(repr=False)
    cookie: Mapping[str, str] = field(repr=False)

    @classmethod
    def of(cls, generation: int, username: str, tokens: Mapping[str, Any]) -> "Login":
        """Create a `Login` from lldap's response. Raises BadAnswer if that has no valid token."""
        cookie = _refresh_cookie(tokens) if isinstance(tokens.get("refreshToken"), str) else {}
        return cls(generation, username, _bearer_headers(tokens.get("token")), cookie)


class Metrics(Protocol):
    """Records metrics about calls and logins to lldap.

    The session calls these methods from any thread, without holding its own lock. They must not
    block or raise.
    """

    def observe_call(self, operation: str, outcome: str, seconds: float) -> None:
        """Record one call to lldap and its duration.

        `operation` is the GraphQL field, the URL path, or "directory" for a request of a bulk read.
        `outcome` is "ok" or the exception's class name.
        """

    def observe_login(self, outcome: str) -> None:
        """Record one login attempt. `outcome` is "ok" or the exception's class name."""


class NoMetrics:
    """An implementation of `Metrics` that records nothing."""

    def observe_call(self, operation: str, outcome: str, seconds: float) -> None:
        """Do nothing."""

    def observe_login(self, outcome: str) -> None:
        """Do nothing."""


NOOP = NoMetrics()


@dataclass(frozen=True, slots=True)
class _Verdict:
    """The last credentials that lldap has accepted or refused. None means they were unreadable."""

    credentials: Credentials | None
    is_accepted: bool


class Session:
    """Sends requests with the operator's token, and logs in when necessary. It is thread-safe.

    - The first call that needs the token logs in. HTTP 401 means that lldap did not carry out the
      request, so a request with the token is repeated once with a newer login, unless that is known
      not to help (see `_is_refused`). If lldap's 401 remains, the call raises Forbidden.
    - Only one login runs at a time, and other threads wait for its result. Each login calls
      `credentials` again. A refused login is retried once if `retry_login()` returns true. After a
      failed login, the token of the previous login stays in use.
    - Each request has its own timeout of `call_seconds`, or of the GraphQL document's `min_seconds`
      if that is longer. `lldap.sender` says when a request waits, and when it is repeated.
    - `before_write(seconds)` is called right before a write is sent, with the time that the write
      may still take. If it raises, the write is not sent. A write is repeated only after HTTP 401
      or 429.
    - The operator's own account is never logged out, because lldap would then invalidate the tokens
      of all the operator's replicas.

    Methods raise the exceptions of `lldap.errors`. Exceptions from `credentials` and `before_write`
    propagate.
    """

    def __init__(
        self,
        transport: Transport,
        credentials: Callable[[], Credentials],
        *,
        clock: Clock,
        call_seconds: float,
        before_write: BeforeSend | None = None,
        metrics: Metrics = NOOP,
        retry_login: Callable[[], bool] = lambda: False,
    ) -> None:
        self._retry_login = retry_login
        self._pacer = Pacer(clock, call_seconds=call_seconds)
        self._sender = Sender(transport, self._pacer, clock, call_seconds, before_write)
        self._credentials = credentials
        self._clock = clock
        self._metrics = metrics
        # This lock guards `_newest` and `_under_way`.
        self._lock = threading.Lock()
        self._newest: Login | None = None
        self._under_way: Future[Login] | None = None
        # The number (`generation`) of the last login whose new token was refused with HTTP 401. A
        # 401 normally means a bad token, so the session logs in again and repeats the request. But
        # the /auth endpoints also send 401 for a missing privilege, which no new login can fix. So
        # a 401 from /auth does not cause another login while this login is in use.
        self._refused_generation = 0
        self._refused: tuple[Credentials, LldapError] | None = None
        self._verdict = _Verdict(None, is_accepted=False)
        # The number of the last login whose token has expired or was revoked.
        self._ended_generation = 0
        # The number of the last login whose refresh token lldap has refused. An older lldap does
        # that after a restore of its database, although it still accepts the login's token.
        self._unrefreshable_generation = 0
        self.last_known_to_end_sessions: bool | None = None
        """What the newest token says about `ends_sessions_itself`, or None if that is unknown.

        lldap may have been replaced since, so never leave out a logout because of this value.
        """

    @property
    def generation(self) -> int:
        """The number of successful logins so far, which is also the newest login's number."""
        with self._lock:
            return self._newest.generation if self._newest else 0

    @property
    def login_seconds(self) -> float:
        """How long lldap took to answer the last login, without the wait for a turn."""
        return self._sender.login_seconds

    @property
    def was_overloaded(self) -> bool:
        """Whether a time-out or a rate limit has paused the session, and nothing was sent since."""
        return self._pacer.pause_cause is not None

    def cancel_waits(self, error: Exception) -> None:
        """Make calls raise `error` instead of waiting for a turn or for a rate limit."""
        self._pacer.cancel(error)

    def refusal(self) -> LldapError | None:
        """Return the error of the last login attempt if it was refused, or else None.

        A proxy's HTTP 401 counts as a refusal, because it may have replaced lldap's own response.
        Also return None if the credentials have changed since that attempt.
        """
        refused = self._refused
        if refused is None or refused[0] != self._readable_credentials():
            return None
        return copy.copy(refused[1])

    def has_new_credentials(self) -> bool:
        """Return whether the credentials have changed since lldap last accepted or refused a login.

        Credentials that have become unreadable count as changed too. No request is sent.
        """
        return self._readable_credentials() != self._verdict.credentials

    def relies_on_old_token(self) -> bool:
        """Return whether the credentials are refused or unreadable, but a token may still work.

        A token lasts for up to a day. The result is False once lldap has rejected that token, and
        for credentials that were not tried yet.
        """
        if self._verdict.is_accepted or self.generation <= self._ended_generation:
            return False
        return not self.has_new_credentials()

    def _readable_credentials(self) -> Credentials | None:
        try:
            return self._credentials()
        except Exception:  # noqa: BLE001 - the next login reads them again, and raises the error
            return None

    def renew(self) -> Login:
        """Log in again, for example because the account's privileges may have changed.

        If another thread is already logging in, wait for that login and return it.
        """
        return self._login_after(self.generation)

    def login(self) -> Login:
        """Return the newest login. Log in first if there is none yet."""
        return self._login_after(0)

    def graphql(
        self, document: Document, variables: Mapping[str, Any], asked: Asked
    ) -> dict[str, Any]:
        """Send a GraphQL request, and return the `data` of its response."""
        body = document.body(variables)
        call = Call(
            asked, _GRAPHQL, body, document.max_bytes, document.is_write, document.min_seconds
        )
        with self._observed(self._observe_call, asked.operation):
            return data_of(asked, self._authenticated(call), document.read)

    def post(
        self, path: str, body: Mapping[str, Any], *, authenticated: bool, write: bool
    ) -> dict[str, Any]:
        """POST `body` to an endpoint under /auth, and return the JSON object in the response.

        An empty response gives `{}`. lldap's HTTP 409 raises Conflict with its error code.
        """
        asked = Asked(path, user=body.get("username"))
        call = Call(asked, path, orjson.dumps(body), MAX_AUTH_BYTES, write)
        with self._observed(self._observe_call, path):
            answer = self._authenticated(call) if authenticated else self._sender.send(call, _JSON)
            return _object(asked, answer)

    def accepts(self, user: Credentials) -> bool:
        """Return whether lldap accepts another user's password, by logging in as that user.

        The login counts as a write, because lldap stores its tokens. They are discarded here. There
        is no logout, because a logout would also end the user's own sessions.
        """
        asked = Asked(LOGIN, user=user.username)
        call = Call(asked, LOGIN, _login_body(user), MAX_AUTH_BYTES, write=True)
        with self._observed(self._observe_call, LOGIN):
            answer = self._sender.send(call, _JSON)
            if is_password_refused(answer):
                return False
            tokens = _object(asked, answer)
            if not _needs_second_factor(tokens):
                # Require a token, because a login portal in front of lldap may also send HTTP 200.
                _bearer_headers(tokens.get("token"))
            return True

    def ends_sessions_itself(self) -> bool:
        """Return whether lldap ends sessions without a logout, as it does from 0.6.4 on.

        Such an lldap ends an account's sessions when the account gets a new password or is deleted,
        and a session loses a group's privileges together with the membership.

        Each call asks for a new token, which costs lldap no password hash. The operator's own token
        is no evidence, because it stays valid when lldap is rolled back. The result is False if the
        request fails or the response is not understood. Only an error that has paused the session
        is raised, such as a time-out.
        """
        login = self.login()
        if not login.cookie or login.generation == self._unrefreshable_generation:
            return False
        call = Call(Asked(_REFRESH), _REFRESH, None, MAX_AUTH_BYTES, write=False)
        try:
            with self._observed(self._observe_call, _REFRESH):
                answer = self._sender.send(call, login.cookie)
                if is_password_refused(answer):
                    self._unrefreshable_generation = login.generation
                found = _is_from_0_6_4_on(_object(call.asked, answer).get("token"))
        except LldapError as error:
            if error.is_overload:
                raise
            return False
        self.last_known_to_end_sessions = found
        return bool(found)

    def log_out_user(self, user: Credentials) -> bool:
        """Invalidate another user's tokens by logging in as that user and logging out.

        Return False if lldap refuses the password. Return True only after verifying that lldap now
        rejects the token of that login. The login and the logout count as writes, so `before_write`
        is called for both.

        Raises SessionsRemain if the user needs a second factor, or if the verification reaches
        another lldap replica that still accepts the token. If the verification reaches the same
        replica as the logout, other replicas go unnoticed.
        """
        own = self.login().username
        if user_key(user.username) == user_key(own):
            raise Refused(f"{own} is the operator's own account: its sessions are not ended")
        asked = Asked(LOGOUT, user=user.username)

        def send(path: str, body: bytes | None, headers: Mapping[str, str]) -> Answer:
            call = Call(asked, path, body, MAX_AUTH_BYTES, write=path != _GRAPHQL)
            return self._sender.send(call, headers)

        def expect(status: int, answer: Answer) -> None:
            if answer.status != status:
                raise logout_error(asked, answer)

        # One turn covers all three requests, so that the logout does not wait for another login.
        with self._pacer.alone(), self._observed(self._observe_call, LOGOUT):
            answer = send(LOGIN, _login_body(user), _JSON)
            if is_password_refused(answer):
                return False
            expect(200, answer)
            tokens = json_object(asked, answer)
            if _needs_second_factor(tokens):
                message = f"lldap asks {user.username} for a second factor, so there is no logout"
                raise SessionsRemain(message, needs_second_factor=True)
            cookie = _refresh_cookie(tokens)
            expect(200, send(LOGOUT, None, cookie))
            answer = send(_GRAPHQL, API_VERSION.body({}), _bearer_headers(tokens.get("token")))
            # Before 0.6.4, each lldap replica keeps its own list of invalidated tokens, but refresh
            # tokens are in the shared database. If the token still works and the refresh token does
            # not, the logout succeeded on another replica.
            if answer.status == 200 and is_password_refused(send(_REFRESH, None, cookie)):
                raise SessionsRemain(f"the logout of {user.username} has reached only one replica")
            expect(401, answer)
            return True

    def _authenticated(self, call: Call) -> Answer:
        login = self.login()
        answer = self._sender.send(call, login.headers)
        # lldap accepts the token before it refuses a password change, so a login would not help.
        if answer.status != 401 or is_password_refused(answer) or self._is_refused(call, login):
            return answer
        if call.path == _GRAPHQL:
            self._ended_generation = max(self._ended_generation, login.generation)
        renewed = self._login_after(login.generation)
        answer = self._sender.send(call, renewed.headers)
        if answer.status == 401 and not is_password_refused(answer):
            self._refused_generation = renewed.generation
        return answer

    def _is_refused(self, call: Call, login: Login) -> bool:
        """Return whether logging in again cannot fix the HTTP 401 that `call` received.

        That applies to an /auth endpoint if an earlier request was repeated with `login` and got a
        401 again. lldap's GraphQL endpoint sends a 401 only for a bad token, so a new login is
        worth trying there.
        """
        return call.path != _GRAPHQL and login.generation == self._refused_generation

    def _login_after(self, generation: int) -> Login:
        """Return a login that is newer than `generation`, and log in if there is none.

        If another thread is already logging in, wait for it and share its result or its exception.
        So twenty workers with a wrong password cause one failed login instead of twenty.
        """
        with self._lock:
            if self._newest is not None and self._newest.generation > generation:
                return self._newest
            under_way = self._under_way
            is_ours = self._under_way is None
            if under_way is None:
                under_way = self._under_way = Future()
        if is_ours:
            self._log_in(under_way)
        return under_way.result()

    def _log_in(self, under_way: Future[Login]) -> None:
        try:
            login = self._new_login()
        except BaseException as error:  # noqa: BLE001 - the future re-raises it in each waiter
            with self._lock:
                self._under_way = None
            under_way.set_exception(error)
        else:
            with self._lock:
                self._newest = login
                self._under_way = None
            under_way.set_result(login)

    def _new_login(self) -> Login:
        try:
            return self._request_login()
        except (LoginRefused, BadAnswer) as error:
            # A proxy may have replaced lldap's "wrong password" response with its own error page.
            may_be_refusal = isinstance(error, LoginRefused) or error.intercepted
            if not (may_be_refusal and self._retry_login()):
                raise
        return self._request_login()

    def _request_login(self) -> Login:
        with self._observed(self._observe_login, LOGIN):
            try:
                credentials = self._credentials()
            except Exception:
                self._verdict = _Verdict(None, is_accepted=False)
                raise
            call = Call(Asked(LOGIN), LOGIN, _login_body(credentials), MAX_AUTH_BYTES, write=False)
            self._refused = None
            try:
                tokens = _own_tokens(_object(call.asked, self._sender.send(call, _JSON)))
            except LoginRefused as error:
                error.username = credentials.username
                self._note_refusal(credentials, error)
                raise
            except BadAnswer as error:
                if is_intercepted_401(error):
                    error.args = (_INTERCEPTED_LOGIN,)
                    self._note_refusal(credentials, error)
                raise
            login = Login.of(self.generation + 1, credentials.username, tokens)
            self.last_known_to_end_sessions = _is_from_0_6_4_on(tokens["token"])
            self._verdict = _Verdict(credentials, is_accepted=True)
            return login

    def _note_refusal(self, credentials: Credentials, error: LldapError) -> None:
        # Store a copy of the error, because the copy does not keep the traceback alive.
        self._refused = credentials, copy.copy(error)
        self._verdict = _Verdict(credentials, is_accepted=False)

    @contextmanager
    def _observed(self, tell: Callable[[str, str, float], None], operation: str) -> Iterator[None]:
        """Report the outcome and the duration of the `with` block to the callback `tell`.

        The outcome is "ok", or the class name of the exception that the block raised.
        """
        began = self._clock.monotonic()
        try:
            yield
        except Exception as error:
            tell(operation, type(error).__name__, self._clock.monotonic() - began)
            raise
        tell(operation, "ok", self._clock.monotonic() - began)

    def _observe_login(self, operation: str, outcome: str, _seconds: float) -> None:
        self._metrics.observe_login(outcome)
        _LOG.debug("lldap %s: %s", operation, outcome)

    def _observe_call(self, operation: str, outcome: str, seconds: float) -> None:
        self._metrics.observe_call(operation, outcome, seconds)
        _LOG.debug("lldap %s: %s in %.3f s", operation, outcome, seconds)


def is_intercepted_401(error: Exception) -> bool:
    """Return whether `error` is the BadAnswer for an HTTP 401 from a proxy in front of lldap."""
    return isinstance(error, BadAnswer) and str(error) in {_INTERCEPTED_401, _INTERCEPTED_LOGIN}


def is_intercepted_login(error: Exception) -> bool:
    """Return whether a proxy has responded to the operator's own login with HTTP 401."""
    return isinstance(error, BadAnswer) and str(error) == _INTERCEPTED_LOGIN


def _object(asked: Asked, answer: Answer) -> dict[str, Any]:
    if answer.status != 200:
        raise http_error(asked, answer)
    return json_object(asked, answer) if answer.body else {}


def _needs_second_factor(tokens: Mapping[str, Any]) -> bool:
    return tokens.get("mfaRequired") is True


def _own_tokens(tokens: Mapping[str, Any]) -> Mapping[str, Any]:
    if _needs_second_factor(tokens):
        raise SecondFactorRequired("lldap asks the operator's account for a second factor")
    return tokens


def _is_from_0_6_4_on(token: Any) -> bool | None:  # noqa: ANN401 - any value of a JSON response
    """Return whether lldap 0.6.4 or later has issued this JWT, or None for any other value.

    lldap's API shows no version. But the change that made lldap end sessions also added the claim
    `refresh_token_hash` to its tokens.
    """
    try:
        _, payload, _ = token.split(".")
        claims = orjson.loads(base64.urlsafe_b64decode(f"{payload}=="))
        return claims.get("refresh_token_hash") is not None if claims["user"] else None
    except WRONG_SHAPE:
        return None


def _login_body(credentials: Credentials) -> bytes:
    return orjson.dumps({"username": credentials.username, "password": credentials.password})


def _bearer_headers(token: object) -> dict[str, str]:
    if not isinstance(token, str) or not _TOKEN.fullmatch(token):
        raise BadAnswer("lldap's login response has no valid token")
    return {**_JSON, "Authorization": f"Bearer {token}"}


def _refresh_cookie(tokens: Mapping[str, Any]) -> dict[str, str]:
    """Return the Cookie header that carries the refresh token from a login response.

    A refresh token ends with the user's id, which may contain spaces or non-ASCII characters.
    lldap's own header for the token accepts only ASCII and is trimmed, so a percent-encoded cookie
    is used instead.
    """
    token = tokens.get("refreshToken")
    if not isinstance(token, str):
        raise BadAnswer("lldap's login response has no refresh token")
    return {"Cookie": f"refresh_token={quote(token, safe='+')}"}
