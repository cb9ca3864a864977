"""The commit of each release, read from the table in docs/releases.md."""

import re
from pathlib import Path

_PAGE = Path(__file__).parents[3] / "docs/releases.md"
_ROWS = re.findall(r"^\| (\d+\.\d+\.\d+) \| (`.*`) \|$", _PAGE.read_text("utf-8"), re.MULTILINE)
_ALL = [(version, each) for version, cell in _ROWS[::-1] for each in re.findall(r"`(\w+)`", cell)]

COMMITS: dict[str, str] = dict(_ALL)
"""The last commit of each version, from the oldest version to the newest."""
FIRST_COMMIT: str = _ALL[0][1]
LAST_VERSION: str = _ALL[-1][0]


def versions_since(first: str) -> list[str]:
    """Return the version `first` and all later versions, oldest first."""
    versions = list(COMMITS)
    return versions[versions.index(first) :]
