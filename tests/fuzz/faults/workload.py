"""Defines and registers workloads, the short scenarios into which faults are injected."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from itertools import product
from typing import Any

from controller.configuration.values import Adoption
from tests.fuzz.faults.bed import FaultBed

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
UNGUARDED_SUFFIX = "-unguarded"
OLDER_SUFFIX = "-on-older-lldap"
# With these settings, an object adopts without an invitation, creates a deleted account again, and
# deletes without a wait.
_UNGUARDED = {
    "adoption": Adoption.IF_UNPRIVILEGED,
    "recreate_deleted_accounts": True,
    "recycle_bin_seconds": 0.0,
}


def workload(*, each=(), rests=True, defaults_only=False, older_too=False, **options):
    """Return a decorator that registers a generator function as a workload.

    The workload is named after the function, with hyphens for underscores. With `each`, one
    workload is registered for each value, which is passed as the second argument and appended to
    the name. `options` are passed to FaultBed.

    Unless `defaults_only` is set, each workload is registered a second time, with UNGUARDED_SUFFIX.
    That copy has the settings in `_UNGUARDED`, except where `options` name a value. With
    `older_too`, these workloads also run on an lldap before 0.6.4, with OLDER_SUFFIX in the name.
    """

    def register(play):
        stem = play.__name__.replace("_", "-")
        plays = {f"{stem}-{value.lower()}": _with_argument(play, value) for value in each}
        servers = {"": {}} | ({OLDER_SUFFIX: {"is_before_0_6_4": True}} if older_too else {})
        settings = {"": {}} | ({} if defaults_only else {UNGUARDED_SUFFIX: _UNGUARDED})
        for start, server, setting in product(plays or {stem: play}, servers, settings):
            name = start + server + setting
            assert name not in REGISTRY, name
            chosen = servers[server] | settings[setting] | options
            REGISTRY[name] = Workload(name, plays.get(start, play), chosen, rests)
        return play

    return register


def _with_argument(play, value):
    return lambda bed: play(bed, value)
