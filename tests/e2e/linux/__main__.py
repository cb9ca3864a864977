"""Runs `make linux-test` and `make applications-test`, which test the manual with real programs.

The programs run in a Debian chroot that is kept in the user's cache folder. The tests run in new
mount, network and PID namespaces, so they do not affect logins on the host, and no process outlives
them.
"""

import argparse
import os
import shutil
import subprocess
import sys
from pathlib import Path

from hack.tools import condaforge
from hack.tools.cache import ToolError
from tests.e2e.linux import gitea
from tests.e2e.linux.machine import DEBIAN, PACKAGES
from tests.e2e.reallldap.servers import VERSIONS
from tests.support.kustomize import KUBECTL

RELEASE = "bookworm"
NAMESPACES = ("unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc")


def install_debian():
    """Install Debian into the cache folder, unless it is already there with the same packages.

    Raise ToolError if debootstrap is missing.
    """
    names = ",".join(name for each in PACKAGES.values() for name in each)
    done = DEBIAN / "installed"
    if done.exists() and done.read_text() == names:
        return
    if not shutil.which("debootstrap"):
        msg = "this test needs debootstrap: apt-get install debootstrap"
        raise ToolError(msg)
    shutil.rmtree(DEBIAN, ignore_errors=True)
    DEBIAN.mkdir(parents=True)
    command = ["debootstrap", "--variant=minbase", f"--include={names}", RELEASE, DEBIAN]
    subprocess.run(["unshare", "--mount", *command], check=True)
    done.write_text(names)


def main():
    parser = argparse.ArgumentParser(description=__doc__, epilog="Other options go to pytest.")
    parser.add_argument("tests", choices=("logins", "applications"))
    arguments, options = parser.parse_known_args()
    if os.geteuid() != 0 or not VERSIONS or not KUBECTL or not shutil.which("ip"):
        return "this test needs root, iproute2, kubectl, and real lldap servers in LLDAP_SERVERS"
    try:
        install_debian()
        if arguments.tests == "applications":
            condaforge.install(gitea.PREFIX, *gitea.PACKAGES)
    except ToolError as error:
        return str(error)
    pytest = [sys.executable, "-m", "pytest", Path(__file__).with_stem(arguments.tests), *options]
    # The final `exit` keeps the shell running as PID 1, so that it reaps sshd's orphaned processes.
    script = 'ip link set lo up && "$@"; exit $?'
    return subprocess.run([*NAMESPACES, "sh", "-c", script, "sh", *pytest], check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
