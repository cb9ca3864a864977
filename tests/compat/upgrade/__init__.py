"""Tests of upgrades from earlier releases."""

import pytest

pytest.register_assert_rewrite("tests.compat.upgrade.features", "tests.compat.upgrade.state")
