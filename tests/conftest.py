"""Configures pytest for the whole suite, and fails tests that leak a thread or a socket."""

import gc
import os
import signal
import threading
import warnings

import pytest

from lldap.opaque import ristretto255
from tests.support.garbage import collect_rarely
from tests.support.system import open_sockets
from tests.support.tuning import TUNING

# Without LLDAP_URL, a command looks for an operator in the current cluster. Point KUBECONFIG at a
# missing file, so that tests never reach the developer's own cluster.
os.environ["KUBECONFIG"] = "/nonexistent/kubeconfig"

for variable, value in TUNING.items():
    os.environ.setdefault(variable, value)

pytest_plugins = [
    "tests.support.failures",
    "tests.support.hangs",
    "tests.support.network",
    "tests.support.seeds",
    "tests.support.samples",
    "tests.support.skips",
    "tests.support.stages",
    "tests.support.shortrun",
    "tests.support.envtest",
    "tests.support.policies",
    "tests.support.installed",
    "tests.compat.upgrade.releases",
]


def pytest_configure():
    """Make sure that SIGINT can interrupt the programs that tests start.

    A shell without job control starts a background command (`&`) with SIGINT ignored, and child
    processes inherit that setting. They do not inherit a handler, so install Python's default one.
    """
    if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
        signal.signal(signal.SIGINT, signal.default_int_handler)


def pytest_sessionstart():
    """Import the rbcl library before any test runs, with its ResourceWarning suppressed.

    Importing rbcl leaves a temporary file open. Python 3.14 warns about the file, and the warning
    would fail the first test that uses the library.
    """
    with warnings.catch_warnings(action="ignore", category=ResourceWarning):
        ristretto255.load()


def pytest_collection_finish():
    collect_rarely()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport():
    """Escape lone surrogates in a test's captured output, because they crash pytest-xdist."""
    report = yield
    report.sections = [
        (name, text.encode(errors="backslashreplace").decode()) for name, text in report.sections
    ]
    return report


@pytest.fixture(autouse=True)
def nothing_left_behind():
    """Fail a test that leaves a thread running or a socket open."""
    threads = set(threading.enumerate())
    sockets = open_sockets()
    yield
    left = [t for t in threading.enumerate() if t not in threads]
    for thread in left:
        thread.join(5.0)
    left = [t for t in left if t.is_alive()]
    assert not left, f"threads left behind: {[t.name for t in left]}"
    if open_sockets() - sockets:
        gc.collect()
        leaked = open_sockets() - sockets
        assert not leaked, f"sockets left behind: {sorted(leaked)}"
