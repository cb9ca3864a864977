"""Checks that lldap is usable, and keeps the mirror (the in-memory copy of lldap) up to date."""

import threading
from collections import deque
from collections.abc import Callable, Iterable

from controller.configuration.config import CredentialsError
from controller.dispatch.gate import CHECK_SECONDS
from controller.dispatch.ownlogin import OwnLogin
from controller.process.clock import Clock
from lldap import Client, LldapError, LoginRefused, Mirror, NotAdmin, NotFound, Session
from lldap.differences import Differences
from lldap.names import LLDAP_ADMIN


class Connection:
    """Checks the operator's access to lldap, and reads all of lldap into the in-memory mirror.

    The class is thread-safe. Only one bulk read (a read of all of lldap) runs at a time.

    - `expected` returns the ids of users that probably exist in lldap. Knowing the ids speeds up a
      bulk read of many users.
    - `on_differences` receives the changes that reads have found in lldap, which other clients have
      normally made. It is not called by `probe`, or for a read that finds a different installation.
    - `on_replaced` is called when lldap turns out to be a different installation than before, for
      example after its database was lost.
    - `on_refresh` is called after each successful bulk read, except for the reads that `poll` makes
      itself.
    """

    def __init__(
        self,
        session: Session,
        client: Client,
        mirror: Mirror,
        *,
        login: OwnLogin,
        expected: Callable[[], Iterable[str]],
        on_differences: Callable[[Differences], None],
        on_replaced: Callable[[], None],
        on_refresh: Callable[[], None],
        clock: Clock,
    ) -> None:
        self._session = session
        self._login = login
        self._client = client
        self._mirror = mirror
        self._expected = expected
        self._on_differences = on_differences
        self._on_replaced = on_replaced
        self._on_refresh = on_refresh
        self._clock = clock
        # The operator's account is assumed to be in lldap_admin until a check shows otherwise.
        self._is_admin = True
        # Whether the session's token is known to carry the privileges of lldap_admin.
        self._has_admin_token = False
        # Whether lldap has been unusable, and no probe has read all of it since.
        self._needs_read = True
        # This lock is held during a bulk read, and guards writes to the attributes below.
        self._reading = threading.Lock()
        # The uuid of the group lldap_admin at the last refresh identifies the lldap installation.
        self._server: str | None = None
        self._durations: deque[float] = deque([0.0], maxlen=2)
        self.read_at = clock.monotonic()
        """The monotonic time at which the last successful bulk read of lldap ended.

        Before the first read, it is the time at which this object was created.
        """
        self.photos_read_at = self.read_at
        """Like `read_at`, but counting only the bulk reads that asked for all users' photos."""
        self.photo_bytes = 0
        """The number of bytes that a poll of lldap can save by not downloading users' photos."""
        self.read_seconds = 0.0
        """The duration of the faster of the last two successful bulk reads, or 0 before the second.

        Slow reads lengthen the poll interval, but one slow read alone does not. That includes the
        first read, which has to find all accounts and so can cost far more than a poll.
        """

    def check(self) -> None:
        """Verify that the operator is still an admin of the same lldap installation.

        Raises NotAdmin if the operator's account has left lldap_admin. If lldap has been replaced
        by another installation, all of lldap is read again. The check is skipped for CHECK_SECONDS
        after a successful bulk read.
        """
        if self._clock.monotonic() < self.read_at + CHECK_SECONDS:
            # A recent bulk read has already verified the privileges and identified the server.
            return
        if self._require_admin() != self._server:
            self.refresh()

    def probe(self) -> None:
        """Log in, verify the operator's admin privileges, and read all of lldap into the mirror.

        Raises if lldap is not usable. A new login is needed because a token lacks the privileges
        that the account got after the token was issued.

        If `check` or `probe` last found the account outside lldap_admin, its groups are checked
        first with the old token, which avoids a login at every probe. This works because lldap
        reads an account's groups from its database and not from the token.

        If lldap refuses the new login, the probe goes on with the old token, provided that the
        token is an admin's. Otherwise a wrong password and a restart of lldap would together stop
        all lock-outs.

        After a time-out, the probe does no more than `check`, because a login and a read of all of
        lldap could overload lldap again. The probe then reads all of lldap only if an earlier probe
        failed to do so, or if lldap has been replaced by another installation.
        """
        if not (self._session.was_overloaded and self._has_admin_token):
            self._needs_read = True
            self._log_in()
        server = self._require_admin()
        self._has_admin_token = True
        if self._needs_read or server != self._server:
            # The differences can be ignored, because every object is enqueued after a probe.
            self._refresh(lambda _: None)
            self._needs_read = False

    def _log_in(self) -> None:
        # After a refusal, the old token may have expired. A request with it would then cause a
        # login that bypasses the back-off.
        if not self._is_admin and self._session.refusal() is None:
            self._require_admin()
        try:
            self._login.renew()
        except (LldapError, CredentialsError):
            if not (self._has_admin_token and self._session.relies_on_old_token()):
                raise

    def refresh(self) -> None:
        """Read all of lldap into the mirror, keeping updates that workers store during the read."""
        self._refresh(self._on_differences)

    def poll(self, *, photos: bool = True) -> None:
        """Read all of lldap into the mirror, and report the differences to `on_differences`.

        Unlike `refresh`, a poll triggers no follow-up work, such as verifying passwords again. If
        the poll finds that lldap has been replaced by another installation, a refresh follows.
        """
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
        self.read_at = self._clock.monotonic()
        self.photo_bytes = self._client.photo_bytes
        if photos:
            self.photos_read_at = self.read_at
        self._durations.append(self.read_at - began)
        self.read_seconds = min(self._durations)

    def _require_admin(self) -> str:
        """Read the groups of the operator's account, and return the uuid of the group lldap_admin.

        Raises NotAdmin if the account is not in that group.
        """
        try:
            uuid = self._client.own_group_uuids().get(LLDAP_ADMIN)
        except NotFound:
            # The operator's account was deleted, but an lldap before 0.6.4 accepts its token.
            self._has_admin_token = False
            own = self._session.login().username
            raise LoginRefused(f"lldap has no account {own}", username=own) from None
        self._is_admin = uuid is not None
        if uuid is None:
            self._has_admin_token = False
            raise NotAdmin(f"the operator's own account is not in {LLDAP_ADMIN}")
        return uuid
