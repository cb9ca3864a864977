"""Passwords over HTTP: registered so that they work, proved without a session.

- `Passwords.set_password` returns when it is shown that the user can log in: a server takes a
  registration of the wrong version with no error, and may be upgraded at any moment.
- `Passwords.has_password` changes nothing, and leaves no session and no token behind.
- `Passwords.end_sessions` ends the tokens of a user whose password is known.
- `check_password` and `password_warnings` look at the bytes alone and call nobody.
- No password is in an exception, a repr or a log. No threads; deadlines are the session's.
"""

import base64
import enum
import itertools
import unicodedata
from collections.abc import Callable, Iterable, Mapping
from typing import Any, Protocol, TypeVar

from lldap.classify import REGISTER_START
from lldap.errors import Conflict, LldapError, Unsupported
from lldap.names import user_key
from lldap.opaque import Client, InvalidMessage, KeptKey, Version
from lldap.session import Credentials, Session

LOGIN_START = "/auth/opaque/login/start"
OLD_LOGIN_START = "/auth/opaque/v07/login/start"

MAX_BYTES = 4096
ADVISED_CHARACTERS = 8

_T = TypeVar("_T")
_BLANK_LETTERS = ("FILLER", "VARIATION SELECTOR", "GRAPHEME JOINER", "PATTERN BLANK")
_ATTEMPTS = 2
_OLD_RECORD_CODE = "opaque_v07_version"


class PasswordRejected(Exception):  # noqa: N818 - as in lldap.errors
    """The value cannot be a password; the text is the reason, and never quotes the value."""


class PasswordNotConfirmed(LldapError):  # noqa: N818 - as in lldap.errors
    """What was registered or proved does not show whether the user can log in. Try again."""


class UnsupportedServer(Unsupported):
    """The server speaks neither version: no password may be registered there."""


class PasswordWarning(enum.Enum):
    """Why a password that is accepted may not be the one that was meant."""

    TRAILING_NEWLINE = "the password ends with a newline, which then is part of it"
    SHORT = f"the password has fewer than {ADVISED_CHARACTERS} characters"
    SEVERAL_LINES = "the password has several lines, which all are part of it"
    OUTER_SPACE = "the password begins or ends with a space, which then is part of it"
    INVISIBLE = (
        "the password has an invisible character, such as a tab, a no-break or zero-width space "
        "or a byte order mark: type it anew instead of pasting it"
    )
    NOT_COMPOSED = (
        "the password has a letter in another Unicode form than keyboards type (NFC), such as "
        "a separate accent: type it anew instead of pasting it"
    )


def check_password(value: bytes) -> None:
    """PasswordRejected unless people can type `value`: UTF-8, 1 to 4,096 bytes."""
    if not value:
        raise PasswordRejected("the password is empty")
    if len(value) > MAX_BYTES:
        raise PasswordRejected(f"the password has {len(value)} bytes, more than {MAX_BYTES}")
    if _text(value) is None:
        raise PasswordRejected("the password is not UTF-8 text")


def password_warnings(value: bytes) -> tuple[PasswordWarning, ...]:
    """What is odd about a password that passes `check_password`."""
    text = _text(value) or ""
    line = text.rstrip("\r\n")
    found = {
        PasswordWarning.TRAILING_NEWLINE: line != text,
        PasswordWarning.SHORT: len(text) < ADVISED_CHARACTERS,
        PasswordWarning.SEVERAL_LINES: "\n" in line or "\r" in line,
        PasswordWarning.OUTER_SPACE: line != line.strip(" "),
        PasswordWarning.INVISIBLE: any(map(_is_invisible, set(line) - set(" \r\n"))),
        PasswordWarning.NOT_COMPOSED: not unicodedata.is_normalized("NFC", line),
    }
    return tuple(warning for warning, applies in found.items() if applies)


def _is_invisible(character: str) -> bool:
    if unicodedata.category(character) in {"Cc", "Cf", "Zs", "Zl", "Zp"}:
        return True
    return any(word in unicodedata.name(character, "") for word in _BLANK_LETTERS)


def _text(value: bytes) -> str | None:
    """The value as text. Its UnicodeDecodeError would carry the password, so it ends here."""
    try:
        return value.decode()
    except UnicodeDecodeError:
        return None


class AuthEndpoints(Protocol):
    """Sends requests to lldap's paths under /auth. It is thread-safe."""

    def post(
        self, path: str, body: Mapping[str, Any], *, authenticated: bool, write: bool
    ) -> dict[str, Any]:
        """The JSON of an answer 200, {} when that has no body; all else is an error.

        HTTP 409 is Conflict with lldap's error code.
        """


class Logins(Protocol):
    """Logs the operator in to lldap. It is thread-safe."""

    def login(self) -> object:
        """The login in force, made if there is none."""

    def renew(self) -> object:
        """A new login, with the password file read again."""


class PasswordSession(AuthEndpoints, Logins, Protocol):
    """What registering and proving passwords needs of a session."""


