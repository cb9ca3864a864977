"""Measure the rate and the cost of processing many new or deleted objects."""

import re
import resource
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial

from benchmarks import contestants, objects, release, watch
from benchmarks.bed import BenchmarkBed
from benchmarks.contestants import CALLS, Process, Start, cpu_seconds
from benchmarks.results import Run
from benchmarks.seeding import seed_users

# The timeout for each object is several times what the slowest program needs.
SECONDS_PER_OBJECT = 0.3
PATIENCE = 60.0
RATE = "objects per second"
# Most context switches come from the workers, which release the interpreter lock at each socket
# call.
SWITCHES = "context switches per object"
VOLUNTARY = "of these, voluntary"
_WRITE = re.compile(CALLS + r'\{operation="(create|update|delete|add|remove)\w+",outcome="ok"')
_PLANS = re.compile(r"^access plans: (\d+)$", re.MULTILINE)

# The number of objects of each kind.
Counts = dict[str, int]


@dataclass(frozen=True, slots=True)
class Work:
    """A throughput scenario. `prepare` creates its objects and returns how many to wait for."""

    name: str
    job: str
    prepare: Callable[[BenchmarkBed, str, int], Counts]
    contestants: dict[str, Start]
    done: watch.Judge = watch.ready


def _users(bed: BenchmarkBed, namespace: str, size: int, *, passwords: bool = False) -> Counts:
    names = bed.names(size)
    if passwords:
        bed.create(namespace, objects.secrets(names))
    bed.create(namespace, objects.users(names, passwords=passwords))
    return {"LldapUser": size}


def _users_in_groups(bed: BenchmarkBed, namespace: str, size: int) -> Counts:
    group_names = bed.names(3, "g")
    bed.create(namespace, objects.groups(group_names))
    bed.create(namespace, objects.users_in_groups(bed.names(size), group_names))
    return {"LldapUser": size, "LldapGroup": 3, "LldapMembership": 3 * size}


def _memberships(bed: BenchmarkBed, namespace: str, size: int, *, groups: int) -> Counts:
    names = bed.names(size)
    group_names = bed.names(groups, "g")
    bed.create_accounts(names)
    bed.create_groups(group_names)
    bed.create(namespace, objects.memberships(names, group_names))
    return {"LldapMembership": size}


