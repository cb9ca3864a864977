"""Provide lldap for a benchmark: an existing server, a new real one, or the sandbox's."""

import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext
from dataclasses import dataclass, field
from pathlib import Path

from benchmarks.bare import Connection
from hack.tools.lldapserver import VERSION
from sandbox.cli import PASSWORD_FILE
from sandbox.controlplane import free_ports
from tests.support.lldapfolder import CONFIG_FILE, write_start_files

ROOT = Path(__file__).parents[1]
LLDAP_URL = "BENCH_LLDAP_URL"
LLDAP_PASSWORD = "BENCH_LLDAP_PASSWORD"
LLDAP_SERVERS = "LLDAP_SERVERS"
TEST_PASSWORD = "admin-password-1"
START_SECONDS = 60.0


@dataclass(slots=True)
class Server:
    """A running lldap. `pid` is None if the benchmark did not start the server.

    `ldap_port`, `database_url` and `stopped` are known only for a real lldap that it started.
    """

    description: str
    url: str
    password: str = field(repr=False)
    pid: int | None = None
    ldap_port: int | None = None
    database_url: str | None = None
    stopped: Callable[[], AbstractContextManager[None]] | None = None
    """Kills lldap for a `with` block, and then starts it again with the same data and ports."""


def start_lldap(folder: Path) -> AbstractContextManager[Server]:
    """Use the lldap at BENCH_LLDAP_URL, or start one from LLDAP_SERVERS or else the sandbox."""
    if url := os.environ.get(LLDAP_URL):
        password = os.environ.get(LLDAP_PASSWORD, "")
        return nullcontext(Server(f"the one at {LLDAP_URL}", url.rstrip("/"), password))
    if servers := os.environ.get(LLDAP_SERVERS):
        return _start_real(Path(servers))
    return _start_sandbox(folder)


def start_logging_lldap(log: Path, *, is_verbose: bool) -> AbstractContextManager[Server]:
    """Start a real lldap that writes its log to a file. Raises RuntimeError if there is none."""
    if not (servers := os.environ.get(LLDAP_SERVERS)):
        raise RuntimeError(f"lldap's log can be measured only with {LLDAP_SERVERS}")
    return _start_real(Path(servers), log, LLDAP_VERBOSE=str(is_verbose).lower())


def start_real_lldap(database_url: str) -> AbstractContextManager[Server]:
    """Start a real lldap on this database. Raises RuntimeError if there is none."""
    if not (servers := os.environ.get(LLDAP_SERVERS)):
        raise RuntimeError(f"another database can be measured only with {LLDAP_SERVERS}")
    return _start_real(Path(servers), LLDAP_DATABASE_URL=database_url)


@contextmanager
def _start_real(servers: Path, log: Path = Path(os.devnull), **settings: str) -> Iterator[Server]:
    ports = free_ports(2)
    url = f"http://127.0.0.1:{ports[0]}"
    with (
        tempfile.TemporaryDirectory(dir="/dev/shm") as folder,
        log.open("wb") as output,
        ExitStack() as running,
    ):
        command = [servers.absolute() / f"lldap-{VERSION}", "run", "--config-file", CONFIG_FILE]
        write_start_files(Path(folder))
        # Do not pass on our environment, because lldap reads every LLDAP_ variable.
        environment = {
            "LLDAP_HTTP_HOST": "127.0.0.1",
            "LLDAP_HTTP_PORT": str(ports[0]),
            "LLDAP_LDAP_HOST": "127.0.0.1",
            "LLDAP_LDAP_PORT": str(ports[1]),
            "LLDAP_LDAP_BASE_DN": "dc=example,dc=com",
            "LLDAP_LDAP_USER_PASS": TEST_PASSWORD,
            "LLDAP_JWT_SECRET": "the secret for the tokens of a benchmark",
            "LLDAP_KEY_SEED": "the key seed of a benchmark",
            "LLDAP_KEY_FILE": "",
            "LLDAP_ASSETS_PATH": folder,
            "LLDAP_DATABASE_URL": f"sqlite://{folder}/users.db?mode=rwc",
            **settings,
        }

        def start() -> int:
            process = subprocess.Popen(command, stdout=output, cwd=folder, env=environment)
            running.enter_context(process)
            running.callback(process.kill)
            _wait_until_healthy(url)
            return process.pid

        @contextmanager
        def stopped() -> Iterator[None]:
            running.close()
            yield
            server.pid = start()

        description = f"{VERSION}, SQLite in memory"
        database = settings.get("LLDAP_DATABASE_URL", f"sqlite://{folder}/users.db")
        server = Server(description, url, TEST_PASSWORD, start(), ports[1], database, stopped)
        yield server


def _wait_until_healthy(url: str) -> None:
    deadline = time.monotonic() + START_SECONDS
    while True:
        try:
            with Connection(url) as connection:
                connection.call("GET", "/health")
                return
        except ConnectionError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)


@contextmanager
def _start_sandbox(folder: Path) -> Iterator[Server]:
    command = [sys.executable, "-m", "sandbox.cli", "lldap", f"--folder={folder}"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, cwd=ROOT) as server:
        assert server.stdout is not None
        try:
            _, url, *_ = server.stdout.readline().split()
            password = (folder / PASSWORD_FILE).read_text()
            yield Server("**the sandbox's: not for ratios**", url.rstrip("/"), password, server.pid)
        finally:
            server.terminate()
