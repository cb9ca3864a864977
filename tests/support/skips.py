"""A pytest plugin that prints how many tests were skipped for each reason.

With LLDAP_OPERATOR_NO_SKIP=1, a skipped test fails unless its reason is listed in `ALLOWED`.
"""

import os
from collections import Counter

import pytest

NO_SKIP_VARIABLE = "LLDAP_OPERATOR_NO_SKIP"

ALLOWED = {
    "needs promtool (make tools)": "Debian's packages could not be fetched",
    "needs libfaketime (make tools)": "Debian's packages could not be fetched",
    "needs Linux": "the tests also run on macOS",
    "needs pgrep": "a small container may lack it",
    "needs kubectl on PATH": "none of the locked packages brings it",
    "needs Helm 3 (set HELM3)": "`make tools` brings only Helm 4",
    "needs Helm 4 (set HELM4)": "the Helm on PATH may be version 3",
    "needs the right to mount in a namespace of its own (unshare)": "a container may forbid it",
    "needs real lldap servers (LLDAP_SERVERS)": "the project neither brings nor builds them",
    "needs a release of lldap with password dates (LLDAP_SERVERS)": "the folder may lack one",
    "needs the pinned lldap (LLDAP_SERVERS)": "the folder may have only other versions",
    "needs lldap 0.6.4 or later (LLDAP_SERVERS)": "the folder may have only older versions",
    "needs lldap 0.6.3 and a later release (LLDAP_SERVERS)": "the folder may have only one",
    "needs lldap 0.6.2 and a later release (LLDAP_SERVERS)": "CI would take too long",
    "needs lldap on PostgreSQL (LLDAP_SERVERS, LLDAP_DATABASES)": "CI uses only SQLite",
    "needs .git with the commits of the releases": "a shallow clone or an archive lacks it",
}
"""The skip reasons that are always allowed, each with why a machine may lack the requirement."""


def _reason(report):
    said = report.longrepr[2] if isinstance(report.longrepr, tuple) else str(report.longrepr)
    return said.removeprefix("Skipped: ")


def _judged(report):
    expected = hasattr(report, "wasxfail")
    if report.skipped and not expected and os.environ.get(NO_SKIP_VARIABLE):
        why = _reason(report)
        if why not in ALLOWED:
            report.outcome = "failed"
            report.longrepr = f"{NO_SKIP_VARIABLE} forbids this skip: {why}"
    return report


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport():
    return _judged((yield))


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report():
    return _judged((yield))


def pytest_terminal_summary(terminalreporter):
    counts = Counter(_reason(report) for report in terminalreporter.getreports("skipped"))
    if counts:
        terminalreporter.section("tests that were skipped")
    for why, count in counts.most_common():
        terminalreporter.line(f"{count} skipped: {why}{_note(why)}")


def _note(why):
    return f" (allowed everywhere: {ALLOWED[why]})" if why in ALLOWED else ""
