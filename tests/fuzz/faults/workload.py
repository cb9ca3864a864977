"""Workloads: what people do, and from which moment on faults may come."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Any

from tests.fuzz.faults.bed import FaultBed

Play = Callable[[FaultBed], Iterator[None]]


@dataclass(frozen=True, slots=True)
class Workload:
    """One operation.

    `play` is a generator: what it does before its first `yield` is prepared undisturbed and comes
    to rest; then the faults of a plan are armed. At each further `yield` time passes for the
    operator to work, whether it is done with what was asked or not. Without `rests` the operator
    is not looked at any more once the end is reached: it has lost what it needs to rest.
    """

    name: str
    play: Play
    options: dict[str, Any] = field(default_factory=dict)
    rests: bool = True


REGISTRY = {}


def workload(*, each=(), rests=True, **options):
    """Register a function as a workload, or as one for `each` value of its second argument.

    `options` are those of FaultBed.
    """

    def register(play):
        stem = play.__name__.replace("_", "-")
        plays = {f"{stem}-{value.lower()}": _with_argument(play, value) for value in each}
        for name, one in (plays or {stem: play}).items():
            assert name not in REGISTRY, name
            REGISTRY[name] = Workload(name, one, options, rests)
        return play

    return register


def _with_argument(play, value):
    return lambda bed: play(bed, value)
