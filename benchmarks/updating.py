"""`create user --from-csv --update` beside `validate`: `python -m benchmarks.updating`.

Each run changes a tenth of the people in a folder that has a file for each object. Neither command
reaches a server. The two take turns, so that other load on the machine affects them equally.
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


class Cost(NamedTuple):
    """What one process has used."""

    cpu_seconds: float
    mebibytes: float

    def __str__(self) -> str:
        return f"{self.cpu_seconds:.2f} CPU s, {self.mebibytes:.0f} MiB"


def people(users: int, month: int) -> str:
    """Return the list of the users in `documents`. Every tenth row differs from month to month."""
    groups = users // 20
    rows = ["Username,Email,Display name,Groups,End date,Badge"]
    for n in range(users):
        shift = month if n % 10 == 0 else 0
        teams = f"group-{n % groups};group-{(n + 1 + shift) % groups}"
        end = f"{2100 + month}-06-30" if shift else ""
        rows.append(f"user-{n},user-{n}@example.org,User {n},{teams},{end},{n}")
    return "\n".join(rows)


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


def measure(users: int) -> tuple[Cost, Cost]:
    """Return the median costs of the update and of `validate`."""
    update = "create user --from-csv people.csv --output accounts --update"
    updates = []
    validations = []
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        (folder / "accounts").mkdir()
        for number, text in enumerate(documents(users)):
            (folder / f"accounts/{number}.yaml").write_text(text, encoding="utf-8")
        for month in range(1, REPETITIONS + 1):
            (folder / "people.csv").write_text(people(users, month), encoding="utf-8")
            updates.append(_run(folder, update, f"0 new, {users // 10} changed"))
            validations.append(_run(folder, "validate accounts", " 0 mistakes"))
    return _median(updates), _median(validations)


def _median(costs: list[Cost]) -> Cost:
    return Cost(*map(statistics.median, zip(*costs, strict=True)))


def main() -> int:
    """Print the costs, and return 1 if an update needs more than MAX_RATIO times the CPU time."""
    parser = argparse.ArgumentParser("benchmarks.updating", description=__doc__)
    parser.add_argument("--count", type=int, help="only this many people, at least 100")
    count = parser.parse_args().count
    ratios = []
    for users in [count] if count else SIZES:
        update, validate = measure(users)
        ratios.append(update.cpu_seconds / validate.cpu_seconds)
        print(f"{users:6,} people: update {update}; validate {validate}; ratio {ratios[-1]:.2f}")
    return int(max(ratios) > MAX_RATIO)


if __name__ == "__main__":
    sys.exit(main())
