"""Counts the operator's function calls for each new user: `python -m benchmarks.calls`.

Unlike CPU time, the count does not depend on the machine's load. Each version runs in one thread
on its own test bed. What the sandbox's servers do is not counted, and there is no HTTP.
"""

import os
import subprocess
import sys
from collections.abc import Iterator

from benchmarks import release
from benchmarks.lldap_server import ROOT
from benchmarks.results import Run

SCENARIO = "function calls for a new user"
GROUPS = {"without groups": 0, "with three groups": 3}
USERS = 200


def count(_bed: object, size: int) -> Iterator[Run]:
    """Count in this version and in the release."""
    program = [sys.executable, "-P", str(ROOT / "benchmarks" / "calls_main.py"), str(size)]
    for contestant, tree in (("operator", ROOT), (release.NAME, release.checkout())):
        environment = os.environ | {"PYTHONPATH": str(tree), "PYTHONHASHSEED": "0"}
        values = {
            name: int(subprocess.check_output([*program, str(groups)], env=environment)) / size
            for name, groups in GROUPS.items()
        }
        yield Run(SCENARIO, contestant, size, values)


if __name__ == "__main__":
    now, then = (run.values for run in count(None, USERS))
    for case in GROUPS:
        ratio = now[case] / then[case]
        print(f"{case}: {now[case]:,.0f}, {release.NAME} {then[case]:,.0f}, ratio {ratio:.3f}")
