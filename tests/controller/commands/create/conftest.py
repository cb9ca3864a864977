"""Provides the folder of people that the tests of `--update` start from."""

import pytest

from tests.controller.commands.create.lists import ERIN, FINN, HEADER, import_people


@pytest.fixture
def lab(cli_bed):
    """Return a CliBed that also has erin, who expires on 2040-06-30, finn, and the group chess."""
    cli_bed.must("create group chess --output accounts")
    import_people(cli_bed, HEADER, ERIN, FINN)
    return cli_bed
