"""Writes the tables of docs/benchmarks.md and docs/performance.md, and the list of targets."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from pathlib import Path

from benchmarks import (
    access,
    bootstrap,
    deletions,
    growth,
    guest,
    leavers,
    lockouts,
    memory,
    moves,
    photos,
    planning,
    polling,
    reading,
    rebuild,
    settled,
    targets,
    validating,
    waits,
)
from benchmarks.results import Kept, Run, medians, values_of
from benchmarks.throughput import DELETED_USERS, NEW_USERS, WITH_GROUPS, WITH_PASSWORDS

BEGIN = "<!-- {}: begin (written by make bench-targets) -->"
END = "<!-- {}: end -->"
NOT_MEASURED = "This run did not measure these figures."

_COSTS = ("seconds", "CPU s", "peak MiB")
_WITH_RANGE = ("seconds", "CPU s")
_COMPARED = (NEW_USERS.name, DELETED_USERS.name, WITH_GROUPS.name)
_TIMED = (
    *_COMPARED,
    WITH_PASSWORDS.name,
    rebuild.SCENARIO,
    growth.RESTART,
    photos.SCENARIO,
    access.SCENARIO,
    validating.SCENARIO,
    planning.SCENARIO,
)
_PER_USER = ("reconciles per object", "lldap calls per object", "API calls per object")
_WAITS = (waits.AT_START, waits.LATER, waits.RESTART, waits.POLL, waits.UNDONE, waits.PEAK)
_DELETIONS = (deletions.SECONDS, *deletions.COSTS)
_LOCK_OUTS = (lockouts.LOGIN, lockouts.SECONDS, lockouts.WAIT)
_LEAVERS = (
    lockouts.LOGIN,
    leavers.BATCH,
    leavers.LATER_LEAVER,
    leavers.REMOVAL,
    leavers.ALL_DISABLED,
)
# The batches with one group take about as long as those with 30, so the page leaves them out.
_SHOWN_LEAVERS = (
    *(name for name, (_, groups) in leavers.BATCHES.items() if groups > 1),
    leavers.FAILOVER,
    leavers.LOGIN_LIMIT,
)
_READS = (reading.FIRST_READ, reading.MARIADB, reading.POSTGRESQL)
_IDLE = {
    polling.ANSWER: ("seconds until it is undone",),
    polling.ANSWER_WITH_PHOTOS: ("seconds until it is undone",),
    polling.IDLE: ("lldap calls a minute", "millicores"),
    guest.BYTES: (guest.SENT,),
    guest.DISABLED: (guest.SENT, guest.UNDONE),
    guest.REFUSED: (guest.LOGINS,),
    guest.LOG: (guest.LOGGED,),
}


def write_pages(docs: Path, kept: Kept, only: Collection[str] = ()) -> None:
    """Put each figure into one table of the two pages. The words around the tables stay.

    If `only` names some tables, the other tables stay too.
    """
    rows = medians(kept.runs)

    def of(*scenarios: str) -> list[Run]:
        return [row for each in scenarios for row in rows if row.scenario == each]

    def own(*scenarios: str) -> list[Run]:
        return [row for row in of(*scenarios) if row.contestant == "operator"]

    baselines = [row for row in of(*_COMPARED) if row.contestant != "operator"]
    changes = [row for row in rows if row.scenario.startswith(settled.ONE_CHANGE)]
    _replace_tables(
        docs / "performance.md",
        only,
        speed=_table([row for row in of(*_TIMED) if row not in baselines], _COSTS, kept.runs),
        memory=_table(of(memory.SCENARIO), (memory.PEAK,)),
    )
    _replace_tables(
        docs / "benchmarks.md",
        only,
        baselines=_table(baselines, _COSTS, kept.runs),
        requests=_table(own(*_COMPARED), _PER_USER),
        bootstrap=_table(of(*bootstrap.SCENARIOS), bootstrap.FIGURES),
        deletions=_table(own(deletions.LONE, *deletions.BATCHES), _DELETIONS),
        change=_table(changes, ("p50 ms", "p99 ms")),
        waits=_table(own(*waits.SCENARIOS), _WAITS),
        idle=_idle_table(of(*_IDLE)),
        lockouts=_table(own(*lockouts.SCENARIOS, leavers.TIME_OUT), _LOCK_OUTS),
        leavers=_table(own(*_SHOWN_LEAVERS), _LEAVERS),
        moves=_table(own(*moves.SCENARIOS), (moves.PEOPLE, moves.LONGEST)),
        reads=_table(own(*_READS), (reading.LLDAP_CPU, reading.DATABASE_PEAK)),
        machine=["; ".join(f"{name}: {value}" for name, value in kept.about.items())],
    )


def _replace_tables(path: Path, only: Collection[str], **tables: Iterable[str]) -> None:
    text = path.read_text(encoding="utf-8")
    for name, lines in tables.items():
        if only and name not in only:
            continue
        begin, end = BEGIN.format(name), END.format(name)
        before, rest = text.split(begin)
        _, after = rest.split(end)
        text = "\n".join([before + begin, "", *lines, "", end + after])
    path.write_text(text, encoding="utf-8")


def target_table(runs: Sequence[Run]) -> Iterator[str]:
    """Yield the lines of the list of targets, or nothing if the runs measure no target."""
    rows = list(targets.evaluate(targets.TARGETS, medians(runs)))
    if all(value is None for _, _, value in rows):
        return
    yield "| work | figure | measured | target | met |"
    yield "|---|---|---:|---|---|"
    for target, text, value in rows:
        bound = f"at {'least' if target.at_least else 'most'} {target.bound:g}"
        if value is None:
            yield f"| {target.scenario} | {text} | not measured | {bound} | |"
        else:
            met = "yes" if target.is_met(value) else "**no**"
            yield f"| {target.scenario} | {text} | {_number(value)} | {bound} | {met} |"


def _table(rows: Sequence[Run], names: Sequence[str], runs: Sequence[Run] = ()) -> Iterator[str]:
    rows = [row for row in rows if row.values.keys() & set(names)]
    if not rows:
        yield NOT_MEASURED
        return
    yield f"| work | users | {' | '.join(names)} |"
    yield f"|---|---:|{'---:|' * len(names)}"
    for row in rows:
        values = [_cell(row, name, runs) for name in names]
        yield f"| {_label(row)} | {row.size:,} | {' | '.join(values)} |"


def _cell(row: Run, name: str, runs: Sequence[Run]) -> str:
    """Return a median. A time that was measured more than once is followed by its range."""
    if name not in row.values:
        return ""
    median = _number(row.values[name])
    measured = values_of(runs, row, name)
    if name not in _WITH_RANGE or len(measured) < 2:
        return median
    return f"{median} ({_number(min(measured))} to {_number(max(measured))})"


def _idle_table(rows: Sequence[Run]) -> Iterator[str]:
    yield "| situation | figure | measured |"
    yield "|---|---|---:|"
    for row in rows:
        for name in _IDLE[row.scenario]:
            yield f"| {_label(row)} | {name} | {_number(row.values[name])} |"


def _label(row: Run) -> str:
    return row.scenario if row.contestant == "operator" else f"{row.scenario}: {row.contestant}"


def _number(value: float) -> str:
    return f"{value:,.0f}" if abs(value) >= 100 or value == int(value) else f"{value:.3g}"
