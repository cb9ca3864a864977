"""Login sessions of the simulated lldap: JWTs, refresh tokens and the privileges of a caller."""

import base64
import hashlib
import hmac
import random
import uuid
from collections.abc import Iterable
from dataclasses import dataclass

import orjson

from sandbox.lldap.errors import DomainError, Kind, RefusedError
from sandbox.lldap.store import Clock, State, Store, Tokens
from sandbox.lldap.values import lower_ascii

TOKEN_SECONDS = 24 * 3600
REFRESH_SECONDS = 30 * TOKEN_SECONDS


class TokenError(Exception):
    """A bearer token was rejected. The message gives the cause, such as "Expired JWT"."""


@dataclass(frozen=True, slots=True)
class Caller:
    """The authenticated user who sent a request, and that user's privileges in lldap."""

    user_id: str
    is_admin: bool
    manages_passwords: bool
    reads_all: bool

    @classmethod
    def of(cls, user_id: str, groups: Iterable[str]) -> "Caller":
        """Return a Caller with the privileges that lldap gives to a member of `groups`."""
        names = {group.lower() for group in groups}
        admin = "lldap_admin" in names
        manager = admin or "lldap_password_manager" in names
        return cls(user_id, admin, manager, manager or "lldap_strict_readonly" in names)

    def may_set_password(self, user_id: str, *, of_admin: bool) -> bool:
        """Return whether the caller may set the password of `user_id`.

        `of_admin` says whether `user_id` is an admin. A password manager may not set an admin's
        password.
        """
        manages = self.manages_passwords and not of_admin
        return self.is_admin or manages or self.user_id == user_id


@dataclass(frozen=True, slots=True)
class Request:
    """The context that every GraphQL resolver receives: the database and the authenticated user.

    Use it only while holding the lock of the `Lldap` server.
    """

    store: Store
    caller: Caller

    @property
    def state(self) -> State:
        """The contents of the simulated lldap's database."""
        return self.store.state

    def require(self, allowed: bool, what: str) -> None:
        """Raise RefusedError with the message "Unauthorized <what>" unless `allowed` is true."""
        if not allowed:
            raise RefusedError(f"Unauthorized {what}")


class Sessions:
    """Issues and verifies JWTs and refresh tokens. Callers must hold the `Lldap` server's lock.

    A JWT contains the user's groups, so a new privilege takes effect only with a new JWT. Before
    0.6.4, that is also true of a lost privilege. From 0.6.4 on, lldap accepts only a JWT that its
    database lists, and ignores the groups that the user has left since.
    """

    def __init__(self, store: Store, clock: Clock, rng: random.Random) -> None:
        self._store = store
        self._clock = clock
        self._rng = rng
        self._secret = rng.randbytes(32)
        self._logged_out: set[str] = set()

    def restart(self) -> None:
        """Reload the set of revoked JWTs from the database, as lldap does when it starts.

        The database keeps no tokens of deleted users, so an lldap before 0.6.4 accepts their
        revoked JWTs again.
        """
        records = self._store.state.tokens.values()
        self._logged_out = {token_id for each in records for token_id in each.logged_out}

    def token(self, refresh_token: str) -> str:
        """Issue a JWT for the owner of a valid refresh token."""
        text, user_id = _split(refresh_token)
        now = int(self._clock.now().timestamp())
        token_id = str(uuid.UUID(bytes=self._rng.randbytes(16), version=4))
        claims = {
            "exp": now + TOKEN_SECONDS,
            "iat": now,
            "jti": token_id,
            "user": user_id,
            "groups": self.groups(user_id),
        }
        if not self._store.is_before_0_6_4:
            claims["refresh_token_hash"] = _hashed(text)
        self._store.state.tokens.setdefault(user_id, Tokens()).issued.add(token_id)
        signed = f"{_encoded({'alg': 'HS512'})}.{_encoded(claims)}"
        return f"{signed}.{self._signature(signed)}"

    def refresh_token(self, user_id: str) -> str:
        """Issue a refresh token, which consists of a random string, a "+" and the user ID."""
        text = self._rng.randbytes(50).hex()
        tokens = self._store.state.tokens.setdefault(user_id, Tokens())
        tokens.refresh_expiries[_hashed(text)] = self._clock.now().timestamp() + REFRESH_SECONDS
        return f"{text}+{user_id}"

    def refresh(self, refresh_token: str | None) -> str:
        """Issue a new JWT for the owner of a refresh token."""
        text, user_id = _split(refresh_token)
        tokens = self._store.state.tokens.get(user_id, Tokens())
        if tokens.refresh_expiries.get(_hashed(text), 0.0) < self._clock.now().timestamp():
            raise DomainError(Kind.AUTHENTICATION, "Invalid refresh token")
        return self.token(f"{text}+{user_id}")

    def log_out(self, refresh_token: str | None) -> None:
        """Revoke `refresh_token` and all JWTs of its user. Other refresh tokens stay valid."""
        text, user_id = _split(refresh_token)
        tokens = self._store.state.tokens.get(user_id, Tokens())
        tokens.refresh_expiries.pop(_hashed(text), None)
        tokens.logged_out |= tokens.issued
        self._logged_out |= tokens.issued

    def groups(self, user_id: str) -> list[str]:
        """Return the names of the user's groups. Raises DomainError for an unknown user."""
        state = self._store.state
        if user_id not in state.users.rows:
            raise DomainError(Kind.NOT_FOUND, user_id)
        groups = [state.groups.rows[group_id] for group_id in state.users.rows[user_id].links]
        return [group.columns["display_name"] for group in groups]

    def caller(self, token: str) -> Caller:
        """Verify a JWT, and return its user and privileges.

        Raises TokenError if the JWT is invalid, expired or revoked.
        """
        signed, _, signature = token.rpartition(".")
        if not hmac.compare_digest(signature.encode(), self._signature(signed).encode()):
            raise TokenError("Invalid JWT")
        claims = orjson.loads(base64.urlsafe_b64decode(signed.partition(".")[2] + "=="))
        if claims["exp"] < self._clock.now().timestamp():
            raise TokenError("Expired JWT")
        if claims["jti"] in self._logged_out:
            raise TokenError("JWT was logged out")
        user_id = claims["user"]
        if self._store.is_before_0_6_4:
            return Caller.of(user_id, claims["groups"])
        tokens = self._store.state.tokens.get(user_id, Tokens())
        if claims["jti"] not in tokens.issued or claims["jti"] in tokens.logged_out:
            raise TokenError("JWT was logged out")
        return Caller.of(user_id, set(claims["groups"]).intersection(self.groups(user_id)))

    def _signature(self, signed: str) -> str:
        digest = hmac.digest(self._secret, signed.encode(), hashlib.sha512)
        return base64.urlsafe_b64encode(digest).rstrip(b"=").decode()


def _encoded(value: object) -> str:
    return base64.urlsafe_b64encode(orjson.dumps(value)).rstrip(b"=").decode()


def _hashed(text: str) -> int:
    return int.from_bytes(hashlib.blake2b(text.encode(), digest_size=8).digest())


def _split(refresh_token: str | None) -> tuple[str, str]:
    text, plus, user_id = (refresh_token or "").partition("+")
    if not plus:
        which = "Missing" if refresh_token is None else "Invalid"
        raise DomainError(Kind.AUTHENTICATION, f"{which} refresh token")
    return text, lower_ascii(user_id)
