"""Provides the fixture that reads a list of people."""

import pytest

from controller.commands.reading.peoplelist import read_people
from tests.support.clock import START

IF_LEAVERS = (
    "If one of them marks leavers, remove the rows of the people who must have no account, and "
    "then the column"
)


@pytest.fixture
def read(tmp_path):
    def write_and_read(content):
        path = tmp_path / "people.csv"
        path.write_bytes(content if isinstance(content, bytes) else content.encode())
        return read_people(str(path), START)

    return write_and_read