def _mixed(bed: BenchmarkBed, namespace: str, size: int) -> Counts:
    names = bed.names(size // 2)
    group_names = bed.names(max(1, size // 10), "g")
    members = names[: size * 4 // 10]
    bed.create(namespace, objects.groups(group_names))
    bed.create(namespace, objects.users(names))
    bed.create(namespace, objects.memberships(members, group_names))
    counts = (len(names), len(group_names), len(members))
    return dict(zip(("LldapUser", "LldapGroup", "LldapMembership"), counts, strict=True))


def _deletions(bed: BenchmarkBed, namespace: str, size: int) -> Counts:
    """Create users that the operator owns, and delete their LldapUsers before it starts."""
    seed_users(bed, namespace, bed.names(size))
    with bed.api() as api:
        api.call("DELETE", objects.collection(namespace, "LldapUser"))
    return {"LldapUser": size}


_ALL: dict[str, Start] = {
    "operator": contestants.operator,
    release.NAME: contestants.released_operator,
    "bare calls": contestants.floor,
    "kopf": contestants.kopf,
}
_FOR_PASSWORDS: dict[str, Start] = {
    "operator": contestants.operator,
    release.NAME: contestants.released_operator,
    "argon2 alone": contestants.argon2,
    "argon2 with large pages": contestants.argon2_as_in_the_image,
}
MIXED = Work("mixed kinds", "mixed", _mixed, _ALL)
NEW_USERS = Work("new users", "users", _users, _ALL | {"bare calls in Go": contestants.go_floor})
DELETED_USERS = Work("deleted users", "deletions", _deletions, _ALL, watch.deleted)
WITH_GROUPS = Work(
    "users with three groups",
    "mixed",
    _users_in_groups,
    {
        "operator": contestants.operator,
        release.NAME: contestants.released_operator,
        "bare calls": contestants.floor,
    },
)
WITHOUT_PASSWORDS = (
    NEW_USERS,
    DELETED_USERS,
    WITH_GROUPS,
    Work("memberships, one group", "memberships", partial(_memberships, groups=1), _ALL),
    Work("memberships, many groups", "memberships", partial(_memberships, groups=100), _ALL),
    MIXED,
)
WITH_PASSWORDS = Work(
    "new users with passwords", "passwords", partial(_users, passwords=True), _FOR_PASSWORDS
)


def run(bed: BenchmarkBed, work: Work, contestant: str, size: int) -> Run:
    """Measure one contestant on one scenario, timed from the start of its process."""
    bed.clean_lldap()
    namespace = bed.namespace()
    counts = work.prepare(bed, namespace, size)
    start = partial(work.contestants[contestant], bed, namespace, work.job)
    is_ours = contestant in {"operator", release.NAME}
    values = measure(bed, namespace, counts, start, size=size, done=work.done, is_ours=is_ours)
    return Run(work.name, contestant, size, values)


def measure(
    bed: BenchmarkBed,
    namespace: str,
    counts: Counts,
    start: Callable[[], Process],
    *,
    size: int,
    done: watch.Judge = watch.ready,
    is_ours: bool = True,
) -> dict[str, float]:
    """Start a process, and return its costs until the objects in `counts` are done."""
    with ExitStack() as stack:
        watches = [
            stack.enter_context(watch.Watch(bed.api, namespace, kind, done=done, expected=count))
            for kind, count in counts.items()
        ]
        servers_began = _servers_cpu(bed)
        process = stack.enter_context(start())
        # The kernel adds a child when it has ended, with those threads that ended before it.
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        values = _measured(process, watches, size)
        values |= {name: cpu - servers_began[name] for name, cpu in _servers_cpu(bed).items()}
        values |= _calls(bed, size) if is_ours else {}
    if is_ours and (plans := _PLANS.search(process.log.read_text())):
        values["access plans per object"] = int(plans[1]) / size
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    voluntary = after.ru_nvcsw - before.ru_nvcsw
    forced = after.ru_nivcsw - before.ru_nivcsw
    return values | {SWITCHES: (voluntary + forced) / size, VOLUNTARY: voluntary / size}


def _servers_cpu(bed: BenchmarkBed) -> dict[str, float]:
    """Return the CPU seconds of the servers, which share the cores with the measured process."""
    found = {"API server and etcd CPU s": sum(map(cpu_seconds, bed.plane.pids))}
    return found | ({"lldap CPU s": cpu_seconds(bed.server.pid)} if bed.server.pid else {})


def _measured(process: Process, watches: list[watch.Watch], size: int) -> dict[str, float]:
    for each in watches:
        each.sample_with(process.sample)
    for each in watches:
        each.wait(PATIENCE + size * SECONDS_PER_OBJECT, check=process.check)
    ended = max((w.ended for w in watches if w.ended), key=lambda sample: sample.time)
    seconds = ended.time - process.started
    values = {"seconds": seconds, RATE: size / seconds, "CPU s": ended.cpu}
    # The peak memory is unknown if the process exited after its last object.
    memory = process.memory()
    return values | ({"peak MiB": memory} if memory else {})


def count_lldap_writes(found: dict[str, float]) -> float:
    """Count the mutations in the operator's metrics."""
    return sum(count for series, count in found.items() if _WRITE.match(series))


def _calls(bed: BenchmarkBed, size: int) -> dict[str, float]:
    found = contestants.metrics(bed)
    return {
        "lldap calls per object": contestants.total(found, CALLS) / size,
        "reconciles per object": contestants.total(found, "controller_runtime_reconcile_total")
        / size,
        "lldap writes per object": count_lldap_writes(found) / size,
        "API calls per object": contestants.total(found, "rest_client_requests_total") / size,
        "of these, events": contestants.total(found, "lldap_operator_events_total", "dropped")
        / size,
    }
