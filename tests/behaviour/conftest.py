"""One operator, on the sandbox's store in this thread and, with KUBEBUILDER_ASSETS, on a real
API server: every test of this folder runs on both, under the shipped Roles and policies."""

import pytest

from tests.support.bed import Bed
from tests.support.installed import InstalledBed, InstalledRealBed
from tests.support.realbed import CRDS, RealBed

SERVERS = ["sandbox", pytest.param("real", marks=[pytest.mark.envtest, pytest.mark.slow])]


@pytest.fixture(params=SERVERS)
def bed_without_policies(request):
    if request.param == "sandbox":
        yield Bed()
        return
    plane = request.getfixturevalue("real_plane")
    plane.install(CRDS)
    with RealBed(plane) as bed:
        yield bed


@pytest.fixture(params=SERVERS)
def bed(request):
    if request.param == "sandbox":
        yield InstalledBed()
        return
    with InstalledRealBed(request.getfixturevalue("installed_plane")) as bed:
        yield bed
