"""Installs programs from conda-forge into the cache."""

import shutil
import subprocess
import sys

from hack.tools.cache import ToolError


def install(prefix, *packages):
    """Install the packages into `prefix`, unless an earlier call completed there.

    Raise ToolError if neither micromamba nor conda is available, or if the installation fails.
    """
    done = prefix / "installed"
    if done.exists():
        return
    client = shutil.which("micromamba") or shutil.which("conda")
    if not client:
        msg = f"{packages[0]} comes from conda-forge: install micromamba or conda"
        raise ToolError(msg)
    shutil.rmtree(prefix, ignore_errors=True)
    options = ("--yes", "--quiet", "--override-channels", "--channel=conda-forge")
    command = [client, "create", f"--prefix={prefix}", *options, *packages]
    if subprocess.run(command, stdout=sys.stderr, check=False).returncode:
        msg = f"{client} could not install {', '.join(packages)}"
        raise ToolError(msg)
    done.touch()
