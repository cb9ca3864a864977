"""The work queue and the informer by themselves."""

import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import orjson

from benchmarks import contestants, objects
from benchmarks.bare import MERGE_PATCH, Connection
from benchmarks.bed import BenchmarkBed
from benchmarks.objects import collection
from benchmarks.results import Run
from controller.process.clock import SystemClock
from workqueue import ItemExponential, RateLimitingQueue

INFORMING_SECONDS = 300.0


def queue(_bed: BenchmarkBed, size: int) -> Iterator[Run]:
    """Measure how fast one thread adds `size` keys to the work queue and then processes them."""
    made = RateLimitingQueue[str](clock=SystemClock(), limiter=ItemExponential())
    keys = [f"namespace/name-{number}" for number in range(size)]
    began = time.process_time()
    for key in keys:
        made.add(key)
    added = time.process_time()
    while (item := made.try_get()) is not None:
        made.forget(item.key)
        made.done(item.key)
    ended = time.process_time()
    values = {
        "adds per second": size / (added - began),
        "take, forget, done per second": size / (ended - added),
    }
    yield Run("work queue alone", "workqueue", size, values)


def informer(bed: BenchmarkBed, size: int) -> Iterator[Run]:
    """Measure our informer and the kubernetes package's on a list and updates of `size` Secrets."""
    namespace = bed.namespace()
    bed.create(namespace, objects.secrets(bed.names(size)))
    for whose in ("informers", "kubernetes package"):
        job = str(bed.job("inform", namespace))
        with contestants.module(bed, "informing", whose, job, str(size)) as process:
            _wait_for(process.log, "listed")
            _touch_all(bed, namespace, whose.partition(" ")[0])
            _wait_for(process.log, "updated")
            at = {line["what"]: line for line in _lines(process.log)}
            values = {
                "listed objects a CPU second": size / (at["listed"]["cpu"] - at["started"]["cpu"]),
                "events a CPU second": size / (at["updated"]["cpu"] - at["listed"]["cpu"]),
            }
            # The peak memory is unknown if the process has already exited.
            if memory := process.memory():
                values["peak MiB"] = memory
        yield Run("informer alone", whose, size, values)


def _touch_all(bed: BenchmarkBed, namespace: str, text: str) -> None:
    path = collection(namespace, "Secret")
    with bed.api() as api:
        names = [item["metadata"]["name"] for item in api.call("GET", path)["items"]]

    def touch(to: Connection, name: str) -> None:
        to.call("PATCH", f"{path}/{name}", {"metadata": {"labels": {"seen": text}}}, MERGE_PATCH)

    objects.in_parallel(bed.api, names, touch)


def _lines(log: Path) -> list[dict[str, Any]]:
    return [orjson.loads(line) for line in log.read_bytes().splitlines() if line[:1] == b"{"]


def _wait_for(log: Path, what: str) -> None:
    deadline = time.monotonic() + INFORMING_SECONDS
    while all(line["what"] != what for line in _lines(log)):
        if time.monotonic() > deadline:
            raise TimeoutError(f"{what}: see {log}")
        time.sleep(0.05)
