"""The commit of each earlier release, from which the tests and the benchmarks take its code."""

import shutil
import subprocess
from pathlib import Path

RELEASES = (
    ("0.1.0", "8d090c2d"),
    ("0.1.0", "1edcd8c7"),
    ("0.2.0", "84e69db1"),
    ("0.3.0", "44dfce0a"),
    ("0.4.0", "c27e831e"),
    ("0.5.0", "8840caab"),
    ("0.6.0", "ce1c7250"),
    ("0.7.0", "42597d08"),
    ("0.8.0", "e6afaf88"),
    ("0.9.0", "197efc8c"),
    ("0.10.0", "6294f88e"),
    ("0.11.0", "a3c76a26"),
    ("0.12.0", "9af7a900"),
    ("0.12.1", "566429fd"),
    ("0.12.2", "2c0f2093"),
    ("0.12.3", "e70cb18a"),
    ("0.12.4", "d8aaae13"),
    ("0.12.5", "0cd6357e"),
    ("0.13.0", "67425d96"),
    ("0.14.0", "c9bf3d53"),
    ("0.15.0", "fa7d507d"),
    ("0.16.0", "2bef868a"),
)
"""Each release's version and commit, oldest first. Two commits were released as 0.1.0."""

COMMITS: dict[str, str] = dict(RELEASES)
"""The last commit of each version, from the oldest version to the newest."""
FIRST_COMMIT: str = RELEASES[0][1]
LAST_VERSION: str = RELEASES[-1][0]

NO_HISTORY = "needs .git with the commits of the releases"
_ROOT = Path(__file__).parents[3]


def versions_since(first: str) -> list[str]:
    """Return the version `first` and all later versions, oldest first."""
    versions = list(COMMITS)
    return versions[versions.index(first) :]


def unpack(commit: str, paths: list[str], folder: Path) -> bool:
    """Write these paths of a commit into `folder`, and return whether Git has the commit."""
    if not ((_ROOT / ".git").exists() and shutil.which("git")):
        return False
    command = ["git", "archive", commit, *paths]
    archive = subprocess.run(command, cwd=_ROOT, capture_output=True, check=False)
    if archive.returncode:
        return False
    subprocess.run(["tar", "-x"], cwd=folder, input=archive.stdout, check=True)
    return True
