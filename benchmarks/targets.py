"""The figures that have a target, made of the medians."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass

from benchmarks import access, growth, photos, release, settled
from benchmarks.results import Run
from benchmarks.throughput import DELETED_USERS, NEW_USERS, RATE, WITH_GROUPS

Figure = Callable[[Sequence[Run]], float]
"""Takes the medians of one scenario, the smallest size first."""


@dataclass(frozen=True, slots=True)
class Target:
    """A bound on one figure. `text` may name the sizes `small` and `large`."""

    scenario: str
    text: str
    figure: Figure
    bound: float
    at_least: bool = False

    def is_met(self, value: float) -> bool:
        """Whether the value is on the right side of the bound."""
        return value >= self.bound if self.at_least else value <= self.bound


def _against(peer: str, name: str, subject: str = "operator") -> Figure:
    def ratio(rows: Sequence[Run]) -> float:
        values = {row.contestant: row.values for row in rows if row.size == rows[-1].size}
        return values[subject][name] / values[peer][name]

    return ratio


def _growth(name: str) -> Figure:
    return lambda rows: rows[1].values[name] / rows[0].values[name]


def _most(name: str) -> Figure:
    return lambda rows: max(row.values[name] for row in rows)


_SIZES = "{large:,} against {small:,}"
TARGETS = (
    Target(NEW_USERS.name, "rate against kopf", _against("kopf", RATE), 1.05, at_least=True),
    Target(NEW_USERS.name, "CPU against kopf", _against("kopf", "CPU s"), 0.9),
    Target(NEW_USERS.name, "memory against kopf", _against("kopf", "peak MiB"), 1.3),
    Target(DELETED_USERS.name, "rate against kopf", _against("kopf", RATE), 0.9, at_least=True),
    Target(
        WITH_GROUPS.name,
        "rate against bare calls",
        _against("bare calls", RATE),
        0.8,
        at_least=True,
    ),
    Target(WITH_GROUPS.name, f"CPU against {release.NAME}", _against(release.NAME, "CPU s"), 0.7),
    Target(settled.QUIET, "median against bare calls", _against("its bare calls", "p50 ms"), 2),
    *(
        Target(
            f"`{option}`",
            f"CPU against {release.NAME}",
            _against(release.NAME, "CPU s", "this version"),
            0.3,
        )
        for option in release.OPTIONS
    ),
    Target(photos.SCENARIO, "peak MiB with {large:,}", _most("peak MiB"), 200),
    Target(growth.EXACT_MEMBERS, f"CPU, {_SIZES}", _growth("CPU s"), 12),
    Target(growth.EXACT_MEMBERS, f"lldap's CPU, {_SIZES}", _growth("lldap CPU s"), 12),
    Target(access.SCENARIO, f"CPU, {_SIZES}", _growth("CPU s"), 12),
    Target(access.SCENARIO, "peak MiB with {large:,}", _most("peak MiB"), 180),
    Target(growth.REUSED_NAME, "lists for {large:,} members", _most("lists of memberships"), 1),
    Target(
        growth.WAITING,
        f"busy workers, {growth.WAITERS} waiting against none",
        _against("0 wait", "busy workers", f"{growth.WAITERS} wait"),
        0.9,  # no effect, give or take one worker in the samples
        at_least=True,
    ),
    Target(growth.RESTART, f"seconds, {_SIZES}", _growth("seconds to idle"), 7),
    Target(growth.RESTART, "the same without lldap's share", _growth("other s"), 7),
)


def evaluate(medians: Sequence[Run]) -> Iterator[tuple[Target, str, float]]:
    """Each target whose figure was measured, with its text and that figure."""
    for target in TARGETS:
        rows = [row for row in medians if row.scenario == target.scenario]
        rows.sort(key=lambda row: row.size)
        with suppress(LookupError, ZeroDivisionError):
            text = target.text.format(small=rows[0].size, large=rows[-1].size)
            yield target, text, target.figure(rows)
