"""Tests the number of processes in which the Makefile runs the tests, and their ports."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from hack.jobs import jobs
from sandbox.controlplane import free_ports
from tests.support.kustomize import ROOT

PERIOD = {"cpu/cpu.cfs_period_us": "100000\n"}


@pytest.mark.parametrize(
    ("cores", "files", "expected"),
    [
        (2, {}, 2),
        (64, {}, 8),
        (6, {"cpu.max": "max 100000\n"}, 6),
        (64, {"cpu.max": "250000 100000\n"}, 3),
        (64, {"cpu.max": "50000 100000\n"}, 1),
        (2, {"cpu.max": "400000 100000\n"}, 2),
        (6, {"cpu/cpu.cfs_quota_us": "-1\n", **PERIOD}, 6),
        (64, {"cpu/cpu.cfs_quota_us": "200000\n", **PERIOD}, 2),
    ],
)
def test_jobs_follow_cores_and_cpu_quota(monkeypatch, tmp_path, cores, files, expected):
    monkeypatch.setattr(os, "sched_getaffinity", lambda _: set(range(cores)), raising=False)
    (tmp_path / "cpu").mkdir()
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    assert jobs(1, tmp_path) == expected
    assert jobs(4, tmp_path) == max(4, expected)


def test_jobs_count_all_cores_on_system_without_cpu_affinity(monkeypatch, tmp_path):
    monkeypatch.delattr(os, "sched_getaffinity", raising=False)
    monkeypatch.setattr(os, "cpu_count", lambda: 7)
    assert jobs(1, tmp_path) == 7


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        ("quick", jobs(1)),
        ("test", jobs(1)),
        ("test CI_CASES=1", jobs(4)),
        ("stage STAGE=servers", jobs(4)),
        ("quick JOBS=11", 11),
        ("test CI_CASES=1 JOBS=1", 1),
    ],
)
def test_make_passes_number_of_processes_to_pytest(arguments, expected):
    command = ["make", "--dry-run", f"BIN={Path(sys.executable).parent}", *arguments.split()]
    output = subprocess.check_output(command, cwd=ROOT, env={"PATH": os.environ["PATH"]}, text=True)
    assert re.findall(r" -m pytest -n (\S*)", output) == [str(expected)]


def test_workers_get_different_ports_and_no_recently_returned_port(monkeypatch):
    monkeypatch.setenv("PYTEST_XDIST_WORKER_COUNT", "8")
    ports = []
    for worker in range(8):
        monkeypatch.setenv("PYTEST_XDIST_WORKER", f"gw{worker}")
        own = [free_ports(1)[0] for _ in range(200)]
        assert all(port not in own[max(0, i - 50) : i] for i, port in enumerate(own))
        ports += set(own)
    assert len(ports) == len(set(ports))
