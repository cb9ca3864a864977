"""Real lldap servers: LLDAP_SERVERS/run VERSION FOLDER HTTP_PORT LDAP_PORT starts one."""

import os
import subprocess
import tempfile
from contextlib import contextmanager
from pathlib import Path

import pytest
import requests

from sandbox.controlplane import free_ports
from tests.support.envtest import wait_until

FOLDER = Path(os.environ.get("LLDAP_SERVERS") or "no servers")
VERSIONS = [program.name.removeprefix("lldap-") for program in sorted(FOLDER.glob("lldap-*"))]
needs_servers = pytest.mark.skipif(not VERSIONS, reason="needs real lldap servers (LLDAP_SERVERS)")


@contextmanager
def running_lldap(version):
    """Its URL and its LDAP port."""
    memory = Path("/dev/shm")  # where SQLite waits for no disk
    http_port, ldap_port = free_ports(2)
    url = f"http://127.0.0.1:{http_port}"
    with tempfile.TemporaryDirectory(dir=memory if memory.is_dir() else None) as folder:
        command = [FOLDER / "run", version, folder, str(http_port), str(ldap_port)]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as server:
            try:
                wait_until(lambda: answers(url), f"lldap {version} answers")
                yield url, ldap_port
            finally:
                server.terminate()


def answers(url):
    try:
        return requests.get(f"{url}/health", timeout=1).ok
    except (requests.ConnectionError, requests.Timeout):
        return False
