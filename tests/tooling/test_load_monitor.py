"""Tests that the load which `.ci/run` prints can neither change a run's result nor keep it open."""

import contextlib
import os
import shutil
import signal
import subprocess

import pytest

from tests.support.kustomize import ROOT

# Stands in for make. It waits until the test has seen the output of vmstat.
MAKE = '[ "$1" = tools ] || { read -r code; exit "$code"; }'
# These stand in for vmstat, which not every system has.
WORKING = "echo load; exec sleep 600"
BROKEN = "echo load; exit 1"

pytestmark = pytest.mark.skipif(not shutil.which("setpriv"), reason="needs Linux")


@pytest.mark.parametrize("shell", ["sh", "bash"])
@pytest.mark.parametrize("vmstat", [WORKING, BROKEN], ids=["working", "broken"])
@pytest.mark.parametrize("code", [0, 3, -signal.SIGTERM, -signal.SIGKILL])
def test_ci_run_keeps_its_exit_code_and_closes_its_output(tmp_path, shell, vmstat, code):
    for name, script in {"make": MAKE, "vmstat": vmstat}.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / name).chmod(0o700)
    with subprocess.Popen(
        [shell, ROOT / ".ci/run", "quick"],
        env={"PATH": f"{tmp_path}:{os.environ['PATH']}", "HOME": str(tmp_path), "CI": "true"},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        start_new_session=True,
    ) as run:
        try:
            assert run.stdout.readline() == "load\n"
            if code < 0:
                run.send_signal(-code)
            run.communicate(f"{abs(code)}\n", timeout=60)
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(run.pid, signal.SIGKILL)
    assert run.returncode == code
