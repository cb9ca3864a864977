"""Scenarios that start with Ready users: a restart, a resync, one change and new passwords."""

import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass

import orjson

from benchmarks import contestants, objects
from benchmarks.bare import APPLY, MERGE_PATCH, Connection
from benchmarks.bed import BenchmarkBed
from benchmarks.contestants import CALLS, Process
from benchmarks.results import Run, percentile
from benchmarks.throughput import PATIENCE, SECONDS_PER_OBJECT
from benchmarks.watch import Sample, Watch

ONE_CHANGE = "one change"
QUIET = f"{ONE_CHANGE}, quiet"
# With too few changes, the 99th percentile would simply be the slowest change.
CHANGES = 200
# The pause between two changes, both for the operator and for the bare calls.
REST_SECONDS = 0.02
LISTING_SECONDS = 900.0
DIRECTORY_SECONDS = 'lldap_operator_lldap_call_duration_seconds_sum{operation="directory"}'
RECONCILES = "controller_runtime_reconcile_total"
UPDATE_USER = "mutation($user: UpdateUserInput!) { updateUser(user: $user) { ok } }"


@dataclass(frozen=True, slots=True)
class Settled:
    """Users that are Ready, in a namespace of their own."""

    bed: BenchmarkBed
    namespace: str
    names: list[str]

    def change(self, api: Connection, name: str, text: str) -> float:
        """Change an LldapUser's display name, and return the time of the API server's response."""
        path = f"{objects.collection(self.namespace, 'LldapUser')}/{name}"
        api.call("PATCH", path, {"spec": {"displayName": text}}, MERGE_PATCH)
        return time.monotonic()

    def rotate(self, api: Connection, name: str, text: str) -> float:
        """Change the password in a user's Secret, and return the time of the response."""
        path = f"{objects.collection(self.namespace, 'Secret')}/secret-{name}"
        body = {"stringData": {"password": f"{text}-of-{name}"}}
        api.call("PATCH", path, body, MERGE_PATCH)
        return time.monotonic()

    def watch(self) -> Watch:
        """Return a watch that records when these LldapUsers become Ready."""
        size = len(self.names)
        return Watch(self.bed.api, self.namespace, "LldapUser", expected=size)


@contextmanager
def settled(
    bed: BenchmarkBed, size: int, *, passwords: bool = False
) -> Iterator[tuple[Settled, Process]]:
    """Let the operator create `size` users, and yield the users and the idle operator."""
    bed.clean_lldap()
    namespace = bed.namespace()
    names = bed.names(size)
    if passwords:
        bed.create(namespace, objects.secrets(names))
    bed.create(namespace, objects.users(names, passwords=passwords))
    made = Settled(bed, namespace, names)
    with made.watch() as seen, contestants.operator(bed, namespace, "users") as process:
        if size:
            seen.wait(PATIENCE + size * SECONDS_PER_OBJECT)
        process.wait_until_idle(PATIENCE)
        yield made, process


def restart(bed: BenchmarkBed, size: int) -> Iterator[Run]:
    """Measure a restart with Ready users, and a baseline that only reads the same lists."""
    with settled(bed, size) as (made, _):
        pass
    with contestants.operator(bed, made.namespace, "users") as process:
        values = measure_start(bed, process, size) | _resync(bed, process)
    yield Run("restart", "operator", size, values)
    job = str(bed.job("listing", made.namespace))
    with contestants.module(bed, "alone", "listing", job) as process:
        process.wait(LISTING_SECONDS)
    alone = orjson.loads(process.log.read_bytes())
    yield Run("restart", "listing and parsing alone", size, alone)


def measure_start(bed: BenchmarkBed, process: Process, size: int) -> dict[str, float]:
    """Return the costs of a startup that reconciles `size` users that need no change."""
    idle, found = wait_until_settled(bed, process, size)
    seconds = idle.time - process.started
    # These calls do not overlap, so the sum of their durations is elapsed time.
    in_lldap = found[DIRECTORY_SECONDS]
    return {
        "seconds": seconds,
        "lldap s": in_lldap,
        "other s": seconds - in_lldap,
        "CPU s": idle.cpu,
        "peak MiB": process.memory(),
        "lldap calls": contestants.total(found, CALLS),
        "API reads": contestants.total(found, "rest_client_requests_total", "PATCH", "POST"),
        # POST is left out, because the operator uses it at startup to check its permissions.
        "API updates": contestants.total(found, "rest_client_requests_total", "GET", "POST"),
    }


def wait_until_settled(
    bed: BenchmarkBed, process: Process, size: int
) -> tuple[Sample, dict[str, float]]:
    """Wait for `size` reconciles and an idle operator, and return a sample and the metrics.

    Low CPU use alone is not enough, because the operator may be waiting for a server.
    """
    deadline = time.monotonic() + LISTING_SECONDS
    while True:
        idle = process.wait_until_idle(LISTING_SECONDS)
        if time.monotonic() > deadline:
            raise TimeoutError(f"not everything was looked at: see {process.log}")
        try:
            found = contestants.metrics(bed)
        # The operator does not serve its metrics yet.
        except OSError:
            continue
        if any(CALLS in name and '"directory"' in name and '"ok"' not in name for name in found):
            raise TimeoutError(f"lldap did not answer the list: see {process.log}")
        succeeded = contestants.total(found, RECONCILES, '"error"', '"requeue')
        if succeeded >= size and process.reads():
            return idle, found


