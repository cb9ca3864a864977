"""What every test must leave behind: no thread, no socket."""

import gc
import os
import signal
import threading
import warnings

import pytest
from hypothesis import settings

from lldap.opaque import ristretto255
from tests.support.garbage import collect_rarely
from tests.support.system import open_sockets

settings.register_profile("default", deadline=None)
settings.register_profile("ci", deadline=None, derandomize=True)
settings.load_profile(os.environ.get("HYPOTHESIS_PROFILE", "default"))

# A command without LLDAP_URL looks for an operator, and must never find the developer's own.
os.environ["KUBECONFIG"] = "/nonexistent/kubeconfig"

pytest_plugins = [
    "tests.support.network",
    "tests.support.skips",
    "tests.support.stages",
    "tests.support.envtest",
    "tests.support.policies",
    "tests.support.installed",
    "tests.compat.upgrade.releases",
]


def pytest_configure():
    """Programs that the tests start are to be interrupted, also by a suite in the background.

    A shell without job control lets what it starts with `&` ignore SIGINT, and its children too.
    """
    if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
        signal.signal(signal.SIGINT, signal.default_int_handler)


def pytest_sessionstart():
    """rbcl does not close a temporary file when it is imported, and Python 3.14 warns of that."""
    with warnings.catch_warnings(action="ignore", category=ResourceWarning):
        ristretto255.load()


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items):
    """Files with slow tests first: so no worker has a long one alone in the end."""
    slow = {item.path for item in items if item.get_closest_marker("slow")}
    items.sort(key=lambda item: item.path not in slow)


def pytest_collection_finish():
    collect_rarely()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport():
    """pytest-xdist ends the run if a test has logged half of a surrogate pair."""
    report = yield
    report.sections = [
        (name, text.encode(errors="backslashreplace").decode()) for name, text in report.sections
    ]
    return report


@pytest.fixture(autouse=True)
def nothing_left_behind():
    """Fails a test that leaves a thread or a socket behind."""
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
