"""`python -m tests.released [TREE]` adds what a release offers to tests/data/released."""

import os
import sys
from pathlib import Path

from tests.released import python_api, surface

DATA = Path(__file__).resolve().parents[1] / "data" / "released"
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


if __name__ == "__main__":
    record(*sys.argv[1:])
