"""Tests that the list of released commits agrees with Git and with the manual."""

import re

import pytest

from tests.compat.released.commits import NO_HISTORY, RELEASES, unpack
from tests.support.docpages import DOCS


@pytest.mark.parametrize(("version", "commit"), RELEASES)
def test_released_commit_has_its_version(version, commit, tmp_path):
    if not unpack(commit, ["controller/version.py"], tmp_path):
        pytest.skip(NO_HISTORY)
    assert f'VERSION = "{version}"' in (tmp_path / "controller/version.py").read_text()


def test_releases_page_lists_each_released_commit_newest_first():
    rows = re.findall(r"^\| ([\d.]+) \| (.*) \|$", (DOCS / "releases.md").read_text(), re.MULTILINE)
    listed = [(version, each) for version, cell in rows for each in re.findall(r"`(\w+)`", cell)]
    assert listed == list(reversed(RELEASES))
