"""A pytest plugin for `pytest --short`, which selects the tests of a plain `make test`.

A short run consists of the quick tests and of the slow tests that have the marker `short`. All
cases of such a test run, whatever its marker `sampled` says. `short(every=60)` runs only one of
every 60 cases.
"""

import pytest

from tests.support.stages import stage_of

LEFT_OUT = (
    "This run left out most of the slow tests: the manual's other pages, the installers, upgrades,",
    "real servers, and the other cases of the real process, failovers, faults and random edits.",
    "It ran only a sample of the large tables of cases.",
    "To run everything: make test ALL_CASES=1",
)


def pytest_addoption(parser):
    parser.addoption("--short", action="store_true", help="run the quick tests and a few slow ones")


# A wrapper runs before the hook in samples.py, which reads the markers that are added here.
@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(config, items):
    if config.getoption("short"):
        kept = []
        left_out = []
        for item in items:
            short = item.get_closest_marker("short")
            if short:
                every = short.kwargs.get("every", 1)
                item.add_marker(pytest.mark.sampled(every=every), append=False)
            (kept if short or stage_of(item) == "quick" else left_out).append(item)
        config.hook.pytest_deselected(items=left_out)
        items[:] = kept
    return (yield)


# The outermost wrapper prints last, after pytest's own list of failed and skipped tests.
@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_terminal_summary(config, terminalreporter):
    result = yield
    if config.getoption("short"):
        terminalreporter.section("tests that were left out")
        for line in LEFT_OUT:
            terminalreporter.line(line)
    return result
