"""`make linux-test`: the Linux guide with Debian's SSSD, nslcd and sshd, on a real lldap.

The programs come from a Debian of their own in the user's cache. They run in new mount, network and
process namespaces, so the logins of this machine are never touched and nothing outlives the test.
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path

from tests.linux.machine import DEBIAN, PACKAGES
from tests.reallldap.servers import VERSIONS

RELEASE = "bookworm"
COMMON = ("openssh-server", "openssh-client", "sshpass", "ca-certificates")
NAMESPACES = ("unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc")


def install():
    partial = DEBIAN.with_suffix(".partial")
    shutil.rmtree(partial, ignore_errors=True)
    partial.mkdir(parents=True)
    names = ",".join([*COMMON, *(name for each in PACKAGES.values() for name in each)])
    command = ["debootstrap", "--variant=minbase", f"--include={names}", RELEASE, partial]
    subprocess.run(["unshare", "--mount", *command], check=True)
    partial.rename(DEBIAN)


def main():
    if os.geteuid() != 0 or not VERSIONS or not shutil.which("ip"):
        return "this test needs root, iproute2, and real lldap servers in LLDAP_SERVERS"
    if not DEBIAN.exists():
        if not shutil.which("debootstrap"):
            return "this test needs debootstrap: apt-get install debootstrap"
        install()
    pytest = [sys.executable, "-m", "pytest", Path(__file__).with_name("logins.py"), *sys.argv[1:]]
    # The shell stays process 1, which reaps the orphans of sshd.
    script = 'ip link set lo up && "$@"; exit $?'
    return subprocess.run([*NAMESPACES, "sh", "-c", script, "sh", *pytest], check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
