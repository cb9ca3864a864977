"""Provides the fixture that reads a list of people."""

from argparse import Namespace

import pytest

from controller.commands.reading.peoplelist import read_people
from tests.support.clock import START

IF_LEAVERS = (
    "If one of them marks leavers, add --column 'TITLE=Status'. Groups, Expires and Start date are "
    "further titles, and --column 'TITLE=' leaves a column out of this note"
)


@pytest.fixture
def read(tmp_path):
    def write_and_read(content, column=(), cell=()):
        path = tmp_path / "people.csv"
        path.write_bytes(content if isinstance(content, bytes) else content.encode())
        return read_people(Namespace(from_csv=str(path), column=column, cell=cell), START)

    return write_and_read
