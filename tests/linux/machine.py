"""A Debian machine in a chroot, set up as docs/guides/posix.md says."""

import os
import re
import socket
import subprocess
from contextlib import ExitStack
from pathlib import Path

from tests.support.docpages import DOCS, blocks
from tests.support.envtest import wait_until
from tests.tools.cache import folder

DEBIAN = folder("linux")
GUIDE = DOCS / "guides/posix.md"
HOST = "lldap.example.org"
PACKAGES = {
    "sssd": ("sssd-ldap", "libnss-sss", "libpam-sss"),
    "nslcd": ("nslcd", "libnss-ldapd", "libpam-ldapd"),
}
FILES = {
    "sssd": ("/etc/sssd/sssd.conf", "/etc/ssh/sshd_config.d/lldap.conf"),
    "nslcd": ("/etc/nslcd.conf",),
}
DAEMONS = {"sssd": ("sssd", "--interactive"), "nslcd": ("nslcd", "--nofork")}
KEY = "/root/mia"
SSH = ("ssh", "-oStrictHostKeyChecking=no", "-oNumberOfPasswordPrompts=1", "mia@127.0.0.1")
SECONDS = 60.0


def block_starting(line):
    (text,) = (each.text for each in blocks(GUIDE) if each.text.startswith(f"{line}\n"))
    return text


class Machine:
    """Its files are an overlay in memory, which ends with `stack`."""

    def __init__(self, stack: ExitStack, place: Path, service):
        is_alone = [name for _, name in socket.if_nameindex() if name.startswith(("e", "w"))] == []
        assert is_alone, "run this by make linux-test"
        assert os.getppid() == 1, "run this by make linux-test"
        self._stack, self._service = stack, service
        self._root = place / "root"
        self._mount(place, "-t", "tmpfs", "none")
        for name in ("upper", "work"):
            (place / name).mkdir()
        layers = f"lowerdir={DEBIAN},upperdir={place}/upper,workdir={place}/work"
        self._mount(self._root, "-t", "overlay", "-o", layers, "none")
        self._mount(self._root / "proc", "-t", "proc", "none")
        self._mount(self._root / "dev/pts", "-t", "devpts", "-o", "newinstance", "none")
        (other,) = (names for name, names in PACKAGES.items() if name != service)
        self.run("dpkg", "--purge", "--force-depends", *other)
        self.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", KEY)
        self.public_key = self.run("cat", f"{KEY}.pub").strip()

    def _mount(self, path, *options):
        path.mkdir(parents=True, exist_ok=True)
        subprocess.run(["mount", *options, path], check=True)
        self._stack.callback(subprocess.run, ["umount", "--lazy", path], check=True)

    def write(self, path, text, mode=0o644):
        file = self._root / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(mode)

    def configure(self, password, authority, *, access_rule=True):
        """Write the guide's files, and start the service and sshd."""
        self.write("/etc/hosts", f"127.0.0.1 localhost {HOST} {socket.gethostname()}\n")
        self.write("/etc/ssl/certs/ca-certificates.crt", authority.pem.decode())
        for path in FILES[self._service]:
            text = block_starting(f"# {path}").replace("PASSWORD", password)
            if not access_rule:
                text = re.sub(".*(memberOf|access_provider).*\n", "", text)
            self.write(path, text, 0o600)
        if not access_rule:
            self.write("/etc/ssh/sshd_config.d/groups.conf", "AllowGroups family\n")
        if self._service == "nslcd":
            self.run("sed", "-Ei", r"s/^(passwd|group|shadow):.*/& ldap/", "/etc/nsswitch.conf")
            self.write("/home/mia/.ssh/authorized_keys", self.public_key)
        self.run("mkdir", "-p", "/run/sshd", "/home/mia")
        self._start(*DAEMONS[self._service])
        self._start("/usr/sbin/sshd", "-D", "-e", "-oListenAddress=127.0.0.1")
        wait_until(self.logs_in, "mia logs in with her key", SECONDS)

    def _start(self, *command):
        process = subprocess.Popen(["chroot", self._root, *command], stdin=subprocess.DEVNULL)
        self._stack.callback(process.wait, SECONDS)
        self._stack.callback(process.terminate)

    def run(self, *command, check=True, **environ):
        """Return what the command prints on the machine."""
        done = subprocess.run(
            ["chroot", self._root, *command],
            env={"PATH": "/usr/sbin:/usr/bin", "DEBIAN_FRONTEND": "noninteractive", **environ},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=SECONDS,
            check=False,
        )
        assert not (check and done.returncode), done.stdout + done.stderr
        return done.stdout

    def groups_at_login(self):
        """Return the numbers of the groups that a new shell of mia has."""
        return set(self.run(*SSH, "-oBatchMode=yes", "-i", KEY, "id -G").split())

    def logs_in(self, password=None):
        """Tell whether mia gets a shell over SSH, with the password or else with her key."""
        if password is None:
            command = (*SSH, "-oBatchMode=yes", "-i", KEY)
        else:
            command = ("sshpass", "-e", *SSH, "-oPubkeyAuthentication=no")
        return self.run(*command, "id -u", check=False, SSHPASS=password or "") == "5001\n"
