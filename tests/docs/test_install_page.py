"""Tests that pages which repeat the README's installation print the same commands and files.

test_cluster_walks.py runs those blocks from the README and from the page on maintenance.
"""

from tests.docs.sections import CREATE_USER, INSTALL, MAINTENANCE, README
from tests.support.docpages import DOCS, blocks


def blocks_between(page, start, stop):
    lines = page.read_text().splitlines()
    section = range(lines.index(start), lines.index(stop))
    return [block.text for block in blocks(page) if block.line in section]


def test_install_page_prints_the_commands_and_files_of_the_readme():
    of_readme = blocks_between(README, "## Install", CREATE_USER)
    assert len(of_readme) == 5
    assert blocks_between(INSTALL, "# Install", "## Generated passwords") == of_readme


def test_first_example_of_the_readme_is_a_part_of_the_file_that_the_reader_applies():
    first, *later = blocks(README)
    (applied,) = (block.text for block in later if block.file == "dana.yaml")
    assert "kind: LldapUser" in first.text
    assert first.text in applied


def test_settings_page_applies_a_change_with_the_commands_for_a_new_address():
    applies = next(blocks(DOCS / "run/settings.md")).text
    assert list(blocks(MAINTENANCE))[-1].text.replace(" --strict", "") == applies