def _resync(bed: BenchmarkBed, process: Process) -> dict[str, float]:
    """Return the CPU time and lldap calls of one resync that finds no changes."""
    before = contestants.metrics(bed)
    began = process.sample()
    process.read_lldap(contestants.RESYNC)
    ended = process.wait_until_idle(LISTING_SECONDS)
    calls = contestants.total(contestants.metrics(bed), CALLS) - contestants.total(before, CALLS)
    return {"resync CPU s": ended.cpu - began.cpu, "resync lldap calls": calls}


def one_change(bed: BenchmarkBed, size: int) -> Iterator[Run]:
    """Measure the latency of display name changes: when idle, with bare calls, and under load."""
    quiet = QUIET
    loaded = f"{ONE_CHANGE}, under {size:,} others"
    with settled(bed, CHANGES) as (made, _), made.watch() as seen:
        yield Run(quiet, "operator", CHANGES, _changes(made, seen, quiet))
    yield Run(quiet, "its bare calls", CHANGES, _bare_changes(made))
    bed.create(made.namespace, objects.users(bed.names(size)))
    with (
        Watch(bed.api, made.namespace, "LldapUser", expected=CHANGES + size) as seen,
        contestants.operator(bed, made.namespace, "users"),
    ):
        # Wait until the operator has begun to reconcile users.
        seen.wait(PATIENCE, count=min(CHANGES, size) // 2)
        values = _changes(made, seen, loaded, lambda: len(seen.done) >= size * 0.9)
        yield Run(loaded, "operator", size, values)


def _changes(
    made: Settled, seen: Watch, text: str, until: Callable[[], bool] = lambda: False
) -> dict[str, float]:
    """Change users one by one, and time each from the API server's response until it is Ready."""
    api = made.bed.api()
    found = []
    for number, name in enumerate(made.names):
        seen.forget_one(name)
        changed = made.change(api, name, f"{text} {number}")
        found.append(seen.wait_for(name, PATIENCE) - changed)
        if until():
            break
        time.sleep(REST_SECONDS)
    api.close()
    return _milliseconds(found)


def _milliseconds(seconds: list[float]) -> dict[str, float]:
    return {
        "p50 ms": percentile(seconds, 0.5) * 1000,
        "p99 ms": percentile(seconds, 0.99) * 1000,
        "measured": len(seconds),
    }


def _bare_changes(made: Settled) -> dict[str, float]:
    """Time the minimum work for each change, which is one lldap call and one status update."""
    api = made.bed.api()
    lldap = made.bed.directory()
    found = []
    base = objects.collection(made.namespace, "LldapUser")
    with made.watch() as seen:
        for name in made.names:
            obj = api.call("GET", f"{base}/{name}")
            obj["metadata"]["generation"] += 1
            del obj["metadata"]["resourceVersion"]
            seen.forget_one(name)
            changed = made.change(api, name, "bare")
            lldap.graphql(UPDATE_USER, {"user": {"id": name, "displayName": "bare"}})
            _say_ready(api, f"{base}/{name}", obj)
            found.append(seen.wait_for(name, PATIENCE) - changed)
            time.sleep(REST_SECONDS)
    api.close()
    lldap.close()
    return _milliseconds(found)


def _say_ready(api: Connection, path: str, obj: objects.Object) -> None:
    metadata = obj["metadata"]
    status = obj["status"]
    generation = metadata["generation"]
    for condition in status["conditions"]:
        condition["observedGeneration"] = generation
    body = {
        "apiVersion": obj["apiVersion"],
        "kind": obj["kind"],
        "metadata": {"name": metadata["name"]},
        "status": status | {"observedGeneration": generation},
    }
    api.call("PATCH", f"{path}/status?fieldManager=lldap-operator&force=true", body, APPLY)


def rotation(bed: BenchmarkBed, size: int) -> Iterator[Run]:
    """Measure password changes, first for one Secret at a time and then for all at once."""
    with settled(bed, size, passwords=True) as (made, process), made.watch() as seen:
        api = bed.api()
        found = []
        for name in made.names[:10]:
            seen.forget_one(name)
            changed = made.rotate(api, name, "second")
            found.append(seen.wait_for(name, PATIENCE) - changed)
        yield Run("rotation of one Secret", "operator", 1, _milliseconds(found))
        seen.forget()
        began = process.sample()
        changed_at = {}
        # This lock guards `changed_at`.
        lock = threading.Lock()

        def rotate(to: Connection, name: str) -> None:
            at = made.rotate(to, name, "third")
            with lock:
                changed_at[name] = at

        objects.in_parallel(bed.api, made.names, rotate)
        seen.wait(PATIENCE + size * SECONDS_PER_OBJECT)
        ended = process.sample()
        values = _milliseconds([seen.done[name] - changed_at[name] for name in made.names])
        values["objects per second"] = size / (ended.time - began.time)
        values["CPU ms per object"] = (ended.cpu - began.cpu) / size * 1000
        yield Run("rotation of all Secrets", "operator", size, values)
