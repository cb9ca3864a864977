"""Reads from lldap's database when each person loses groups and password.

The person's sessions end together with the password. The database is read directly, so that the
measurement adds no request to lldap.
"""

import math
import sqlite3
import threading
import time
from collections.abc import Collection
from contextlib import closing
from typing import Self
from urllib.parse import urlsplit

from benchmarks.bed import BenchmarkBed
from benchmarks.waits import database_url

GROUPS = "groups"
PASSWORD = "password"
POLL_SECONDS = 0.1
PATIENCE = 600.0

_QUERY = "SELECT user_id, password_hash, user_id IN (SELECT user_id FROM memberships) FROM users"


class AccessLog:
    """Notes in a background thread when each account has first lost something."""

    def __init__(self, bed: BenchmarkBed) -> None:
        self._path = urlsplit(database_url(bed)).path
        self._passwords: dict[str, bytes] = {}
        self._lost: dict[str, dict[str, float]] = {GROUPS: {}, PASSWORD: {}}
        self._closed = threading.Event()
        self._thread = threading.Thread(target=self._read_until_closed, daemon=True)

    def __enter__(self) -> Self:
        self._read()
        self._thread.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self._closed.set()
        self._thread.join()

    def wait(self, names: Collection[str], *losses: str, count: int | None = None) -> float:
        """Wait until `count` of these accounts, or all, have had the losses. Return that time.

        Raises TimeoutError after PATIENCE seconds.
        """
        deadline = time.monotonic() + PATIENCE
        while time.monotonic() < deadline:
            times = sorted(
                max(self._lost[each].get(name, math.inf) for each in losses) for name in names
            )
            if (moment := times[(count or len(names)) - 1]) < math.inf:
                return moment
            time.sleep(POLL_SECONDS)
        raise TimeoutError(f"some accounts have kept their {' or '.join(losses)}")

    def _read_until_closed(self) -> None:
        while not self._closed.wait(POLL_SECONDS):
            self._read()

    def _read(self) -> None:
        with closing(sqlite3.connect(f"file:{self._path}?mode=ro", 60, uri=True)) as database:
            rows = database.execute(_QUERY).fetchall()
        now = time.monotonic()
        for name, password, has_groups in rows:
            if not has_groups:
                self._lost[GROUPS].setdefault(name, now)
            if password != self._passwords.setdefault(name, password):
                self._lost[PASSWORD].setdefault(name, now)
