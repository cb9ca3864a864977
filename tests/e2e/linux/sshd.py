"""Starts sshd with SSSD or nslcd, configured as the Linux guide says, and tries SSH logins."""

import re
import subprocess

from tests.e2e.linux.machine import PACKAGES, SECONDS, SSH
from tests.e2e.linux.manual import LINUX_GUIDE, paste
from tests.support.envtest import wait_until

FILES = {
    "sssd": ("/etc/sssd/sssd.conf", "/etc/ssh/sshd_config.d/lldap.conf"),
    "nslcd": ("/etc/nslcd.conf",),
}
DAEMONS = {"sssd": "sssd --interactive", "nslcd": "nslcd --nofork"}


class Sshd:
    def __init__(self, machine, service):
        self._machine, self.service = machine, service
        (other,) = DAEMONS.keys() - {service}
        machine.run(f"dpkg --purge --force-depends {' '.join(PACKAGES[other])}")
        machine.run(paste(LINUX_GUIDE, "pam-auth-update"))
        if service == "nslcd":
            machine.run("sed -Ei 's/^(passwd|group|shadow):.*/& ldap/' /etc/nsswitch.conf")
        # sshd needs this folder, which systemd would create on a real machine.
        machine.run("mkdir -p /run/sshd")

    def configure(self, password, *, access_rule=True):
        """Write the guide's configuration files, and restart SSSD or nslcd, and then sshd."""
        machine = self._machine
        for path in FILES[self.service]:
            text = paste(LINUX_GUIDE, f"# {path}", password)
            if not access_rule:
                text = re.sub(".*(memberOf|access_provider).*\n", "", text)
            machine.write(path, text, 0o600)
        self.restart_service()
        machine.restart("/usr/sbin/sshd -D -e -oListenAddress=127.0.0.1", port=22)
        wait_until(lambda: machine.run("id mia", check=False), "the machine knows mia", SECONDS)

    def restart_service(self):
        self._machine.restart(DAEMONS[self.service])

    def with_key(self, user, key, line="id -u"):
        """Log in over SSH with `key`, and return the output of `line`, or "" if refused."""
        return self._machine.run(_ssh_with_key(user, key, line), check=False).strip()

    def with_password(self, user, password, line="id -u"):
        ssh = f"sshpass -p '{password}' {SSH} -oPubkeyAuthentication=no {user}@127.0.0.1 '{line}'"
        return self._machine.run(ssh, check=False).strip()

    def open_session(self, user, key):
        """Open a lasting SSH session, and return the ssh client and the remote process's id."""
        line = "exec " + _ssh_with_key(user, key, "echo $$; exec cat")
        running = self._machine.running(line, stdout=subprocess.PIPE)
        client = self._machine.stack.enter_context(running)
        return client, int(client.stdout.readline())


def _ssh_with_key(user, key, line):
    return f"{SSH} -oBatchMode=yes -i /root/{key} {user}@127.0.0.1 '{line}'"
