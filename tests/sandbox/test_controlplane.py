"""Tests that ControlPlane cleans up its processes and files after a kill or a failed start."""

import signal
import subprocess
import sys
import textwrap
from pathlib import Path

import pytest

from sandbox.controlplane import ControlPlane, StartError
from tests.support.envtest import ROOT, wait_until
from tests.support.system import running_commands


@pytest.mark.envtest
@pytest.mark.slow
def test_control_plane_servers_and_folder_are_removed_when_parent_process_is_killed():
    code = """
        import os, sys
        from pathlib import Path
        from sandbox.controlplane import ASSETS_VARIABLE, ControlPlane
        with ControlPlane(Path(os.environ[ASSETS_VARIABLE])) as plane:
            print(plane.folder, *(s.pid for s in plane._servers.values()), flush=True)
            sys.stdin.read()
    """
    with subprocess.Popen(
        [sys.executable, "-c", textwrap.dedent(code)],
        cwd=ROOT,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    ) as process:
        folder, *pids = process.stdout.readline().split()
        assert all(int(pid) in running_commands() for pid in pids)
        process.send_signal(signal.SIGKILL)
    wait_until(lambda: not any(int(pid) in running_commands() for pid in pids), "their end")
    wait_until(lambda: not Path(folder).exists(), "no folder")


@pytest.mark.parametrize(
    ("script", "says"),
    [
        ("echo $0 has no space left\nexit 3", r"ended with 3\n.* has no space left"),
        ("echo still waiting\nexec sleep 600", r"apiserver was not ready after 0.3 s\nstill wait"),
    ],
)
def test_start_error_includes_server_output_when_server_fails_to_start(tmp_path, script, says):
    for program in ("etcd", "kube-apiserver"):
        (tmp_path / program).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / program).chmod(0o755)
    plane = ControlPlane(tmp_path, start_seconds=0.3)
    with pytest.raises(StartError, match=says):
        plane.__enter__()
    assert not plane.folder.exists()
    assert not plane._servers
