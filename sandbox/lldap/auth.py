"""The /auth endpoints of the simulated lldap, which handle login, logout and passwords."""

import base64
import hashlib
import hmac
import threading
from collections.abc import Callable
from typing import NamedTuple, TypeVar

import orjson

from lldap.opaque import InvalidMessage, Version
from sandbox.lldap.errors import DomainError, Kind
from sandbox.lldap.exchange import NOT_FOUND, BodyError, Call, Response
from sandbox.lldap.opaque import LoginStart, OldRecordError, PasswordRecord, PasswordServer
from sandbox.lldap.sessions import Caller, Sessions, TokenError
from sandbox.lldap.store import Store
from sandbox.lldap.values import lower_ascii

Start = Callable[[str, bytes, PasswordRecord | None], LoginStart]
Result = TypeVar("Result")
_NOT_ALLOWED = Response.of_text(
    401, "Unauthorized: `Not authorized to change the user's password`", ()
)
# A real lldap encrypts the content of `server_data`, which adds a nonce, a length and a tag.
# The simulation prepends a signature of the same total size instead.
_SEAL_BYTES = 24 + 8 + 16
REGISTRATION_SECONDS = 30


class _Registration(NamedTuple):
    """The content of `server_data` between the two steps that set a password."""

    user_id: str
    caller_id: str
    expires_at: float
    password_date: str | None


