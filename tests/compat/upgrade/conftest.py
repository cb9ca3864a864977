"""Provides the data that each earlier release stores."""

import functools

import pytest

from tests.compat.upgrade.features import use_all_features
from tests.support.copiedbed import CopyableBed


@pytest.fixture(scope="session")
def stored_by(running, tmp_path_factory):
    """Return a function that returns a new test bed with the data that a release stores.

    Each release stores its data once, and each call returns a copy of that data.
    """

    @functools.cache
    def original(version):
        bed = CopyableBed(tmp_path_factory.mktemp("api"))
        use_all_features(running, version, bed)
        return bed

    def copy(version):
        bed = CopyableBed(tmp_path_factory.mktemp("api"), original(version))
        bed.lldap.restore(original(version).lldap.snapshot())
        return bed

    return copy
