"""Runs real lldap servers on loopback, from the programs `lldap-VERSION` in LLDAP_SERVERS.

Each of VERSIONS runs on SQLite. LLDAP_DATABASES="postgresql mariadb" adds the newest release on
each of these databases to SERVERS, under a name such as "0.6.4+mariadb".
"""

import os
import re
import shutil
import subprocess
import tempfile
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest
import requests

from hack.tools import lldapserver
from lldap.opaque import Version
from sandbox.controlplane import free_ports
from tests.e2e.reallldap.databases import DATABASES
from tests.e2e.reallldap.ldap import BASE
from tests.support.envtest import wait_until
from tests.support.lldap_session import ADMIN_PASSWORD
from tests.support.lldapfolder import CONFIG_FILE, write_start_files
from tests.support.tuning import TUNING


def release_of(name):
    """Return the numbers of the release that one of SERVERS runs, or () for a build of a branch."""
    found = re.match(r"(\d+)\.(\d+)\.(\d+)", name)
    return tuple(map(int, found.groups())) if found else ()


def is_before_0_6_4(name):
    """Return whether one of SERVERS is older than 0.6.4, as the branch of "opaque4" also is.

    Such a server takes privileges from the token alone, and a new password ends no session.
    """
    return release_of(name) < (0, 6, 4)


FOLDER = Path(os.environ.get("LLDAP_SERVERS") or "no servers").absolute()
VERSIONS = [program.name.removeprefix("lldap-") for program in sorted(FOLDER.glob("lldap-*"))]
NEWEST = max(filter(release_of, VERSIONS), key=release_of, default=lldapserver.VERSION)
"""The newest release in the folder. The tests that run on only one server use it."""
SERVERS = VERSIONS + [
    f"{NEWEST}+{database}"
    for database in os.environ.get("LLDAP_DATABASES", "").split()
    if database != "sqlite" and NEWEST in VERSIONS
]
WITH_EXACT_DATES = set()
"""The URLs of the running servers whose database keeps fractions of a second."""
needs_servers = pytest.mark.skipif(not VERSIONS, reason="needs real lldap servers (LLDAP_SERVERS)")
needs_newest = pytest.mark.skipif(
    NEWEST not in VERSIONS or release_of(NEWEST) < (0, 6, 3),
    reason="needs a release of lldap with password dates (LLDAP_SERVERS)",
)


class LldapProcess:
    """A real lldap process with an empty database. Both are removed when `stack` closes."""

    def __init__(self, name, stack, **settings):
        self.version, _, database = name.partition("+")
        http_port, self.ldap_port = free_ports(2)
        self.url = f"http://127.0.0.1:{http_port}"
        if database != "mariadb":
            WITH_EXACT_DATES.add(self.url)
            stack.callback(WITH_EXACT_DATES.discard, self.url)
        self._folder = _new_folder(stack)
        self._settings = {
            "HTTP_HOST": "127.0.0.1",
            "HTTP_PORT": http_port,
            "LDAP_HOST": "127.0.0.1",
            "LDAP_PORT": self.ldap_port,
            "LDAP_BASE_DN": BASE,
            "LDAP_USER_PASS": ADMIN_PASSWORD,
            "JWT_SECRET": "the secret for the tokens of a test",
            "KEY_SEED": "the key seed of a test",
            "KEY_FILE": "",
            "ASSETS_PATH": self._folder,
            "DATABASE_URL": stack.enter_context(DATABASES[database or "sqlite"](self._folder)),
            **settings,
        }
        self._running = stack.enter_context(ExitStack())
        self.restart()

    @property
    def database_url(self):
        return self._settings["DATABASE_URL"]

    @property
    def opaque_version(self):
        """The version of OPAQUE in which a password must be registered on this server.

        The server also accepts a registration in the other version, but then refuses the login.
        """
        return Version.V4_0 if self.version == "opaque4" else Version.V0_7

    def stop(self):
        self._running.close()

    def restart(self, **settings):
        """Restart lldap, with `settings` overriding its configuration until the next restart."""
        self.stop()
        server = self._start(**settings)
        wait_until(lambda: server.poll() is not None or answers(self.url), "lldap answers", 120)
        assert server.poll() is None, f"lldap {self.version} did not start"

    def change_key(self, **settings):
        """Change lldap's key seed, which makes all stored passwords invalid.

        lldap runs once with `settings` to accept the new key. By default, these are the variables
        that lldap's error message about a changed key recommends.
        """
        self._settings["KEY_SEED"] += " and one more"
        advised = {"FORCE_UPDATE_PRIVATE_KEY": "true", "FORCE_LDAP_USER_PASS_RESET": "true"}
        self.run_once(**settings or advised)

    def run_once(self, **settings):
        """Run lldap with settings that make it exit, and start it again without them."""
        self.stop()
        self._start(**settings).wait(120)
        self.restart()

    def _start(self, **settings):
        environ = {f"LLDAP_{key}": str(value) for key, value in (self._settings | settings).items()}
        environ |= TUNING
        command = [FOLDER / f"lldap-{self.version}", "run", "--config-file", CONFIG_FILE]
        server = subprocess.Popen(command, stdout=subprocess.DEVNULL, cwd=self._folder, env=environ)
        self._running.enter_context(server)
        # Kill the server, because a graceful shutdown would wait for open connections.
        self._running.callback(server.kill)
        return server


def _new_folder(stack):
    """Create a folder with the files that lldap needs to start, in /dev/shm if there is room."""
    memory = Path("/dev/shm")
    has_room = memory.is_dir() and shutil.disk_usage(memory).free > 2**28
    temporary = tempfile.TemporaryDirectory(dir=memory if has_room else None)
    folder = Path(stack.enter_context(temporary))
    folder.chmod(0o711)  # A database server may run as another user.
    write_start_files(folder)
    return folder


@contextmanager
def running_lldap(name, **settings):
    """Run one of SERVERS, and yield its URL and its LDAP port."""
    with ExitStack() as stack:
        server = LldapProcess(name, stack, **settings)
        yield server.url, server.ldap_port


def answers(url):
    try:
        return requests.get(f"{url}/health", timeout=1).ok
    except (requests.ConnectionError, requests.Timeout):
        return False


def on_real_servers(test):
    each = pytest.mark.parametrize("real_server", SERVERS, indirect=True)
    return pytest.mark.slow(needs_servers(each(test)))
