"""Tests of upgrades from earlier releases, and of rollbacks to them."""

import pytest

pytest.register_assert_rewrite("tests.compat.upgrade.features", "tests.compat.upgrade.state")
