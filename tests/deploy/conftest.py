"""Provides the real API server that the tests of this folder share."""

import pytest

from tests.support.cluster import new_cluster


@pytest.fixture(scope="package")
def cluster():
    """Start one API server for this folder. Installed objects remain for later test modules."""
    with new_cluster() as plane:
        yield plane
