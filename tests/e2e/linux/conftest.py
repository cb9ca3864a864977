"""Provides the Debian chroot (`machine`) in which the Linux tests run their programs."""

from contextlib import ExitStack

import pytest

from tests.e2e.linux.machine import Machine


@pytest.fixture
def stack():
    with ExitStack() as stack:
        yield stack


@pytest.fixture
def machine(stack, tmp_path):
    return Machine(stack, tmp_path / "machine")
