"""Runs a sample of the fault plans and the saved plans, and tests the fault harness itself."""

import subprocess
import sys
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest

from controller.configuration.settings import Settings
from controller.reconcilers.recyclebin.recyclebin import RecycleBin
from controller.reconcilers.recyclebin.sweeper import BinSweeper
from tests.fuzz.faults.campaign import KEPT, Campaign
from tests.fuzz.faults.plan import Fault, Plan
from tests.fuzz.faults.run import Prepared, run
from tests.fuzz.faults.workloads import REGISTRY

ROOT = Path(__file__).parents[3]
# The sample takes every 499th plan. Fault types repeat in a fixed order, so a step that is not a
# prime could skip some types every time.
EVERY = 499
# Each case takes every 33rd workload. A workload's unguarded copy follows it in the sorted names,
# so an even step could take only copies, or none.
WORKLOAD_STEP = 33


@pytest.mark.slow
@pytest.mark.timeout(1500)
@pytest.mark.parametrize("first", [0, 8, 16, 24], ids="first-{}".format)
@pytest.mark.sampled(every=4, ci=4)
def test_sampled_fault_plans_reach_same_end_state_as_runs_without_faults(first):
    command = [sys.executable, "-m", "tests.fuzz.faults", "--every", str(EVERY), "--jobs", "1"]
    command += ["--workloads", *sorted(REGISTRY)[first::WORKLOAD_STEP]]
    ran = subprocess.run(
        command, check=False, cwd=ROOT, capture_output=True, text=True, timeout=1490
    )
    assert ran.returncode == 0, ran.stdout + ran.stderr


@pytest.mark.slow
@pytest.mark.parametrize("path", sorted(KEPT.glob("*.json")), ids=lambda path: path.stem)
@pytest.mark.sampled(every=6)
@pytest.mark.short(every=100)
def test_saved_regression_plan_passes(path):
    outcome = run(Plan.load(path))
    assert outcome.good, outcome.report()


def test_campaigns_with_all_offsets_together_cover_every_plan():
    samples = [Campaign(["group-created"], ["crash"], 9, offset) for offset in range(9)]
    assert sorted(each.batches[0].first for each in samples) == list(range(9))


def test_plan_fails_when_its_fault_is_never_injected():
    outcome = run(Plan("group-created", (Fault("lldap createUser nobody#1", "refuse"),)))
    assert outcome.unreached == ["refuse at lldap createUser nobody#1"]
    assert not outcome.good


@pytest.mark.slow
@pytest.mark.parametrize(
    ("left_out", "workload", "said"),
    [
        (
            "membership.writer.MembershipWriter._write_record",
            "groups-of-a-user",
            "the grant is not recorded",
        ),
        (
            "membership.writer.MembershipWriter._remove",
            "groups-exchanged",
            "forgotten before the account has left",
        ),
        (
            "membership.writer.MembershipWriter.add_by_hand_locked",
            "user-restored-after-the-lock-out",
            "alice: groups",
        ),
        (
            "login.sessions.Sessions.end_before_deletion",
            "admin-deleted-on-older-lldap",
            "rights is still open",
        ),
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
def test_harness_reports_operator_that_skips_required_step(monkeypatch, left_out, workload, said):
    prepared = Prepared(workload)
    monkeypatch.setattr(f"controller.reconcilers.{left_out}", lambda *_: None)
    assert said in prepared.play(Plan(workload), expected=None).report()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("constant", "value", "workload", "said"),
    [
        ("shrinking.SMALLEST_SHARE", 0.3, "three-of-twelve-deleted-and-applied-again", "is part"),
        ("shrinking.SMALLEST_SHARE", 0.2, "three-of-thirteen-deleted-for-good", "is not part"),
        ("wait.QUIET_SECONDS", 0.0, "lone-leaver-deleted-for-good", "may follow"),
    ],
)
@pytest.mark.sampled(every=3, ci=3)
def test_harness_reports_operator_with_another_rule_for_mass_deletions(
    monkeypatch, constant, value, workload, said
):
    prepared = Prepared(workload)
    monkeypatch.setattr(f"controller.reconcilers.massdeletion.{constant}", value)
    assert said in prepared.play(Plan(workload), expected=None).report()


@pytest.mark.slow
@pytest.mark.parametrize(
    "workload",
    ["mass-deletion-undone-after-the-lock-out", "admin-locked-out-and-deleted-by-the-bin"],
)
def test_harness_reports_operator_that_plans_a_lock_out_too_late(monkeypatch, workload):
    prepared, right = Prepared(workload), Settings.delay_seconds
    monkeypatch.setattr(Settings, "delay_seconds", lambda *a, **k: right(*a, **k) + 1)
    assert "after the end of the delay" in prepared.play(Plan(workload), expected=None).report()


@pytest.mark.slow
def test_harness_reports_operator_that_locks_out_later_than_planned(monkeypatch):
    workload, right = "mass-deletion-undone-after-the-lock-out", BinSweeper._gather

    def gather(sweeper, entry, state):
        later = state.lock_out_at + timedelta(minutes=2)
        return right(sweeper, entry, replace(state, lock_out_at=later))

    prepared = Prepared(workload)
    monkeypatch.setattr(BinSweeper, "_gather", gather)
    # The timer would be due at the planned time, and then enqueue the account without end.
    monkeypatch.setattr(RecycleBin, "set_timer", lambda *_: None)
    assert "the lock-out comes late" in prepared.play(Plan(workload), expected=None).report()


@pytest.mark.slow
def test_mass_deletion_is_recycled_when_the_watch_of_one_kind_lags():
    lag = Fault("event lldapgroups MODIFIED team-a/club#1", "hold", seconds=10.0)
    outcome = run(Plan("three-of-twelve-deleted-and-applied-again", (lag,)))
    assert outcome.good, outcome.report()
