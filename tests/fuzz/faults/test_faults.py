"""The promises of docs/reliability.md on the deterministic bed: a sample of the plans."""

import subprocess
import sys
from pathlib import Path

import pytest

from tests.fuzz.faults.campaign import KEPT, Campaign
from tests.fuzz.faults.plan import Fault, Plan
from tests.fuzz.faults.run import Prepared, run
from tests.fuzz.faults.workloads import REGISTRY

ROOT = Path(__file__).parents[3]
EVERY = 499  # a prime, so that no kind of fault is left out by its place in the order


@pytest.mark.slow
@pytest.mark.timeout(1500)
def test_a_plan_in_so_many_ends_as_if_nothing_had_happened():
    command = [sys.executable, "-m", "tests.fuzz.faults", "--every", str(EVERY), "--jobs", "1"]
    command += ["--workloads", *sorted(REGISTRY)[::4]]
    ran = subprocess.run(
        command, check=False, cwd=ROOT, capture_output=True, text=True, timeout=1490
    )
    assert ran.returncode == 0, ran.stdout + ran.stderr


@pytest.mark.slow
@pytest.mark.parametrize("path", sorted(KEPT.glob("*.json")), ids=lambda path: path.stem)
def test_a_plan_that_once_found_a_defect_passes(path):
    outcome = run(Plan.load(path))
    assert outcome.good, outcome.report()


def test_the_offsets_of_a_sample_cover_all_plans():
    samples = [Campaign(["group-created"], ["crash"], 9, offset) for offset in range(9)]
    assert sorted(each.batches[0].first for each in samples) == list(range(9))


def test_a_fault_whose_point_never_comes_is_not_a_passed_plan():
    outcome = run(Plan("group-created", (Fault("lldap createUser nobody#1", "refuse"),)))
    assert outcome.unreached == ["refuse at lldap createUser nobody#1"]
    assert not outcome.good


@pytest.mark.slow
@pytest.mark.parametrize(
    ("left_out", "workload", "said"),
    [
        (
            "membership.writer.Members._write_record",
            "groups-of-a-user",
            "the grant is not recorded",
        ),
        (
            "membership.writer.Members._remove",
            "groups-exchanged",
            "forgotten before the account has left",
        ),
        (
            "membership.writer.Members.add_by_hand_locked",
            "user-restored-after-the-lock-out",
            "alice: groups",
        ),
        ("login.sessions.Sessions.end_before_deletion", "admin-deleted", "rights is still open"),
        (
            "entry.deletion.EntryDeletion.wait_for_turn",
            "user-deleted-after-the-delay",
            "delay is not over",
        ),
        (
            "login.generatedsecrets.GeneratedSecrets.delete",
            "created-user-deleted-orphan",
            "alice: secrets",
        ),
    ],
)
def test_an_operator_that_leaves_a_step_out_is_noticed(monkeypatch, left_out, workload, said):
    prepared = Prepared(workload)
    monkeypatch.setattr(f"controller.reconcilers.{left_out}", lambda *_: None)
    assert said in prepared.play(Plan(workload), expected=None).report()
