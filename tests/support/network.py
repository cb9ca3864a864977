"""A pytest plugin that fails any test that tries to reach a host other than loopback.

The plugin also removes the proxy variables from the environment, so subprocesses do not inherit
them. The connections of subprocesses are not checked.
"""

import ipaddress
import os
import socket
import sys

import pytest

refused = []


def pytest_configure():
    remove_proxy_variables()
    sys.addaudithook(_refuse_outside)


def remove_proxy_variables():
    for name in list(os.environ):
        if name.lower() in {"http_proxy", "https_proxy", "all_proxy", "no_proxy"}:
            del os.environ[name]


def is_local(host):
    if host in {None, "", "localhost"}:
        return True
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return False
    address = getattr(address, "ipv4_mapped", None) or address
    return address.is_loopback or address.is_unspecified


def _refuse_outside(event, arguments):
    if event in {"socket.connect", "socket.sendto", "socket.sendmsg"}:
        sock, address = arguments
        host = address[0] if address and sock.family in {socket.AF_INET, socket.AF_INET6} else None
    elif event in {"socket.getaddrinfo", "socket.gethostbyname"}:
        host = arguments[0]
    else:
        return
    if not is_local(host.decode() if isinstance(host, bytes) else host):
        refused.append(f"{event} {host}")
        raise PermissionError(f"tests stay on loopback, and {host} is outside")


def assert_nothing_refused():
    found, refused[:] = refused[:], []
    assert not found, f"tests stay on loopback: {found}"


@pytest.fixture(autouse=True)
def stays_on_loopback():
    """Fail the test if it tried to reach a host other than loopback.

    The check runs after the test, because the product may catch the PermissionError from the audit
    hook and treat it as an outage.
    """
    yield
    assert_nothing_refused()