class Auth:
    """The thread-safe handlers of the /auth endpoints.

    The handlers hold `lock` while they use the database, but not during the slow OPAQUE
    computations. `seal_key` signs `server_data`, the value that a client receives in the first step
    of an OPAQUE exchange and sends back in the second step.
    """

    def __init__(
        self,
        lock: threading.Lock,
        store: Store,
        sessions: Sessions,
        passwords: PasswordServer,
        seal_key: bytes,
    ) -> None:
        self._lock = lock
        self._store = store
        self._clock = store.clock
        self._sessions = sessions
        self._passwords = passwords
        self._seal_key = seal_key

    def simple_login(self, call: Call) -> Response:
        """Handle POST /auth/simple/login, which exchanges a username and password for tokens."""
        return self.begin_login(call)()

    def begin_login(self, call: Call) -> Callable[[], Response]:
        """Verify a login's password, and return a function that issues the login's tokens.

        Like a real lldap, that function does not look at the password again. So the tokens work
        even if the password was replaced in between.

        If the server uses OPAQUE 4.0 and the password was stored with 0.7, a successful login
        stores the password again with 4.0.
        """
        body = call.body()
        user_id = lower_ascii(body.text_of("username"))
        password = body.text_of("password")
        record = self._record(user_id)
        accepted = self._passwords.simple_login(user_id, password.encode(), record)
        if accepted is None:
            raise DomainError(Kind.AUTHENTICATION, f'for user "{user_id}"')

        def finish() -> Response:
            with self._lock:
                # Store the password in its upgraded OPAQUE format, unless another request has
                # changed the password while this login was being verified.
                if accepted is not record and self._store.password(user_id) is record:
                    self._store.set_password(user_id, accepted)
                refresh_token = self._sessions.refresh_token(user_id)
                token = self._sessions.token(refresh_token)
            return Response.of_json(200, {"token": token, "refreshToken": refresh_token})

        return finish

    def refresh(self, call: Call) -> Response:
        """Handle GET /auth/refresh, which exchanges a refresh token for a new JWT."""
        with self._lock:
            return Response.of_json(200, {"token": self._sessions.refresh(call.refresh_token())})

    def logout(self, call: Call) -> Response:
        """Handle GET /auth/logout, which revokes the refresh token and all of the user's JWTs."""
        with self._lock:
            self._sessions.log_out(call.refresh_token())
        return Response(200)

    def register_start(self, call: Call) -> Response:
        """Handle POST /auth/opaque/register/start, the first step of setting a password."""
        if (caller := self._caller(call)) is None:
            return _NOT_ALLOWED
        body = call.body()
        user_id = lower_ascii(body.text_of("username"))
        request = body.bytes_of("registration_start_request")
        # Like a real lldap, reject a malformed OPAQUE message before checking that the user exists.
        answer = _checked(lambda: self._passwords.registration_start(user_id, request))
        with self._lock:
            if not self._may_set_password(caller, user_id):
                return _NOT_ALLOWED
            expires_at = self._clock.now().timestamp() + REGISTRATION_SECONDS
            begun = _Registration(user_id, caller.user_id, expires_at, self._date(user_id))
        return self._sealed(orjson.dumps(tuple(begun)), "registration_response", answer)

    def register_finish(self, call: Call) -> Response:
        """Handle POST /auth/opaque/register/finish, which stores the new password.

        Before 0.6.4, the signed `server_data` of the first step is enough, and the request needs no
        JWT.
        """
        caller = self._caller(call)
        if caller is None and not self._store.is_before_0_6_4:
            return _NOT_ALLOWED
        body = call.body()
        data = body.bytes_of("server_data")
        upload = body.bytes_of("registration_upload")
        record = _checked(lambda: self._passwords.registration_finish(upload))
        seal = data[:_SEAL_BYTES]
        content = data[_SEAL_BYTES:]
        if not hmac.compare_digest(seal, self._seal(content)):
            raise DomainError(Kind.CRYPTO, "UnknownCryptoError")
        if (fields := orjson.loads(content)) is None:
            raise DomainError(Kind.AUTHENTICATION, "Invalid server data for registration")
        begun = _Registration(*fields)
        with self._lock:
            if caller and not self._store.is_before_0_6_4 and (why := self._refusal(begun, caller)):
                raise DomainError(Kind.AUTHENTICATION, why)
            self._store.set_password(begun.user_id, record)
        return Response(200)

    def _refusal(self, begun: _Registration, caller: Caller) -> str:
        """Return lldap's reason for refusing to finish a registration, or "" if there is none."""
        if self._clock.now().timestamp() >= begun.expires_at:
            return "Registration request expired; restart the password change"
        if caller.user_id != begun.caller_id:
            return "The registration request was started by another user"
        if not self._may_set_password(caller, begun.user_id):
            return "Not authorized to change the user's password"
        if self._date(begun.user_id) != begun.password_date:
            changed = "The password was changed since the registration was started"
            return f"{changed}; restart the password change"
        return ""

    def _caller(self, call: Call) -> Caller | None:
        try:
            with self._lock:
                return self._sessions.caller(call.bearer() or "")
        except TokenError:
            return None

    def _may_set_password(self, caller: Caller, user_id: str) -> bool:
        is_admin = Caller.of(user_id, self._sessions.groups(user_id)).is_admin
        return caller.may_set_password(user_id, of_admin=is_admin)

    def _date(self, user_id: str) -> str | None:
        return self._store.state.users.rows[user_id].columns.get("password_modified_date")

    def login_start(self, call: Call) -> Response:
        """Handle POST /auth/opaque/login/start, which neither requires nor issues a JWT."""
        try:
            return self._started(call, self._passwords.login_start)
        except OldRecordError:
            return Response.of_json(409, {"error_code": "opaque_v07_version"})

    def v07_login_start(self, call: Call) -> Response:
        """Handle POST /auth/opaque/v07/login/start, for a password stored with OPAQUE 0.7.

        This endpoint exists only after the server has been upgraded to OPAQUE 4.0.
        """
        if self._passwords.speaks is Version.V0_7:
            return NOT_FOUND
        return self._started(call, self._passwords.v07_login_start)

    def _started(self, call: Call, start: Start) -> Response:
        body = call.body()
        user_id = lower_ascii(body.text_of("username"))
        request = body.bytes_of("login_start_request")
        record = self._record(user_id)
        started = _checked(lambda: start(user_id, request, record))
        return self._sealed(b"null", "credential_response", started.response)

    def _sealed(self, content: bytes, field: str, message: bytes) -> Response:
        server_data = base64.b64encode(self._seal(content) + content).decode()
        encoded = base64.b64encode(message).decode()
        return Response.of_json(200, {"server_data": server_data, field: encoded})

    def _seal(self, content: bytes) -> bytes:
        return hmac.digest(self._seal_key, content, hashlib.sha512)[:_SEAL_BYTES]

    def _record(self, user_id: str) -> PasswordRecord | None:
        with self._lock:
            return self._store.password(user_id)


def _checked(answer: Callable[[], Result]) -> Result:
    try:
        return answer()
    except InvalidMessage as error:
        raise BodyError(str(error)) from None
