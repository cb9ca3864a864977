import pytest

pytest.register_assert_rewrite("tests.upgrade.features", "tests.upgrade.state")
