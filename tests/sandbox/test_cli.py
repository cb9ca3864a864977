"""Tests of the `lldap-operator-sandbox` command, which starts a fake API server and lldap."""

import os
import signal
import socket
import subprocess
import sys
import time
from contextlib import contextmanager
from pathlib import Path

import pytest
import requests
import yaml

from controller.version import VERSION
from sandbox.cli import main
from tests.support.envtest import START_SECONDS

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[2]
STOP_SECONDS = 20.0
USERS = "/apis/lldap-operator.lukidoescode.com/v1alpha1/namespaces/default/lldapusers"
USER = {
    "apiVersion": "lldap-operator.lukidoescode.com/v1alpha1",
    "kind": "LldapUser",
    "metadata": {"name": "alice"},
    "spec": {"username": "alice", "email": "alice@example.org", "passwordPolicy": "Ignore"},
}


class Sandbox:
    def __init__(self, process, out):
        self.process = process
        self._out = out

    @property
    def lines(self):
        return self._out.read_text().splitlines()

    def wait_started(self):
        deadline = time.monotonic() + START_SECONDS
        while "Ctrl-C ends it." not in self.lines:
            assert time.monotonic() < deadline, self.lines
            assert self.process.poll() is None, self.lines
            time.sleep(0.02)

    def said(self, begin):
        return next(line for line in self.lines if line.startswith(begin))

    def url_of(self, what):
        return next(word for word in self.said(what).split() if word.startswith("http://"))

    def stop(self, number=signal.SIGTERM):
        self.process.send_signal(number)
        return self.process.wait(STOP_SECONDS)


@contextmanager
def sandbox(folder, *arguments):
    out = folder / "out"
    with (
        out.open("wb") as stream,
        subprocess.Popen(
            [sys.executable, "-m", "sandbox.cli", *arguments],
            env={"PATH": os.environ["PATH"], "PYTHONPATH": str(ROOT)},
            stdout=stream,
            stderr=stream,
        ) as process,
    ):
        try:
            yield Sandbox(process, out)
        finally:
            process.kill()


def test_sandbox_prints_urls_of_both_servers_and_exits_cleanly_on_sigterm(tmp_path):
    kubeconfig = tmp_path / "kubeconfig"
    with sandbox(tmp_path, "--kubeconfig", str(kubeconfig)) as both:
        both.wait_started()
        url = both.url_of("API server")
        assert yaml.safe_load(kubeconfig.read_text())["clusters"][0]["cluster"]["server"] == url
        assert kubeconfig.stat().st_mode & 0o077 == 0
        assert requests.get(f"{url}{USERS}", timeout=5).status_code == 200
        password = Path(both.said("lldap").split()[-1])
        assert password.stat().st_mode & 0o077 == 0
        answer = requests.post(
            f"{both.url_of('lldap')}/auth/simple/login",
            json={"username": "admin", "password": password.read_text()},
            timeout=10,
        )
        assert answer.status_code == 200
        assert both.stop() == 0
    # Without --folder, the password file is in a temporary folder that is removed on exit.
    assert not password.exists()


@pytest.mark.parametrize(("what", "other"), [("api-server", "lldap"), ("lldap", "API server")])
def test_sandbox_starts_only_the_named_server_on_the_given_port(tmp_path, what, other):
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port = probe.getsockname()[1]
    with sandbox(tmp_path, what, f"--{what}-port={port}") as one:
        one.wait_started()
        assert not any(line.startswith(other) for line in one.lines)
        assert f"http://127.0.0.1:{port}" in one.lines[0]
        assert one.stop(signal.SIGINT) == 0


def test_folder_option_preserves_api_server_objects_across_restart(tmp_path):
    for found in (404, 200):
        with sandbox(tmp_path, "api-server", "--folder", str(tmp_path / "state")) as server:
            server.wait_started()
            url = server.url_of("API server")
            assert requests.get(f"{url}{USERS}/alice", timeout=5).status_code == found
            if found == 404:
                assert requests.post(f"{url}{USERS}", json=USER, timeout=5).status_code == 201
            assert server.stop() == 0


@pytest.mark.parametrize("what", ["api-server", "lldap"])
def test_sandbox_prints_error_without_traceback_when_port_is_in_use(tmp_path, what):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        with sandbox(tmp_path, what, f"--{what}-port={port}") as server:
            assert server.process.wait(START_SECONDS) == 1
            said = "\n".join(server.lines)
    assert said.startswith("lldap-operator-sandbox: ")
    assert "address already in use" in said
    assert "Traceback" not in said


def test_help_and_version_flags_print_their_text_and_exit_zero(capsys):
    for flag, expected in (("--help", "everything"), ("--version", VERSION)):
        with pytest.raises(SystemExit, match="0"):
            main([flag])
        assert expected in capsys.readouterr().out