def _required(name: str, value: _T | None, by_other_name: _T | None = None) -> _T:
    """An argument that has a default only because an argument has two names."""
    value = by_other_name if value is None else value
    if value is None:
        raise TypeError(f"the argument {name} is missing")
    return value


class PasswordExchange:
    """Registers and proves passwords in the version that the caller names. It is thread-safe.

    Raises InvalidMessage for an answer that is none of the protocol, and what the session raises.
    """

    def __init__(
        self,
        session: AuthEndpoints | None = None,
        clients: Iterable[Client] | None = None,
        *,
        endpoints: AuthEndpoints | None = None,
    ) -> None:
        """`endpoints` is another name for `session`."""
        self._session = _required("session", session, endpoints)
        self._clients = {client.version: client for client in _required("clients", clients)}

    def register(self, username: str, password: bytes, version: Version, kept: KeptKey) -> None:
        """Register `password`. The server takes it in either version: prove it afterwards.

        When the answer to the last message is lost, the outcome is not known.
        """
        registration = self._clients[version].begin_registration(password, kept)
        start = {
            "username": user_key(username),
            "registration_start_request": _encoded(registration.request),
        }
        answer = self._session.post(REGISTER_START, start, authenticated=True, write=False)
        upload = registration.finish(decoded_field(answer, "registration_response"))
        finish = {
            "server_data": _field(answer, "server_data"),
            "registration_upload": _encoded(upload),
        }
        path = "/auth/opaque/register/finish"
        self._session.post(path, finish, authenticated=True, write=True)

    def prove(
        self,
        username: str,
        password: bytes,
        version: Version,
        kept: KeptKey,
        *,
        by_old_record: bool = True,
    ) -> bool:
        """Whether `password` is the stored one, in `version`.

        A server that was upgraded asks for a proof in 0.7 while the user's record still is of 0.7.
        """
        try:
            return self._proof(LOGIN_START, username, password, version, kept)
        except Conflict as conflict:
            if conflict.error_code != _OLD_RECORD_CODE:
                raise
        return by_old_record and self._proof(
            OLD_LOGIN_START, username, password, Version.V0_7, kept
        )

    def prove_current(
        self, username: str, password: bytes, version: Version, kept: KeptKey
    ) -> bool:
        """As `prove`, but neither an old record nor an answer that is not understood proves it."""
        try:
            return self.prove(username, password, version, kept, by_old_record=False)
        except InvalidMessage:
            return False

    def _proof(
        self, path: str, username: str, password: bytes, version: Version, kept: KeptKey
    ) -> bool:
        proof = self._clients[version].begin_proof(password, kept)
        start = {"username": user_key(username), "login_start_request": _encoded(proof.request)}
        answer = self._session.post(path, start, authenticated=False, write=False)
        return proof.check(decoded_field(answer, "credential_response"))


def _encoded(message: bytes) -> str:
    return base64.b64encode(message).decode("ascii")


def decoded_field(answer: dict[str, Any], name: str) -> bytes:
    """Return a binary field of an answer. Raises InvalidMessage if it is missing or malformed."""
    try:
        return base64.b64decode(_field(answer, name), validate=True)
    except ValueError:
        raise InvalidMessage(f"{name} in the server's answer is not base64") from None


def _field(answer: dict[str, Any], name: str) -> str:
    value = answer.get(name)
    if not isinstance(value, str):
        raise InvalidMessage(f"the server's answer has no text {name}")
    return value


class OwnCredentials:
    """Hands credentials to the session's logins and remembers the last. It is thread-safe.

    Give it to the session as its `credentials`: it then knows what the newest login used. If a
    login since was refused it knows that one's, and the next login will be refused too.
    """

    def __init__(self, read: Callable[[], Credentials]) -> None:
        """`read` gives the credentials as they are now; it may raise."""
        self._read = read
        self._last: Credentials | None = None

    def __call__(self) -> Credentials:
        """The credentials as they are now."""
        self._last = credentials = self._read()
        return credentials

    @property
    def last(self) -> Credentials:
        """Those of the newest login; only after a login."""
        assert self._last is not None, "the session does not read its credentials here"
        return self._last


