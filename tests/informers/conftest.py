"""Fixtures that provide a scripted HTTP server, with and without TLS."""

import pytest

from tests.informers.rawserver import Certificate, Site


@pytest.fixture(scope="module")
def certificate(tmp_path_factory):
    return Certificate(tmp_path_factory.mktemp("tls"))


@pytest.fixture(params=["plain", "tls"])
def site(request, certificate):
    return lambda script: Site(script, certificate if request.param == "tls" else None)
