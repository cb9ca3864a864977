"""Records the public names of a source tree in tests/data/released.

Run it as `python -m tests.compat.released [TREE]`. With `--check`, the command writes nothing, and
fails if a public name is not recorded yet.
"""

import os
import sys
from pathlib import Path

from tests.compat.released import python_api, surface

DATA = Path(__file__).resolve().parents[2] / "data" / "released"
PARTS = {
    "python": python_api.offered,
    "commands": surface.commands,
    "reference": surface.reference,
    "manifests": surface.manifests,
    "served": surface.served,
}


def released(part):
    return set((DATA / f"{part}.txt").read_text().splitlines())


def record(tree="."):
    os.chdir(tree)
    sys.path.insert(0, str(Path.cwd()))
    for part, offered in PARTS.items():
        lines = sorted(released(part).union(offered()))
        (DATA / f"{part}.txt").write_text("".join(f"{line}\n" for line in lines))


def check(parts=PARTS):
    new = [line for part, offered in parts.items() for line in set(offered()) - released(part)]
    if new:
        advice = "These names are not recorded: run `python -m tests.compat.released`, and commit."
        sys.exit("\n".join([*sorted(new), advice]))


if __name__ == "__main__":
    if sys.argv[1:] == ["--check"]:
        check()
    else:
        record(*sys.argv[1:])
