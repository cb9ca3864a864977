"""Provides a disposable Debian chroot in which the tests run servers and shell commands."""

import os
import socket
import subprocess
from contextlib import ExitStack, contextmanager
from pathlib import Path

from hack.tools.cache import folder
from tests.support.envtest import wait_until

DEBIAN = folder("linux")
HOST = "lldap.example.org"
PACKAGES = {
    "ssh": ("openssh-server", "openssh-client", "sshpass", "ca-certificates"),
    "sssd": ("sssd-ldap", "sssd-tools", "libnss-sss", "libpam-sss"),
    "nslcd": ("nslcd", "libnss-ldapd", "libpam-ldapd"),
    "mail": ("postfix-ldap", "dovecot-imapd", "dovecot-ldap"),
}
ENVIRON = {"PATH": "/usr/sbin:/usr/bin:/opt/bin", "DEBIAN_FRONTEND": "noninteractive"}
SSH = "ssh -oStrictHostKeyChecking=no -oNumberOfPasswordPrompts=1"
SECONDS = 120.0


class Machine:
    """A Debian chroot whose file changes go to an in-memory overlay.

    When `stack` closes, the servers are stopped and the changes are discarded.
    """

    def __init__(self, stack: ExitStack, place: Path):
        is_alone = [name for _, name in socket.if_nameindex() if name.startswith(("e", "w"))] == []
        assert is_alone, "run this by make linux-test or make applications-test"
        assert os.getppid() == 1, "run this by make linux-test or make applications-test"
        self.stack, self.root = stack, place / "root"
        self._servers = {}
        self.mount(place, "-t", "tmpfs", "none")
        for name in ("upper", "work"):
            (place / name).mkdir()
        layers = f"lowerdir={DEBIAN},upperdir={place}/upper,workdir={place}/work"
        self.mount(self.root, "-t", "overlay", "-o", layers, "none")
        self.mount(self.root / "proc", "-t", "proc", "none")
        self.mount(self.root / "dev/pts", "-t", "devpts", "-o", "newinstance", "none")
        names = f"localhost {HOST} lldap.lldap.svc {socket.gethostname()}"
        self.write("/etc/hosts", f"127.0.0.1 {names}\n")

    def mount(self, path, *options):
        path.mkdir(parents=True, exist_ok=True)
        subprocess.run(["mount", *options, path], check=True)
        self.stack.callback(subprocess.run, ["umount", "--lazy", path], check=True)

    def write(self, path, text, mode=0o644):
        file = self.root / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(mode)

    @contextmanager
    def running(self, line, user="root", **options):
        """Start the shell command `line` in the chroot, and yield its process."""
        command = ["chroot", f"--userspec={user}", self.root, "sh", "-c", line]
        options |= {"env": ENVIRON | {"USER": user}, "stdin": subprocess.PIPE, "text": True}
        with subprocess.Popen(command, **options) as process:
            try:
                yield process
            finally:
                process.terminate()

    def run(self, line, user="root", *, check=True):
        """Run the shell command `line` in the chroot, and return its stdout."""
        with self.running(line, user, stdout=subprocess.PIPE) as process:
            output, _ = process.communicate(timeout=SECONDS)
        assert not (check and process.returncode), output
        return output

    def restart(self, line, user="root", *, port=None):
        """Start a server with the command `line`, or restart the server if it already runs."""
        server = self._servers.setdefault(line, self.stack.enter_context(ExitStack()))
        server.close()
        server.enter_context(self.running(f"exec {line}", user))
        if port:
            wait_until(lambda: _is_open(port), f"{line} listens", SECONDS)

    def new_key(self, name):
        """Make the SSH key /root/NAME, and return its public key."""
        self.run(f"ssh-keygen -q -t ed25519 -N '' -f /root/{name}")
        return self.run(f"cat /root/{name}.pub").strip()


def _is_open(port):
    with socket.socket() as connection:
        return connection.connect_ex(("127.0.0.1", port)) == 0
