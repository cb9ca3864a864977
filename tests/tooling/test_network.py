"""Tests of the network guard, which blocks tests from reaching addresses other than loopback.

These tests would send no packet off the machine even if the guard were broken.
"""

import socket
import sys
import urllib.request
from types import SimpleNamespace

import pytest

from tests.support import network

INET = SimpleNamespace(family=socket.AF_INET)


@pytest.mark.parametrize(
    "event",
    [
        ("socket.connect", INET, ("192.0.2.1", 80)),
        ("socket.sendto", INET, ("::ffff:192.0.2.1", 53)),
        ("socket.getaddrinfo", "localhost.invalid", 80),
    ],
)
def test_network_guard_blocks_non_loopback_address_and_fails_the_test(event):
    with pytest.raises(PermissionError):
        # This raises only the audit event, and makes no real socket call.
        sys.audit(*event)
    with pytest.raises(AssertionError, match=event[0]):
        network.assert_nothing_refused()


def test_connection_blocked_by_network_guard_never_reaches_the_listener(monkeypatch):
    monkeypatch.setattr(network, "is_local", lambda _: False)
    with socket.create_server(("127.0.0.1", 0)) as listener, socket.socket() as sock:
        with pytest.raises(PermissionError):
            sock.connect(listener.getsockname())
        listener.setblocking(False)
        with pytest.raises(BlockingIOError):
            listener.accept()
    assert network.refused.pop() == "socket.connect 127.0.0.1"


def test_proxy_variables_are_removed_from_environment_in_any_letter_case(monkeypatch):
    names = ["HTTP_PROXY", "https_proxy", "All_Proxy", "no_proxy"]
    monkeypatch.setattr("os.environ", dict.fromkeys(names, "http://127.0.0.1:1"))
    network.remove_proxy_variables()
    assert urllib.request.getproxies_environment() == {}
