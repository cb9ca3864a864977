"""Tests the fingerprint of lldap's server key against real lldap servers."""

from contextlib import ExitStack, closing

import pytest

from lldap import HttpTransport, Session, SystemClock
from lldap.serverkey import ServerKey
from tests.e2e.reallldap.servers import VERSIONS, LldapProcess, needs_servers

pytestmark = [pytest.mark.slow, needs_servers]


def read_key(server, stack):
    transport = stack.enter_context(closing(HttpTransport(server.url, clock=SystemClock())))
    no_login = None
    key = ServerKey(Session(transport, no_login, clock=SystemClock(), call_seconds=60))
    key.refresh()
    return key


@pytest.mark.parametrize("version", VERSIONS)
def test_key_fingerprint_survives_restart_and_upgrade_but_not_new_key_seed(version):
    with ExitStack() as stack:
        server = LldapProcess(version, stack)
        first = read_key(server, stack).current
        server.restart()
        assert read_key(server, stack).current == first
        server.change_key()
        changed = read_key(server, stack)
        assert not changed.accepts(first)
        server.version = VERSIONS[-1]
        server.restart()
        upgraded = read_key(server, stack)
        assert (upgraded.accepts(changed.current), upgraded.accepts(first)) == (True, False)
