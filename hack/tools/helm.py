"""Installs helm from conda-forge or builds it with Go (`python -m hack.tools.helm`)."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from hack.tools.cache import ToolError, folder

LOCKED = Path(__file__).parent / "modules" / "helm"
VERSION = re.search(r"helm\.sh/helm/v4 v(\S+)", (LOCKED / "go.mod").read_text())[1]


def find():
    """Return the path of helm on PATH or else in the cache, or "" if it is missing."""
    return shutil.which("helm") or shutil.which("helm", path=folder("helm", VERSION)) or ""


def install():
    """Put helm into the cache, trying micromamba, conda and go. Raise ToolError if all fail."""
    target = folder("helm", VERSION)
    target.mkdir(parents=True, exist_ok=True)
    # Install to a temporary folder and rename, so that a concurrent run never sees a partial file.
    with tempfile.TemporaryDirectory(dir=target) as beside:
        program = Path(beside, "prefix", "bin", "helm")
        for command in _commands(program):
            if shutil.which(command[0]) and _succeeds(command):
                Path(shutil.copy(program, beside)).rename(target / "helm")
                return
    msg = "neither micromamba, conda nor go could bring helm: install one of them, or helm itself"
    raise ToolError(msg)


def _commands(program):
    package = ["--override-channels", "--channel=conda-forge", f"kubernetes-helm={VERSION}"]
    for client in ("micromamba", "conda"):
        yield [client, "create", "--yes", "--quiet", f"--prefix={program.parents[1]}", *package]
    yield ["go", "build", "-C", LOCKED, "-trimpath", "-o", program, "helm.sh/helm/v4/cmd/helm"]


def _succeeds(command):
    sys.stderr.write(f"tools: {command[0]} brings helm {VERSION}; that can take minutes\n")
    environ = {**os.environ, "CGO_ENABLED": "0"}
    return subprocess.run(command, env=environ, stdout=sys.stderr, check=False).returncode == 0


if __name__ == "__main__":
    try:
        if not find():
            install()
    except ToolError as error:
        sys.exit(f"tools: {error}")
    sys.stdout.write(f"{find()}\n")
