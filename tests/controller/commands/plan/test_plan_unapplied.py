"""Tests of manifests that are in the repository, but that no kustomization includes.

Flux would prune the object of such a manifest, so `plan --prune` must not treat it as applied.
"""

import pytest

from tests.support.bed import Bed
from tests.support.manifestfiles import FLUX, user
from tests.support.planning import apply, plan

IDA = user("ida", "team-a", {"labels": {"kustomize.toolkit.fluxcd.io/name": "people"}})


def flux(path):
    return FLUX | {"spec": {"path": path}}


def lists(folder, *resources):
    return {f"{folder}/kustomization.yaml": {"resources": list(resources)}}


TOP = {"cluster/self.yaml": flux("./cluster"), "cluster/apps.yaml": flux("./apps")}
PEOPLE = {"apps/id/people/ida.yaml": IDA} | lists("apps/id/people", "ida.yaml")
NESTED = TOP | PEOPLE | {"apps/id/ks.yaml": flux("./apps/id/people")} | lists("apps/id", "ks.yaml")
# Each case gives the files, the expected exit code of `plan --prune`, and whether `validate` warns.
CASES = {
    "listed": (TOP | PEOPLE, 0, False),
    "found by Flux": (TOP | {"apps/id/ida.yml": IDA}, 0, False),
    "by a second Flux Kustomization": (NESTED, 0, False),
    "a base elsewhere": (
        TOP | {"base/ida.yaml": IDA} | lists("base", "ida.yaml") | lists("apps/x", "../../base"),
        0,
        False,
    ),
    "unlisted file": (TOP | PEOPLE | lists("apps/id/people"), 2, True),
    "unlisted folder": (TOP | PEOPLE | lists("apps/id"), 1, True),
    "unlisted folder without Flux": (PEOPLE | lists("apps"), 1, True),
    "unlisted Flux Kustomization": (NESTED | lists("apps/id"), 1, True),
    "unlisted folder of a Flux Kustomization": (NESTED | lists("apps"), 1, True),
    "a suffix that Flux skips": (TOP | {"apps/ida.json": IDA}, 1, True),
    "moved out of the path": (TOP | {"archive/ida.yaml": IDA}, 1, False),
}


@pytest.mark.parametrize("case", CASES)
def test_prune_reports_possible_deletion_when_no_kustomization_reaches_the_file(check, case):
    files, code, warns = CASES[case]
    assert check(files)[1][-1] == f"1 object, 0 mistakes, {'1 warning' if warns else '0 warnings'}"
    bed = Bed()
    apply(bed, [IDA])
    found, text = plan(bed, None, ".", "--prune")
    assert (found, "may be deleted: LldapUser team-a/ida" in text) == (code, code == 1)
    assert "may be deleted" not in plan(bed, None, ".")[1]
