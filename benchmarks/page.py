"""Writes the tables of docs/benchmarks.md and docs/performance.md."""

from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path

from benchmarks import targets
from benchmarks.results import Kept, Run, medians

RESULTS = "results"
BEGIN = "<!-- results: begin (written by make bench) -->"
END = "<!-- results: end -->"


def write_page(path: Path, kept: Kept, section: str = RESULTS) -> None:
    """Write all results into one section of the page for contributors."""
    lines = list(target_table(kept.runs, section))
    for scenario in dict.fromkeys(run.scenario for run in kept.runs):
        lines += _table(scenario, [run for run in kept.runs if run.scenario == scenario])
    lines += ["\n### Machine and versions\n", "| | |", "|---|---|"]
    lines += [f"| {name} | {value} |" for name, value in kept.about.items()]
    _replace_tables(path, lines, section)


def write_summary(path: Path, kept: Kept) -> None:
    """Write the operator's own times and memory into the page for users."""
    lines = ["| work | users | seconds | peak MiB |", "|---|---:|---:|---:|"]
    for row in medians(run for run in kept.runs if run.contestant == "operator"):
        seconds = row.values.get("seconds", row.values.get("seconds to idle"))
        if seconds is not None and "peak MiB" in row.values:
            figures = f"{_number(seconds)} | {_number(row.values['peak MiB'])}"
            lines.append(f"| {row.scenario} | {row.size:,} | {figures} |")
    _replace_tables(path, lines)


def _replace_tables(path: Path, lines: Sequence[str], section: str = RESULTS) -> None:
    """Put the lines between the two markers of a section; the words around them stay."""
    begin, end = BEGIN.replace(RESULTS, section), END.replace(RESULTS, section)
    before, rest = path.read_text(encoding="utf-8").split(begin)
    _, after = rest.split(end)
    tables = "\n".join(lines)
    path.write_text(f"{before}{begin}\n\n{tables}\n\n{end}{after}", encoding="utf-8")


def target_table(runs: Sequence[Run], section: str = RESULTS) -> Iterator[str]:
    """The lines of a section's table of targets."""
    yield "| work | figure | measured | target | met |"
    yield "|---|---|---:|---|---|"
    for target, text, value in targets.evaluate(targets.OF_SECTION[section], medians(runs)):
        bound = f"at {'least' if target.at_least else 'most'} {target.bound:g}"
        if value is None:
            yield f"| {target.scenario} | {text} | not measured | {bound} | |"
        else:
            met = "yes" if target.is_met(value) else "**no**"
            yield f"| {target.scenario} | {text} | {_number(value)} | {bound} | {met} |"


def _table(scenario: str, runs: Sequence[Run]) -> Iterator[str]:
    names = list(dict.fromkeys(name for run in runs for name in run.values))
    counts = Counter((run.contestant, run.size) for run in runs)
    yield f"\n### {scenario[0].upper()}{scenario[1:]}\n"
    yield f"| | size | runs | {' | '.join(names)} |"
    yield f"|---|---:|---:|{'---:|' * len(names)}"
    for row in medians(runs):
        values = [_number(row.values[name]) if name in row.values else "" for name in names]
        count = counts[row.contestant, row.size]
        yield f"| {row.contestant} | {row.size:,} | {count} | {' | '.join(values)} |"


def _number(value: float) -> str:
    return f"{value:,.0f}" if abs(value) >= 100 or value == int(value) else f"{value:.3g}"
