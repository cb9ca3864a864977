"""Runs the operator as a subprocess, and serves a sandbox lldap for it from the test process."""

import os
import signal
import subprocess
import sys
import time
from contextlib import closing, contextmanager
from dataclasses import dataclass, field, replace
from http.client import HTTPConnection, HTTPException
from typing import NamedTuple

import requests

from controller.process.clock import SystemClock
from sandbox.controlplane import free_ports
from sandbox.lldap.http import LldapServer
from sandbox.lldap.server import Lldap
from tests.support.envtest import START_SECONDS, wait_until
from tests.support.lldap_session import ADMIN_PASSWORD, simple_login
from tests.support.tuning import TUNING

HASH_KEY = "k" * 32
STOP_SECONDS = 15.0
CANARY = "S3cr3t-CANARY"
LONG_LEASE = {"LEASE_SECONDS": "90", "RENEW_SECONDS": "60"}
"""The settings for a replica without a standby. No kubelet would restart a replica that exits
because a busy API server has delayed the renewal of its Lease."""


class Seen(NamedTuple):
    """One request to lldap, with its caller, its operation and its monotonic start time."""

    caller: str
    operation: str
    at: float


class Door:
    """A wrapper around lldap that logs each request and attributes it to `caller`."""

    def __init__(self, lldap, caller, log):
        self._lldap = lldap
        self._caller = caller
        self._log = log

    def send(self, call):
        self._log.append(Seen(self._caller, call.operation, time.monotonic()))
        return self._lldap.send(replace(call, caller=self._caller))


@dataclass
class LiveLldap:
    """A sandbox lldap that can be served on loopback. `seen` lists its HTTP requests."""

    lldap: Lldap
    seen: list[Seen] = field(default_factory=list)

    @contextmanager
    def door(self, caller="operator", port=0):
        """Serve lldap over HTTP and yield the URL. Requests to it are logged under `caller`."""
        door = Door(self.lldap, caller, self.seen)
        # LldapServer only calls `send`, so the wrapper can stand in for lldap.
        with LldapServer(door, port) as server:
            yield server.url

    def directory(self):
        """Return all users and groups with their attributes and memberships, for comparisons."""
        state = self.lldap.snapshot()
        return {
            entity: {
                str(key): {**row.columns, "links": sorted(map(str, row.links))}
                | {name: list(values) for name, values in row.attributes.items()}
                for key, row in table.rows.items()
            }
            for entity, table in (("users", state.users), ("groups", state.groups))
        }

    def login(self, user, password):
        """Try to log in to lldap, and return the HTTP status of the response."""
        return simple_login(self.lldap, user, password).status


def new_lldap():
    """Return a freshly initialised lldap that uses the real clock."""
    return LiveLldap(Lldap(SystemClock(), admin_password=ADMIN_PASSWORD))


class Replica:
    """One `lldap-operator run` process with its own log, ports and credentials."""

    def __init__(self, name, folder, environ, prefix=()):
        """Prepare the replica's files and environment, without starting the process.

        `prefix` is a wrapper command that is put in front of the operator's command line.
        """
        self.name = name
        self._prefix = prefix
        self.folder = folder
        folder.mkdir(exist_ok=True)
        self.log = folder / "log"
        self.password_file = folder / "password"
        self.password_file.write_text(ADMIN_PASSWORD)
        (folder / "hash-key").write_text(HASH_KEY)
        self.metrics_port, self.health_port = free_ports(2)
        self._environ = {
            "PATH": os.environ["PATH"],
            "HOME": str(folder),
            "PYTHONFAULTHANDLER": "1",
            "POD_NAME": name,
            "POD_NAMESPACE": "lldap-operator",
            "LLDAP_ADMIN_PASSWORD_FILE": str(self.password_file),
            "LLDAP_PASSWORD_HASH_KEY_FILE": str(folder / "hash-key"),
            "LEADER_ELECT": "true",
            "METRICS_ADDRESS": f"127.0.0.1:{self.metrics_port}",
            "HEALTH_ADDRESS": f"127.0.0.1:{self.health_port}",
            "LEASE_SECONDS": "8",
            "RENEW_SECONDS": "5",
            "RETRY_SECONDS": "0.5",
            "CALL_SECONDS": "4",
            "LOG_FORMAT": "text",
            "LOG_LEVEL": "debug",
            **TUNING,
            **environ,
        }
        self.process = None

    def start(self):
        """Start the process. After a restart, its output is appended to the same log."""
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                [*self._prefix, sys.executable, "-m", "controller", "run"],
                env=self._environ,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    @property
    def running(self):
        return self.process is not None and self.process.poll() is None

    def send_signal(self, number):
        self.process.send_signal(number)

    def wait(self, seconds=STOP_SECONDS):
        """Wait for the process to exit, and return its exit code."""
        return self.process.wait(seconds)

    def stop(self):
        """Stop the process with SIGTERM, as the kubelet does, and return its exit code."""
        self.send_signal(signal.SIGTERM)
        return self.wait()

    def kill(self):
        """Kill the process if it was started, and wait for it to exit."""
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def text(self):
        """Return the output that the process has logged so far."""
        return self.log.read_text(errors="replace")

    def probe(self, path):
        """Return the HTTP status of a health endpoint, or 0 if the request fails."""
        # Tests poll this method, and http.client needs a fraction of the CPU time of `requests`.
        try:
            with closing(HTTPConnection("127.0.0.1", self.health_port, timeout=5.0)) as connection:
                connection.request("GET", path)
                with connection.getresponse() as response:
                    response.read()
                    return response.status
        except (OSError, HTTPException):
            return 0

    def scrape(self):
        """Return the text of the /metrics endpoint."""
        return requests.get(f"http://127.0.0.1:{self.metrics_port}/metrics", timeout=10.0).text

    def wait_ready(self, seconds=START_SECONDS):
        """Wait until /readyz returns 200. Fail with the end of the log if the process exits."""
        wait_until(lambda: self.probe("/readyz") == 200 or not self.running, "readiness", seconds)
        assert self.running, self.text()[-3000:]

    def wait_working(self, seconds=START_SECONDS):
        """Wait until the replica logs that it has started its workers as the leader."""
        wait_until(lambda: " working" in self.text() or not self.running, "work", seconds)
        assert self.running, self.text()[-3000:]


@contextmanager
def running(*replicas):
    """Start the replicas, and kill them when the block ends."""
    try:
        for replica in replicas:
            replica.start()
        yield
    finally:
        for replica in replicas:
            replica.kill()