class ServerVersion:
    """Finds the server's version by proofs of the operator's own password. It is thread-safe.

    The server has just accepted that password, so exactly the version that it speaks proves it;
    it may be upgraded at any time, so only a proof that began after something shows anything
    about it.
    """

    def __init__(
        self,
        session: Logins | None = None,
        credentials: OwnCredentials | None = None,
        exchange: PasswordExchange | None = None,
        *,
        logins: Logins | None = None,
    ) -> None:
        """`logins` is another name for `session`."""
        self._session = _required("session", session, logins)
        self._credentials = _required("credentials", credentials)
        self._exchange = _required("exchange", exchange)
        self._moments = itertools.count(1)
        self._last_proof: tuple[int, Version] | None = None  # when it began, and what it found
        self._last_found: Version | None = None
        self._kept = KeptKey()

    def current(self) -> Version:
        """The version that was found last; looks for it the first time. Raises as `find`."""
        return self._last_found or self.find()

    def moment(self) -> int:
        """Now, in the order of moments: what happened before is over."""
        return next(self._moments)

    def found_after(self, moment: int) -> Version:
        """The version, by an own proof that began after `moment`. Raises as `find`."""
        proof = self._last_proof
        if proof is None or proof[0] < moment:
            proof = self._last_proof = (self.moment(), self.find())
        return proof[1]

    def find(self) -> Version:
        """The version, by an own proof that begins now.

        A failed one counts only after a new login: the password may have been changed, or an
        upgraded server may still hold the account's record of before, which it re-encodes at the
        account's next login.

        Raises UnsupportedServer, and what the session raises.
        """
        for log_in in (self._session.login, self._session.renew):
            log_in()
            for version in sorted(Version, key=lambda each: each is not self._last_found):
                own = self._credentials.last
                password = own.password.encode()
                if self._exchange.prove_current(own.username, password, version, self._kept):
                    self._last_found = version
                    return version
        self._last_found = None
        versions = " nor ".join(each.value for each in Version)
        raise UnsupportedServer(
            f"lldap speaks neither OPAQUE {versions} with the operator's own account: "
            "passwords need a release of lldap that this operator knows"
        )


class Passwords:
    """Registers and proves the passwords of users other than the operator. It is thread-safe.

    User names are lower-cased as lldap does it. What the session raises passes through, and so
    do UnsupportedServer and InvalidMessage. Raises PasswordNotConfirmed if lldap is upgraded, or
    the password changed by somebody else, again and again.
    """

    def __init__(
        self, session: PasswordSession, credentials: OwnCredentials, clients: Iterable[Client]
    ) -> None:
        """`credentials` are those that `session` logs in with."""
        self._session = session
        self._exchange = PasswordExchange(session, clients)
        self._server = ServerVersion(session, credentials, self._exchange)

    def set_password(
        self, username: str, password: bytes, *, registered: Callable[[], None] = lambda: None
    ) -> Version:
        """Register `password`, so that it is shown that the user can log in with it.

        It counts only after a proof of it and a proof of the operator's own password that began
        after the registration, both in the version used: a server may be upgraded at any time.
        Else the version is found anew and the password is registered once more.

        Returns the version that it was registered in.

        `registered` is called after a registration and before its proof: the date that it reads
        of the account is that of a password which then was proved.

        Raises PasswordRejected before anything is sent. After any other error the password may be
        registered or not: prove it.
        """
        check_password(password)

        def registers(version: Version) -> Version | None:
            kept = KeptKey()
            self._exchange.register(username, password, version, kept)
            registered()
            is_proved = self._exchange.prove_current(username, password, version, kept)
            return version if is_proved else None

        return self._settled(username, registers)

    def has_password(self, username: str, password: bytes) -> bool:
        """Whether the user can log in with `password`; makes no session and changes nothing.

        False for another password, for a user without one, and for one that was registered in a
        version that the server does not speak.
        """
        kept = KeptKey()

        def proved(version: Version) -> bool:
            return self._exchange.prove(username, password, version, kept)

        return self._settled(username, proved)

    def is_misregistered(self, username: str, password: bytes) -> bool:
        """Whether `password` was registered in the version that the server does not speak.

        Its user cannot log in with it, and a proof in the server's own version fails. It cannot
        be seen on a server that speaks 0.7, where it is False.
        """
        kept = KeptKey()

        def proved(version: Version) -> bool:
            return self._exchange.prove(username, password, version, kept)

        def proved_in_another_alone(version: Version) -> bool:
            return not proved(version) and any(
                proved(each) for each in Version if each is not version
            )

        return self._settled(username, proved_in_another_alone)

    def end_sessions(self, user_id: str, password: bytes) -> bool:
        """End all tokens of the user by logging in as it and out. False: not its password.

        Its refresh tokens stay, and give new tokens with the groups that it has then. If the user
        is deleted afterwards, lldap takes its tokens again after a restart, until they expire.

        Raises Refused for the operator's own account. It is safe to repeat after any error.
        """
        if not isinstance(self._session, Session):
            raise TypeError("only a lldap.Session can end sessions")
        text = _text(password)
        return text is not None and self._session.log_out_user(Credentials(user_id, text))

    def _settled(self, username: str, ask: Callable[[Version], _T | None]) -> _T:
        """What `ask` answers in the version that the server still speaks after it."""
        version = self._server.current()
        for _ in range(_ATTEMPTS):
            answer = ask(version)
            found = self._server.find()
            if answer is not None and found is version:
                return answer
            version = found
        raise PasswordNotConfirmed(
            f"lldap does not confirm the password of {username}: {_ATTEMPTS} times its version of "
            "OPAQUE changed, or the password itself"
        )
