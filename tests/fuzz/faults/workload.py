"""Defines and registers workloads, the short scenarios into which faults are injected."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Any

from tests.fuzz.faults.bed import FaultBed
from tests.support.bed import SHIPPED

Play = Callable[[FaultBed], Iterator[None]]


@dataclass(frozen=True, slots=True)
class Workload:
    """A short scenario, such as the creation of a user.

    `play` is a generator function. The code before its first `yield` is the setup, which runs
    without faults. The plan's faults are armed after the setup. At each later `yield`, the operator
    runs for a few seconds, and the workload continues even if the operator has not finished.

    `rests=False` skips the final check that the operator stops writing. It is for workloads that
    delete something that the operator needs, such as its CRDs.
    """

    name: str
    play: Play
    options: dict[str, Any] = field(default_factory=dict)
    rests: bool = True


REGISTRY = {}
SHIPPED_SUFFIX = "-with-defaults"


def workload(*, each=(), rests=True, **options):
    """Return a decorator that registers a generator function as a workload.

    The workload is named after the function, with hyphens for underscores. With `each`, one
    workload is registered for each value, which is passed as the second argument and appended to
    the name. `options` are passed to FaultBed.

    Each workload is registered a second time, with SHIPPED_SUFFIX. That copy has the shipped
    defaults instead of the bed's, except where `options` name a value. There is no copy if
    `options` already name all those settings.
    """

    def register(play):
        stem = play.__name__.replace("_", "-")
        plays = {f"{stem}-{value.lower()}": _with_argument(play, value) for value in each}
        for name, one in (plays or {stem: play}).items():
            assert name not in REGISTRY, name
            REGISTRY[name] = Workload(name, one, options, rests)
            if not SHIPPED.keys() <= options.keys():
                copy = name + SHIPPED_SUFFIX
                REGISTRY[copy] = Workload(copy, one, SHIPPED | options, rests)
        return play

    return register


def _with_argument(play, value):
    return lambda bed: play(bed, value)
