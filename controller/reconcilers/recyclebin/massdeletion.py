"""Tells whether an object was deleted together with many others, as by a mistaken prune."""

import datetime
import threading
from itertools import islice

from controller.api import LLDAP_GROUP, LLDAP_USER, Kind
from controller.configuration.rules import Rules
from controller.kubernetes.cache import Cache


class RecentDeletions:
    """Remembers when accounts and groups lost their objects. It is thread-safe.

    Those that stay in lldap count too. Otherwise a pruned folder of adopted people would cost the
    one or two created people in it their passwords.
    """

    def __init__(self, rules: Rules, cache: Cache) -> None:
        self._threshold = rules.mass_deletion_threshold
        self._delay = rules.mass_deletion_seconds or rules.deletion_delay_seconds
        self._cache = cache
        self._lock = threading.Lock()
        self._times: dict[Kind, dict[str, float]] = {LLDAP_USER: {}, LLDAP_GROUP: {}}
        self._pruned_at = 0.0

    def add(self, kind: Kind, name: str, moment: datetime.datetime) -> list[tuple[Kind, str]]:
        """Note a deletion, and return the earlier ones that it may turn into a mass deletion."""
        at = moment.timestamp()
        with self._lock:
            if at > self._pruned_at + self._delay:
                self._pruned_at, oldest = at, at - 2 * self._delay
                for each, times in self._times.items():
                    self._times[each] = {n: t for n, t in times.items() if t > oldest}
            self._times[kind].pop(name, None)
            self._times[kind][name] = at
            return [(each, other) for each in self._times for other in self._near(each, at)]

    def recall(self, kind: Kind, name: str, moment: datetime.datetime) -> None:
        """Note a deletion that the recycle bin shows, unless this process has seen it happen."""
        with self._lock:
            self._times[kind].setdefault(name, moment.timestamp())

    def discard(self, kind: Kind, name: str) -> None:
        """Stop counting a deletion."""
        with self._lock:
            self._times[kind].pop(name, None)

    def is_among_many(self, kind: Kind, name: str) -> bool:
        """Tell whether one delay holds this deletion, and enough of accounts or of groups."""
        with self._lock:
            if (at := self._times[kind].get(name)) is None:
                return False
            near = [sorted(self._near(each, at).values()) for each in self._times]
        return any(
            max(last, at) - min(first, at) < self._delay
            for times in near
            for first, last in zip(times, times[self._threshold - 1 :], strict=False)
        )

    def _near(self, kind: Kind, at: float) -> dict[str, float]:
        """Twice the threshold is enough: half of that many lie on one side of the moment."""
        found = (
            (name, time)
            for name, time in reversed(self._times[kind].items())
            if abs(time - at) < self._delay
            and all(each.deleting for each in self._cache.rivals(kind, name))
        )
        return dict(islice(found, 2 * self._threshold))
