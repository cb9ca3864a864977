"""Measure how soon the operator undoes a change in lldap, and what polling costs when idle."""

import time
from collections.abc import Callable, Iterator

from benchmarks import contestants, objects, photos, release, settled
from benchmarks.bare import LldapConnection
from benchmarks.bed import BenchmarkBed
from benchmarks.contestants import CALLS, Process, cpu_seconds
from benchmarks.growth import settle
from benchmarks.lldap_server import ROOT
from benchmarks.results import Run
from benchmarks.seeding import seed_users
from benchmarks.settled import RECONCILES, UPDATE_USER
from benchmarks.throughput import count_lldap_writes

ANSWER = "a change in lldap"
ANSWER_WITH_GROUPS = "a change in lldap, users with three groups"
ANSWER_WITH_PHOTOS = "a removed member, ten photos of 1.4 MB"
IDLE = "idle, 20 users"
IDLE_MANY = "idle, many users"
IDLE_PHOTOS = "idle, photos of 2 MB"

CHANGES = 3
ASK_SECONDS = 0.25
POLL_SECONDS = 15.0
RESYNC_SECONDS = 600.0
SHORT_IDLE_SECONDS = 120.0
INTERVAL = "lldap_operator_poll_interval_seconds"
GROUPS_OF = "query($id: String!) { user(userId: $id) { groups { id } } }"
DISPLAY_NAME = "query($id: String!) { user(userId: $id) { displayName } }"


def answer(bed: BenchmarkBed, size: int, *, groups: int) -> Iterator[Run]:
    """Measure how soon the operator restores display names that were changed in lldap.

    Each change is made just after the poll that found the previous change, which is the worst case.
    """
    namespace = bed.namespace()
    names = bed.names(size)
    group_names = bed.names(groups, "g")
    declared = objects.groups(group_names) + objects.users_in_groups(names, group_names)
    waits = {"memberships": groups * size} if groups else {"users": size}
    with settle(bed, namespace, declared, **waits) as process, bed.directory() as lldap:
        seconds = [_time_repair(lldap, name, process) for name in names[:CHANGES]]
        process.wait_until_idle(RESYNC_SECONDS)
        before = contestants.metrics(bed)
        time.sleep(before[INTERVAL] + 5)
        after = contestants.metrics(bed)
    if contestants.count_calls(after, "directory") == contestants.count_calls(before, "directory"):
        raise RuntimeError("no poll came within its interval")
    values = {
        "seconds until it is undone": max(seconds),
        "interval s": after[INTERVAL],
        "reconciles and writes of a poll that finds nothing": _work(after) - _work(before),
    }
    yield Run(ANSWER_WITH_GROUPS if groups else ANSWER, "operator", size, values)


def answer_with_photos(bed: BenchmarkBed, size: int) -> Iterator[Run]:
    """Measure how soon the operator restores removed members when half the users have photos."""
    namespace = bed.namespace()
    names = bed.names(size)
    groups = bed.names(1, "g")
    declared = objects.groups(groups) + objects.users_in_groups(names, groups)
    with settle(bed, namespace, declared, memberships=size) as process, bed.directory() as lldap:
        photos.upload(bed, names[: size // 2], 1_400_000)
        # The interval follows the last two polls, so it takes two more changes.
        seconds = [_time_return(lldap, name, process) for name in names[: CHANGES + 2]]
    yield Run(ANSWER_WITH_PHOTOS, "operator", size, {"seconds until it is undone": max(seconds)})


def _time_return(lldap: LldapConnection, name: str, process: Process) -> float:
    (group,) = lldap.graphql(GROUPS_OF, {"id": name})["user"]["groups"]
    remove = f"removeUserFromGroup(userId: $it, groupId: {group['id']}) {{ ok }}"
    lldap.mutate_each(remove, "String!", [name])
    return _time_until(lambda: lldap.graphql(GROUPS_OF, {"id": name})["user"]["groups"], process)


def _time_repair(lldap: LldapConnection, name: str, process: Process) -> float:
    edit = {"displayName": "by hand"}
    lldap.graphql(UPDATE_USER, {"user": {"id": name, **edit}})
    return _time_until(lambda: lldap.graphql(DISPLAY_NAME, {"id": name})["user"] != edit, process)


def _time_until(is_undone: Callable[[], object], process: Process) -> float:
    began = time.monotonic()
    while not is_undone():
        process.check()
        if time.monotonic() > began + 2 * RESYNC_SECONDS:
            raise TimeoutError(f"the change was not undone: see {process.log}")
        time.sleep(ASK_SECONDS)
    return time.monotonic() - began


def _work(found: dict[str, float]) -> float:
    """Count reconciles and writes, but not events, which are sent long after their cause."""
    updates = contestants.total(found, "rest_client_requests_total", "GET", "POST")
    return contestants.total(found, RECONCILES) + updates + count_lldap_writes(found)


def idle(scenario: str, bed: BenchmarkBed, size: int) -> Iterator[Run]:
    """Measure the calls and CPU time of an idle operator.

    The large scenarios last for two resync periods, and also measure the last release. The first
    period is reported on its own, because the poll interval grows step by step during it.
    """
    bed.clean_lldap()
    namespace = bed.namespace()
    names = bed.names(size)
    seed_users(bed, namespace, names)
    if scenario == IDLE_PHOTOS:
        photos.upload(bed, names)
    trees = {"operator": ROOT}
    periods = {scenario: SHORT_IDLE_SECONDS}
    if scenario != IDLE:
        trees = release.trees()
        periods = dict.fromkeys((f"{scenario}, after the start", scenario), RESYNC_SECONDS)
    for contestant, tree in trees.items():
        with contestants.operator(bed, namespace, "users", tree=tree) as process:
            settled.wait_until_settled(bed, process, size)
            for period, seconds in periods.items():
                yield Run(period, contestant, size, _rest(bed, process, seconds))


def _rest(bed: BenchmarkBed, process: Process, seconds: float) -> dict[str, float]:
    before = contestants.metrics(bed)
    began = process.sample()
    reads = len(process.reads())
    lldap = cpu_seconds(bed.server.pid)
    time.sleep(seconds)
    process.wait_until_idle(settled.LISTING_SECONDS)
    ended = process.sample()
    lldap = cpu_seconds(bed.server.pid) - lldap
    after = contestants.metrics(bed)
    seconds = ended.time - began.time
    calls = contestants.total(after, CALLS) - contestants.total(before, CALLS)
    values = {
        "full reads of lldap": len(process.reads()) - reads,
        "lldap calls a minute": calls / seconds * 60,
        "millicores": (ended.cpu - began.cpu) / seconds * 1000,
    }
    values |= {"lldap's millicores": lldap / seconds * 1000} if bed.server.pid else {}
    return values | ({"interval s": after[INTERVAL]} if INTERVAL in after else {})
