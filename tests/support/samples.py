"""A pytest plugin that runs only a sample of the expensive test cases.

`@pytest.mark.sampled(every=8, ci=2)` on a parametrised test keeps an eighth of its cases in a plain
`make test`, and half of them if CI_CASES is set, as in `.ci/run`. Without `ci`, CI runs every case.
A sample is the same in every run, and has at least one case. With `per_file=True`, the marked cases
of all tests in a file form one table.

All cases run if ALL_CASES is set, or if the command line selects tests by path or with `-k`.
CI runs all acceptance tests and all upgrades, whatever their markers say.
"""

import os
import zlib
from collections import defaultdict

import pytest

ALL_CASES = bool(os.environ.get("ALL_CASES"))
CI_CASES = bool(os.environ.get("CI_CASES"))
WHOLE_IN_CI = ("tests/acceptance/", "tests/compat/upgrade/")


# Run before other plugins deselect tests, so that each CI stage draws from the same sample.
@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    if ALL_CASES or config.getoption("keyword") or config.args != config.getini("testpaths"):
        return
    tables = defaultdict(list)
    for item in items:
        if CI_CASES and item.nodeid.startswith(WHOLE_IN_CI):
            continue
        if mark := item.get_closest_marker("sampled"):
            every = mark.kwargs.get("ci", 1) if CI_CASES else mark.kwargs["every"]
            # Sample the cases on a real API server separately, so that each table keeps one.
            is_real = item.get_closest_marker("envtest") is not None
            owner = item.path if mark.kwargs.get("per_file") else item.function
            tables[owner, is_real, every].append(item)
    left_out = set()
    for (_, _, every), cases in tables.items():
        # Shuffle the cases in the same way in every run. In their own order, a fixed step could
        # always pick the same value of one parameter.
        cases.sort(key=lambda case: zlib.crc32(case.name.encode()))
        left_out |= set(cases) - set(cases[::every])
    config.hook.pytest_deselected(items=list(left_out))
    items[:] = [item for item in items if item not in left_out]
