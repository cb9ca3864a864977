"""`create user --from-csv --update` beside `validate`: `python -m benchmarks.updating`.

Each run uses all flags of a monthly list, on a folder that has a file for each object. It changes a
tenth of the people, adds a hundredth, and disables as many. No command reaches a server, so only a
dry run can use `--attribute NAME=next`, and is measured too. The commands take turns, so that other
load on the machine affects them equally.
"""

import argparse
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

from benchmarks.validating import documents

SIZES = (200, 2_000, 10_000)
REPETITIONS = 3
MAX_RATIO = 2
UPDATE = (
    "create user --from-csv people.csv --output accounts --update --yes -n people --group staff "
    "--column Department=Groups --cell Away=Active --keep-group group-1 --disable-missing "
    "--attribute home=/home/{username}"
)
DRY_RUN = f"{UPDATE} --attribute badge=next --dry-run=client"


class Cost(NamedTuple):
    """What one process has used."""

    cpu_seconds: float
    mebibytes: float

    def __str__(self) -> str:
        return f"{self.cpu_seconds:.2f} CPU s, {self.mebibytes:.0f} MiB"


def people(users: int, month: int) -> str:
    """Return the list of the users in `documents`. Every tenth row differs from month to month."""
    groups = users // 20
    rows = ["Username,Email,Display name,Department,Start date,End date,Status,Badge"]
    for n in range(users):
        shift = month if n % 10 == 0 else 0
        teams = f"group-{n % groups};group-{(n + 1 + shift) % groups}"
        end = f"{2100 + month}-06-30" if shift else ""
        if not 0 < n % 100 <= month:
            rows.append(f"user-{n},user-{n}@example.org,User {n},{teams},01.04.2019,{end},Away,{n}")
    # The first newcomer has the number from which `next` continues.
    rows += (
        f"new-{n},new-{n}@example.org,New {n},group-1,,,Active,{'' if n else 10**6}"
        for n in range(month * users // 100)
    )
    return "\n".join(rows)


def _manifests(users: int) -> list[str]:
    """Return `documents` in the namespace people, with the attribute home and the group staff."""
    schema, group, *others = documents(users)
    home = schema.replace("badge", "home").replace("Integer", "String")
    staff = group.replace("g0", "staff").replace("group-0", "staff")
    return [
        each.replace("metadata:", "metadata:\n  namespace: people").replace(": [g", ": [staff, g")
        for each in (schema, home, group, staff, *others)
    ]


def _run(folder: Path, line: str, expected: str) -> Cost:
    """Run a command in `folder`, and check that its output has the text `expected`."""
    # Without a kubeconfig and without settings, the command cannot reach the developer's cluster.
    environ = {"KUBECONFIG": str(folder / "none"), "PYTHONPATH": str(Path(__file__).parents[1])}
    command = [sys.executable, "-m", "controller", *line.split()]
    with subprocess.Popen(
        command, cwd=folder, env=environ, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
    ) as process:
        assert process.stdout
        said = process.stdout.read().decode()
        _, status, usage = os.wait4(process.pid, 0)
    assert (status, expected in said) == (0, True), said
    # macOS counts the peak memory in bytes, and Linux in KiB.
    unit = 2**20 if sys.platform == "darwin" else 2**10
    return Cost(usage.ru_utime + usage.ru_stime, usage.ru_maxrss / unit)


def measure(users: int) -> tuple[Cost, Cost, Cost]:
    """Return the median costs of the update, of its dry run and of `validate`."""
    updates = []
    dry_runs = []
    validations = []
    counts = f"{users // 100} new, {users // 10 + users // 100} changed"
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        (folder / "accounts").mkdir()
        for number, text in enumerate(_manifests(users)):
            (folder / f"accounts/{number}.yaml").write_text(text, encoding="utf-8")
        for month in range(1, REPETITIONS + 1):
            (folder / "people.csv").write_text(people(users, month), encoding="utf-8")
            dry_runs.append(_run(folder, DRY_RUN, "gives the next badge"))
            updates.append(_run(folder, UPDATE, counts))
            validations.append(_run(folder, "validate accounts", " 0 mistakes"))
    return _median(updates), _median(dry_runs), _median(validations)


def _median(costs: list[Cost]) -> Cost:
    return Cost(*map(statistics.median, zip(*costs, strict=True)))


def main() -> int:
    """Print the costs, and return 1 if an update needs more than MAX_RATIO times the CPU time."""
    parser = argparse.ArgumentParser("benchmarks.updating", description=__doc__)
    parser.add_argument(
        "--count", type=int, help="only this many people, a multiple of 100 from 200 up"
    )
    count = parser.parse_args().count
    ratios = []
    for users in [count] if count else SIZES:
        update, dry_run, validate = measure(users)
        ratios.append(max(update.cpu_seconds, dry_run.cpu_seconds) / validate.cpu_seconds)
        costs = f"update {update}; dry run {dry_run}; validate {validate}"
        print(f"{users:6,} people: {costs}; ratio {ratios[-1]:.2f}")
    return int(max(ratios) > MAX_RATIO)


if __name__ == "__main__":
    sys.exit(main())
