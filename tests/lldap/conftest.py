"""Provides a fixture that connects an `HttpTransport` to a scripted server on loopback."""

from contextlib import ExitStack

import pytest

from lldap import HttpTransport, SystemClock
from tests.lldap.loopback import LoopbackServer


@pytest.fixture
def connect():
    """Provide a function that starts a LoopbackServer and returns (transport, server)."""
    with ExitStack() as stack:

        def make(*handlers, path="", clock=None):
            server = stack.enter_context(LoopbackServer(*handlers))
            transport = HttpTransport(server.url + path, clock=clock or SystemClock())
            stack.callback(transport.close)
            return transport, server

        yield make
