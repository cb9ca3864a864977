"""Tests for SIGTERM and SIGINT while the program is being imported and while a command runs."""

import signal
import socket
import subprocess
import sys

import pytest

from tests.support.envtest import START_SECONDS

BLOCKED = """
import sys, time

class Slow:
    def find_spec(self, name, *_):
        if name == "controller.commands.cli":
            print("reading", flush=True)
            for _ in range(600):  # a signal right before a sleep does not end that one
                time.sleep(0.1)

sys.meta_path.insert(0, Slow())
from controller.__main__ import main
sys.argv = ["lldap-operator", *sys.argv[1:]]
sys.exit(main())
"""


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
@pytest.mark.parametrize(
    ("command", "code"), [("run", 0), ("--kubeconfig file run", 0), ("-n run export", 128)]
)
def test_signal_during_module_import_exits_process_without_traceback(number, command, code):
    with subprocess.Popen(
        [sys.executable, "-c", BLOCKED, *command.split()],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    ) as process:
        assert process.stdout.readline() == "reading\n"
        process.send_signal(number)
        _, said = process.communicate(timeout=20)
    assert process.returncode == (code + number if code else 0)
    assert said == ""


def test_ctrl_c_exits_export_with_code_130_and_no_traceback():
    with socket.create_server(("127.0.0.1", 0)) as silent:
        silent.settimeout(START_SECONDS)
        environ = {
            "LLDAP_URL": f"http://127.0.0.1:{silent.getsockname()[1]}",
            "LLDAP_ADMIN_PASSWORD": "a password that nobody sees",
            "LLDAP_VIRTUAL_GROUP_NAMESPACE": "lldap-operator",
        }
        with subprocess.Popen(
            [sys.executable, "-m", "controller", "export"],
            env=environ,
            stderr=subprocess.PIPE,
            text=True,
        ) as process:
            peer, _ = silent.accept()
            process.send_signal(signal.SIGINT)
            _, said = process.communicate(timeout=20)
            peer.close()
    assert (process.returncode, said) == (130, "")
