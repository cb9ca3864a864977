"""Provides the default `bed` and `directory` fixtures for the controller tests.

`bed` runs the operator against a simulated API server and a simulated lldap. `directory` reads and
edits that lldap directly. A module that needs another setup defines its own `bed` fixture.
"""

import pytest

from tests.support.bed import Bed
from tests.support.directory import Directory


@pytest.fixture
def bed():
    return Bed()


@pytest.fixture
def directory(bed):
    return Directory(bed)
