"""CPU time of a Tab, `version` and `help` against `--help`: `python -m benchmarks.commandline`."""

import resource
import shlex
import statistics
import subprocess
import sys

REPETITIONS = 21
MAX_RATIO = 2
LINES = (
    ("plugin", "--help"),
    ("plugin", "version"),
    ("plugin", "--context prod version"),
    ("plugin", "--context prod --help"),
    ("plugin", "help"),
    ("plugin", "-n people help export"),
    ("plugin", "plan -n people -l app=wiki --help"),
    ("plugin", "completion bash"),
    ("complete", "pl"),
    ("complete", "--context prod pl"),
    ("complete", "export -n people --output accounts --a"),
    ("complete", "-n people disable bob --timeout 5m --"),
)


def measure(entry: str, line: str) -> float:
    """Run one line as the installed program does, and return its CPU seconds."""
    program = f"from controller.__main__ import {entry}; raise SystemExit({entry}())"
    before = _cpu_seconds()
    said = subprocess.check_output([sys.executable, "-c", program, *shlex.split(line)])
    assert said.strip(), f"no answer to {line}"
    return _cpu_seconds() - before


def _cpu_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def main() -> int:
    """Print the median CPU times, and return 1 if a command exceeds MAX_RATIO times `--help`.

    The commands take turns, so that other load on the machine affects them equally.
    """
    rounds = [[measure(*each) for each in LINES] for _ in range(REPETITIONS)]
    medians = [statistics.median(each) for each in zip(*rounds, strict=True)]
    for (entry, line), seconds in zip(LINES, medians, strict=True):
        typed = f"{line}<Tab>" if entry == "complete" else line
        print(f"{typed:45} {seconds * 1000:4.0f} ms  {seconds / medians[0]:.2f}")
    return int(max(medians) > MAX_RATIO * medians[0])


if __name__ == "__main__":
    sys.exit(main())
