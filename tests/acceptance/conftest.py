"""The acceptance tests use the shipped Roles and policies, on both API servers."""

import pytest

from tests.support.directory import Directory


@pytest.fixture
def bed(installed_bed):
    return installed_bed


@pytest.fixture
def directory(bed):
    return Directory(bed)
