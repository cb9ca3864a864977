"""Fixtures that run the acceptance tests under the shipped Roles and admission policies."""

import pytest

from tests.support.directory import Directory


@pytest.fixture
def bed(installed_bed):
    return installed_bed


@pytest.fixture
def directory(bed):
    return Directory(bed)
