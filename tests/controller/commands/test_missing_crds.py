"""Tests the commands on a cluster without the CRDs, with both forms of the API server's 404."""

import pytest

from controller.api.names import GROUP
from controller.commands.table import PROGRAM
from informers import RestClient
from tests.support import planning
from tests.support.bed import CALL_SECONDS, Bed
from tests.support.commandline import run_on
from tests.support.kubebed import NO_CRD

ANN = {"username": "ann", "email": "ann@example.org", "passwordPolicy": "Ignore"}


@pytest.fixture(params=NO_CRD)
def answer(request):
    return lambda call: NO_CRD[request.param] if call.path.startswith(f"/apis/{GROUP}/") else None


def test_plan_reads_an_empty_cluster(answer):
    bed = Bed()
    bed.settle()
    head = {"apiVersion": f"{GROUP}/v1alpha1", "kind": "LldapUser", "metadata": {"name": "ann"}}
    code, said = planning.plan(bed, [head | {"spec": ANN}], answer=answer)
    assert (code, "create" in said) == (1, True), said


def test_release_succeeds(answer):
    bed = Bed()
    api = bed.operators_transport()
    api.before = answer
    rest = RestClient(api, call_seconds=CALL_SECONDS)
    ran = run_on(bed, "release", "--all", program=PROGRAM, rest=rest)
    assert ran.code == 0, ran.said
