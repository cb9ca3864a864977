"""Provides the fixtures for tests that are decorated with `on_real_servers`."""

import pytest

from tests.e2e.reallldap.servers import running_lldap


@pytest.fixture(scope="module")
def real_server(request):
    with running_lldap(request.param) as (url, _):
        yield url


@pytest.fixture
def server_name(request):
    """Return which of SERVERS the fixture `real_server` runs."""
    return request.node.callspec.params["real_server"]
