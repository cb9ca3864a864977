"""Checks that lldap can be worked with, and keeps its cache up to date."""

import threading
from collections import deque
from collections.abc import Callable, Iterable

from controller.dispatch.gate import CHECK_SECONDS
from controller.process.clock import Clock
from lldap import Client, LoginRefused, Mirror, NotAdmin, NotFound, Session
from lldap.differences import Differences
from lldap.names import LLDAP_ADMIN

LONGEST_LOGIN_PAUSE = 120.0  # Each refused login costs lldap a key stretching and lines of its log.


class Connection:
    """Asks lldap whether it can be worked with, and what is in it.

    It is thread-safe, and makes one bulk read at a time.

    `expected` gives ids of users that are probably in lldap: with them the bulk read of many users
    is quicker. `on_differences` is told what others have changed. `on_replaced` is called when
    another lldap answers than before, such as one with an empty database. `on_refresh` is called
    after each bulk read that is no poll.
    """

    def __init__(
        self,
        session: Session,
        client: Client,
        mirror: Mirror,
        *,
        expected: Callable[[], Iterable[str]],
        on_differences: Callable[[Differences], None],
        on_replaced: Callable[[], None],
        on_refresh: Callable[[], None],
        clock: Clock,
    ) -> None:
        self._session = session
        self._client = client
        self._mirror = mirror
        self._expected = expected
        self._on_differences = on_differences
        self._on_replaced = on_replaced
        self._on_refresh = on_refresh
        self._clock = clock
        self._is_admin = True  # as far as it is known
        self._refused_since: float | None = None
        self._next_login_at = 0.0
        self._reading = threading.Lock()  # guards the writes of all below
        self._server: str | None = None  # the uuid of lldap_admin at the last refresh
        self._durations: deque[float] = deque(maxlen=2)
        self.read_at = clock.monotonic()
        """When the last bulk read ended."""
        self.photos_read_at = self.read_at
        """When the last bulk read with all attributes ended."""
        self.photo_bytes = 0
        """How many bytes a poll without photos saves."""
        self.read_seconds = 0.0
        """How long the quicker of the last two bulk reads took: one slow read may be chance."""

    def check(self) -> None:
        """Raise if the operator lacks its rights, and read all of lldap if it is another one."""
        if self._clock.monotonic() < self.read_at + CHECK_SECONDS:
            return  # A bulk read has just shown both.
        if self._require_admin() != self._server:
            self.refresh()

    def probe(self) -> None:
        """Raise unless work can go on; then the mirror shows the whole of lldap as it is now.

        A new login, whose token has the roles as they are now, and the operator's own groups. An
        account that was seen to lack its rights is not logged in again and again until it has
        them: lldap answers for its groups from the database, whatever the token says.

        After a refused login the pause doubles, until the password in the Secret changes.
        """
        now, refusal = self._clock.monotonic(), self._session.refusal()
        if refusal is None or self._refused_since is None:
            self._refused_since = now
        elif now < self._next_login_at:
            raise refusal
        self._next_login_at = now + min(now - self._refused_since, LONGEST_LOGIN_PAUSE)
        if not self._is_admin:
            self._require_admin()
        self._session.renew()
        self._refused_since = None
        self._require_admin()
        self._refresh(lambda _: None)  # Every object is compared when the gate opens.

    def refresh(self) -> None:
        """Read all of lldap into the mirror. Changes that are made meanwhile are kept."""
        self._refresh(self._on_differences)

    def poll(self, *, photos: bool = True) -> None:
        """Do the same without the work that follows a refresh, such as testing passwords."""
        with self._reading:
            began = self._clock.monotonic()
            differences = self._mirror.poll(self._client, self._expected(), photos=photos)
            self._note_read(began, photos=photos)
            if self._mirror.server_uuid == self._server:
                self._on_differences(differences)
                return
        self.refresh()

    def _refresh(self, on_differences: Callable[[Differences], None]) -> None:
        with self._reading:
            began = self._clock.monotonic()
            refreshed = self._mirror.refresh(self._client, self._expected())
            self._note_read(began)
            before, self._server = self._server, self._mirror.server_uuid
            self._on_refresh()
            if before == self._server:
                on_differences(refreshed.differences)
        if before not in {None, self._server}:
            self._on_replaced()

    def _note_read(self, began: float, *, photos: bool = True) -> None:
        self.read_at, self.photo_bytes = self._clock.monotonic(), self._client.photo_bytes
        if photos:
            self.photos_read_at = self.read_at
        self._durations.append(self.read_at - began)
        self.read_seconds = min(self._durations)

    def _require_admin(self) -> str:
        """Return the uuid of lldap_admin, by the operator's own groups as they are now."""
        try:
            uuid = self._client.own_group_uuids().get(LLDAP_ADMIN)
        except NotFound:  # A token outlives its account.
            own = self._session.login().username
            raise LoginRefused(f"lldap has no account {own}", username=own) from None
        self._is_admin = uuid is not None
        if uuid is None:
            raise NotAdmin(f"the operator's own account is not in {LLDAP_ADMIN}")
        return uuid
