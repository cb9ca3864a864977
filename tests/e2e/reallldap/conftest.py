"""Provides the fixture that runs a real lldap for tests decorated with `on_real_servers`."""

import pytest

from tests.e2e.reallldap.servers import running_lldap


@pytest.fixture(scope="module")
def real_server(request):
    with running_lldap(request.param) as (url, _):
        yield url
