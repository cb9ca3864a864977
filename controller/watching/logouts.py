"""The line in which accounts wait for the login that ends their sessions.

A login is the only expensive request to lldap, and other requests wait while it runs. If every
worker waited for its own login, the next leaver would keep all groups and the password until those
logins were done. So a reconcile that cannot log in at once ends instead, and its key is reconciled
again when its turn has come. One key has the turn at a time.

An lldap from 0.6.4 on needs no login, but its accounts wait in the line too. The second
password and the other requests that finish a lock-out are sent during the turn, because they would
otherwise delay the next leaver's loss of access.
"""

from controller.process.clock import Clock
from workqueue import Item, Queue

PATIENCE_SECONDS = 20.0
"""For how long other lock-outs can keep the next key from getting its turn."""


class LogoutLine:
    """Gives keys of the LldapUser queue their turns. `Queues` guards it with its own lock.

    Keys wait in the order of their priority. So the accounts of leavers go before those that a
    resync locks out once more as a precaution.
    """

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._waiting = Queue[str](clock=clock)
        self._holder: str | None = None
        # The keys that were refused in a reconcile that has not ended yet.
        self._refused: set[str] = set()
        # The time at which the last turn or outage ended, or the first key joined an empty line.
        self._moved_at = clock.monotonic()

    def ask(self, key: str, priority: int, *, must_yield: bool) -> bool:
        """Return whether the key's running reconcile has the turn, and give it a turn that is free.

        `must_yield` says that other lock-outs are queued or running.
        """
        if key in self._refused:
            return False
        first = self._waiting.head()
        if self._holder is None and not must_yield and (first is None or first < priority):
            self._holder = key
        if self._holder != key:
            self._refused.add(key)
        return self._holder == key

    def end_reconcile(self, key: str, priority: int) -> bool:
        """End the key's turn, or put a refused key into the line. Return whether the key waits."""
        if key not in self._refused:
            if self._holder == key:
                self._holder = None
                self.renew_patience()
            return False
        self._refused.remove(key)
        if self._waiting.idle():
            self.renew_patience()
        if self._holder != key:
            self._waiting.add(key, priority)
        return True

    def renew_patience(self) -> None:
        """Let other lock-outs go first for the next PATIENCE_SECONDS."""
        self._moved_at = self._clock.monotonic()

    def is_ready(self) -> bool:
        """Return whether a key waits although the turn is free."""
        return self._holder is None and self._waiting.head() is not None

    def advance(self, *, must_yield: bool) -> Item[str] | None:
        """Give the free turn to the first key and return its item, or return None to yield."""
        if must_yield and self._clock.monotonic() < self._moved_at + PATIENCE_SECONDS:
            return None
        item = self._waiting.try_get()
        assert item is not None
        self._waiting.done(item.key)
        self._holder = item.key
        return item
