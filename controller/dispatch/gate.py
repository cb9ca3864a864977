"""Stops work while lldap is down: one thread asks lldap again, not every object."""

import logging
import random
import threading
from collections.abc import Callable, Collection, Iterable

from controller.api.reasons import Reason
from controller.harness import UNTIL_WOKEN, ReasonedError, fail
from controller.process.clock import Clock
from lldap import Client, Mirror, NotAdmin, Session
from lldap.names import LLDAP_ADMIN

PROBE_SECONDS = (1.0, 5.0)  # between two probes: soon after a restart, yet no storm of logins
CHECK_SECONDS = 5.0  # while open: an lldap that was replaced, or rights that are gone

_LOG = logging.getLogger("controller.dispatch.gate")

WorkKey = tuple[str, str]  # kind, namespace/name


class Gate:
    """Open or closed, and who waits. It is thread-safe.

    It starts closed: the first good probe opens it. `probe` logs in, checks the operator's own
    rights and reads the mirror anew; `check`, every few seconds while it is open, looks whether it
    is the same lldap and the rights are there; both raise when work cannot go on. `opened` is told
    the keys that waited, outside the lock. `explain` makes the reason of a probe's error; one that
    it does not know is the cause of what it makes.
    """

    def __init__(
        self,
        probe: Callable[[], None],
        check: Callable[[], None],
        *,
        explain: Callable[[Exception], ReasonedError],
        opened: Callable[[Collection[WorkKey]], None],
        clock: Clock,
        random: random.Random,
    ) -> None:
        self._probe = probe
        self._check = check
        self._explain = explain
        self._opened = opened
        self._clock = clock
        self._random = random
        self.probed = False  # whether the first probe has ended, well or not
        self._looked = clock.monotonic()  # when the last probe or check ended
        self._opened_at = clock.monotonic()
        self._wake: Callable[[], None] = lambda: None
        self._lock = threading.Lock()  # guards the next two
        self._closed: ReasonedError | None = fail(
            Reason.LLDAP_UNAVAILABLE, "lldap was not reached yet since the operator started"
        )
        self._waiting: set[WorkKey] = set()

    def on_close(self, wake: Callable[[], None]) -> None:
        """`wake` is called when `step` should run at once: most broken connections are one alone.

        Not so soon after it has opened: a connection that comes and goes would make a probe, which
        reads all of lldap, of every error.
        """
        self._wake = wake

    @property
    def is_open(self) -> bool:
        """Whether lldap can be worked with."""
        return self._closed is None

    def check(self, key: WorkKey) -> None:
        """Return if lldap can be worked with, else raise why not. `key` is queued when it can."""
        with self._lock:
            closed = self._closed
            if closed is None:
                return
            self._waiting.add(key)
        raise ReasonedError(closed.reason, closed.message, after=UNTIL_WOKEN)

    def wait(self, key: WorkKey) -> bool:
        """Have `key` queued when lldap can be worked with again. False if it can now."""
        with self._lock:
            if self._closed is None:
                return False
            self._waiting.add(key)
            return True

    def forget(self, key: WorkKey) -> None:
        """The object is gone."""
        with self._lock:
            self._waiting.discard(key)

    def close(self, error: ReasonedError) -> None:
        """Stop work for lldap until a probe succeeds."""
        with self._lock:
            before, self._closed = self._closed, error
        if before is None and self._clock.monotonic() >= self._opened_at + CHECK_SECONDS:
            self._wake()
        if before is None or before.message != error.message:
            _LOG.warning(
                "lldap cannot be used: %s: %s",
                error.reason,
                error.message,
                exc_info=error.__cause__,
            )

    def step(self) -> float:
        """Probe if closed, check now and then if open; seconds until the next step. One thread."""
        is_open = self.is_open
        left = self._looked + CHECK_SECONDS - self._clock.monotonic()
        if is_open and left > 0:
            return left
        try:
            if is_open:
                self._check()
            else:
                self._probe()
        except Exception as error:  # noqa: BLE001 - whatever it is, the gate is closed and says so
            self.close(self._explain(error))
        else:
            if not is_open:
                self._open()
        self.probed = True
        self._looked = self._clock.monotonic()
        return CHECK_SECONDS if self.is_open else self._random.uniform(*PROBE_SECONDS)

    def _open(self) -> None:
        with self._lock:
            waiting, self._waiting = self._waiting, set()
            self._closed = None
            self._opened_at = self._clock.monotonic()
        _LOG.info("lldap can be used; objects that waited: %d", len(waiting))
        self._opened(waiting)


class Connection:
    """What a gate asks of lldap: whether it can be worked with, and what is in it.

    It is thread-safe, and makes one bulk read at a time.

    `expected` gives ids of users that are probably in lldap: with them the bulk read of many users
    is quicker. `compare` has every object compared with lldap: every `period` seconds, and when
    another lldap answers than before, such as one with an empty database. `read` is called after
    each bulk read, one call at a time.
    """

    def __init__(
        self,
        session: Session,
        client: Client,
        mirror: Mirror,
        expected: Callable[[], Iterable[str]],
        compare: Callable[[], None],
        *,
        read: Callable[[], None],
        period: float,
        clock: Clock,
    ) -> None:
        self._session = session
        self._client = client
        self._mirror = mirror
        self._expected = expected
        self._compare = compare
        self._read = read
        self._period = period
        self._clock = clock
        self._compare_at = clock.monotonic() + period
        self._reading = threading.Lock()  # guards _server as well
        self._server: str | None = None  # the uuid of lldap_admin at the last bulk read
        self._is_admin = True  # as far as it is known

    def check(self) -> None:
        """Raise if the operator lacks its rights. Read all of lldap if it is another one, or time.

        If the reading fails, the gate closes, and what opens it has everything compared too.
        """
        admins = self._require_admin()
        if self._client.group(admins).uuid != self._server:
            self.refresh()
        elif self._clock.monotonic() >= self._compare_at:
            self._compare_at = self._clock.monotonic() + self._period
            self.refresh()
            self._compare()

    def _require_admin(self) -> int:
        """The id of lldap_admin, by the operator's own groups as they are now."""
        groups = self._client.own_groups()
        found = [group_id for group_id, name in groups.items() if name == LLDAP_ADMIN]
        self._is_admin = bool(found)
        if not found:
            raise NotAdmin(f"the operator's own account is not in {LLDAP_ADMIN}")
        return found[0]

    def probe(self) -> None:
        """Raise unless work can go on; then the mirror shows the whole of lldap as it is now.

        A new login, whose token has the roles as they are now, and the operator's own groups. An
        account that was seen to lack its rights is not logged in again and again until it has
        them: lldap answers for its groups from the database, whatever the token says.
        """
        if not self._is_admin:
            self._require_admin()
        self._session.renew()
        self._require_admin()
        self.refresh()

    def refresh(self) -> None:
        """Read all of lldap into the mirror. Changes that are made meanwhile are kept."""
        with self._reading:
            self._mirror.refresh(self._client, self._expected())
            before, self._server = self._server, self._mirror.server_uuid
            self._read()
        if before not in {None, self._server}:
            self._compare()
