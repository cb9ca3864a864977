"""Measures how long an LDAP client has to wait while the operator reads lldap."""

import random
import sqlite3
import struct
import threading
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from pathlib import Path

from benchmarks import contestants, release, settled
from benchmarks.bed import BenchmarkBed
from benchmarks.contestants import Process, Start
from benchmarks.floor import GROUPS
from benchmarks.polling import INTERVAL
from benchmarks.results import Run
from benchmarks.seeding import seed_users
from tests.e2e.reallldap.ldap import Ldap

NAME = "waits of an LDAP client"
UNMANAGED = "no LldapUsers"
MANAGED = "an LldapUser for each account"
UNGROUPED = "no LldapUsers and no groups"
SCENARIOS = (UNMANAGED, MANAGED, UNGROUPED)

AT_START = "longest wait at the start, ms"
LATER = "longest wait in polls and resyncs, ms"
RESTART = "restart s"
POLL = "poll s"
UNDONE = "s until a change is undone"
PEAK = "peak MiB"

SEARCH_SECONDS = 0.02
GROUP_COUNT = 30
GROUPS_OF_ACCOUNT = 3
# The number of polls, and of resyncs, in each run.
READS = 2
_STARTS: dict[str, Start] = {
    "operator": contestants.operator,
    release.NAME: contestants.released_operator,
}


def run(bed: BenchmarkBed, size: int, *, smaller: Sequence[int] = ()) -> Iterator[Run]:
    """Measure this version and the last release while lldap grows to `smaller` sizes and `size`.

    Accounts without groups are measured at the size before the last, because lldap needs minutes
    to list 9,000 of them.
    """
    if (database := bed.server.database) is None:
        raise RuntimeError("the waits can be measured only with LLDAP_SERVERS")
    bed.clean_lldap()
    bed.create_groups(bed.names(GROUP_COUNT, "g"))
    managed = bed.namespace()
    empty = bed.namespace()
    with contestants.operator(bed, empty, "users") as process:
        settled.wait_until_settled(bed, process, 3)  # A first start creates three built-in groups.
    names: list[str] = []
    for count in (*smaller, size):
        new = bed.names(count - len(names))
        names += new
        seed_users(bed, managed, new)
        _add_first_names(database, new)
        if count in smaller[-1:]:
            _set_memberships(bed, database, [])
            yield from _compare(UNGROUPED, bed, empty, count, 0)
        _set_memberships(bed, database, names)
        yield from _compare(UNMANAGED, bed, empty, count, 0)
        yield from _compare(MANAGED, bed, managed, count, count)


def _add_first_names(database: Path, names: list[str]) -> None:
    """Give the accounts a second attribute beside their owner. SQL is much faster than GraphQL."""
    # lldap stores a string after its length.
    rows = [(name, struct.pack("<Q", len(name)) + name.encode()) for name in names]
    with closing(sqlite3.connect(database)) as connection, connection:
        connection.executemany("INSERT INTO user_attributes VALUES (?, 'first_name', ?)", rows)


def _set_memberships(bed: BenchmarkBed, database: Path, names: list[str]) -> None:
    """Put each named account into random groups, and all other accounts but the admin into none."""
    with bed.directory() as lldap:
        groups = sorted(group["id"] for group in lldap.graphql(GROUPS)["groups"])[-GROUP_COUNT:]
    seeded = random.Random(0)
    rows = [(name, group) for name in names for group in seeded.sample(groups, GROUPS_OF_ACCOUNT)]
    with closing(sqlite3.connect(database)) as connection, connection:
        connection.execute("DELETE FROM memberships WHERE user_id != 'admin'")
        connection.executemany("INSERT INTO memberships (user_id, group_id) VALUES (?, ?)", rows)


def _compare(
    scenario: str, bed: BenchmarkBed, namespace: str, accounts: int, objects: int
) -> Iterator[Run]:
    for contestant, start in _STARTS.items():
        with _searching(bed) as waits, start(bed, namespace, "users") as process:
            values = _measure(bed, process, objects, waits)
        yield Run(scenario, contestant, accounts, values)


def _measure(
    bed: BenchmarkBed, process: Process, objects: int, waits: list[float]
) -> dict[str, float]:
    idle, _ = settled.wait_until_settled(bed, process, objects)
    searches_at_start = len(waits)
    polls = []
    for _ in range(READS):
        polls.append(process.read_lldap(contestants.POLL))
        process.read_lldap(contestants.RESYNC)
        process.wait_until_idle(settled.LISTING_SECONDS)
    return {
        AT_START: max(waits[:searches_at_start]) * 1000,
        LATER: max(waits[searches_at_start:]) * 1000,
        RESTART: idle.time - process.started,
        POLL: min(polls),
        # A change that a poll has just missed is found at the end of the next poll.
        UNDONE: contestants.metrics(bed)[INTERVAL] + min(polls),
        PEAK: process.memory(),
    }


@contextmanager
def _searching(bed: BenchmarkBed) -> Iterator[list[float]]:
    """Search for one account every SEARCH_SECONDS, and yield the growing list of the durations."""
    waits: list[float] = []
    stop = threading.Event()

    def search(client: Ldap) -> None:
        while not stop.wait(SEARCH_SECONDS):
            began = time.monotonic()
            # lldap refuses a search that has waited 30 s for its database. That wait counts too.
            with suppress(AssertionError):
                client.attribute("admin", "mail")
            waits.append(time.monotonic() - began)

    with (
        closing(Ldap(bed.server.ldap_port, settled.LISTING_SECONDS)) as client,
        ThreadPoolExecutor(1) as pool,
    ):
        if not client.bind("admin", bed.password):
            raise RuntimeError("lldap refused the LDAP client's password")
        searching = pool.submit(search, client)
        try:
            yield waits
        finally:
            stop.set()
        searching.result()
