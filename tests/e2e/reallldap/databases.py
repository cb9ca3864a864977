"""Throw-away PostgreSQL and MariaDB servers on loopback, from Debian's packages.

`make databases` installs them. Each function yields the URL of an empty database for lldap.
The benchmarks use this module too, so it must not import pytest.
"""

import os
import shutil
import signal
import socket
import subprocess
import time
from contextlib import contextmanager
from pathlib import Path

from sandbox.controlplane import free_ports

# Neither server runs as root.
ACCOUNT = {"user": "nobody", "group": "nogroup", "extra_groups": []} if os.geteuid() == 0 else {}


def _program(name):
    folders = [*sorted(Path("/usr/lib/postgresql").glob("*/bin"), reverse=True), "/usr/sbin"]
    found = shutil.which(name, path=os.pathsep.join([*map(str, folders), os.environ["PATH"]]))
    assert found, f"LLDAP_DATABASES needs the program {name}: run `make databases`"
    return found


def _data_folder(*levels):
    for each in levels:
        each.mkdir()
        if ACCOUNT:
            shutil.chown(each, ACCOUNT["user"])


@contextmanager
def _serving(command, folder, is_ready, stop=signal.SIGKILL):
    """Run a database server until the `with` block ends, and then send it the signal `stop`.

    The default is SIGKILL, because a graceful shutdown may hang and the data is not needed again.
    """
    log = folder / "database.log"
    with (
        log.open("wb") as output,
        subprocess.Popen(command, stdout=output, stderr=output, cwd=folder, **ACCOUNT) as server,
    ):
        try:
            deadline = time.monotonic() + 120
            while server.poll() is None and not is_ready():
                assert time.monotonic() < deadline, f"{command[0]} did not start"
                time.sleep(0.1)
            assert server.poll() is None, log.read_text()
            yield
        finally:
            server.send_signal(stop)


@contextmanager
def sqlite(folder):
    yield f"sqlite://{folder}/users.db?mode=rwc"


@contextmanager
def postgresql(folder, *arguments):
    data, (port,) = folder / "postgresql", free_ports(1)
    _data_folder(data)
    options = ["--username=lldap", "--auth=trust", "--encoding=UTF8", "--locale=C.UTF-8"]
    initdb = [_program("initdb"), "--no-sync", *options, data]
    subprocess.run(initdb, stdout=subprocess.DEVNULL, cwd=folder, check=True, **ACCOUNT)
    address = ["-h", "127.0.0.1", "-p", str(port)]
    ready = [_program("pg_isready"), "--quiet", "--username=lldap", *address]
    command = [_program("postgres"), "-D", data, "-F", "-k", "", *address, *arguments]

    def is_ready():
        return subprocess.run(ready, check=False).returncode == 0

    with _serving(command, folder, is_ready, signal.SIGQUIT):  # SIGQUIT also ends child processes.
        yield f"postgres://lldap@127.0.0.1:{port}/postgres"


@contextmanager
def mariadb(folder):
    """Run MariaDB with Debian's default collation for 10.11, which ignores case and accents."""
    data, (port,) = folder / "mariadb", free_ports(1)
    _data_folder(data, data / "lldap")  # MariaDB treats the subfolder as an empty database.
    command = [
        _program("mariadbd"),
        "--no-defaults",
        f"--datadir={data}",
        f"--socket={data}/socket",
        "--bind-address=127.0.0.1",
        f"--port={port}",
        "--skip-grant-tables",
        "--skip-name-resolve",
        "--character-set-server=utf8mb4",
        "--collation-server=utf8mb4_general_ci",
        "--innodb-log-file-size=8M",
    ]
    with _serving(command, folder, lambda: _listens(port)):
        yield f"mysql://root@127.0.0.1:{port}/lldap"


def _listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


DATABASES = {each.__name__: each for each in (sqlite, postgresql, mariadb)}
