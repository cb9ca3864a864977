"""Earlier releases as baselines, taken from the Git history."""

import compileall
import functools
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from benchmarks.lldap_server import ROOT
from benchmarks.results import Run
from tests.compat.released.commits import COMMITS, LAST_VERSION

COMMIT = COMMITS[LAST_VERSION]
NAME = f"version {LAST_VERSION.removesuffix('.0')}"
OPTIONS_COMMIT = COMMITS["0.2.0"]  # The last release that imported everything for an option.
OPTIONS_NAME = "version 0.2"
OPTIONS = ("--version", "--help")
# Some targets are relative to these releases, whichever release is the last.
V0_9 = "version 0.9"
V0_10 = "version 0.10"
V0_11 = "version 0.11"
V0_14 = "version 0.14"
_FIXED_COMMITS = {
    V0_9: COMMITS["0.9.0"],
    V0_10: COMMITS["0.10.0"],
    V0_11: COMMITS["0.11.0"],
    V0_14: COMMITS["0.14.0"],
    NAME: COMMIT,
}


@functools.cache
def checkout(commit: str = COMMIT) -> Path:
    """Unpack and compile the release, and return its folder. Raises RuntimeError."""
    folder = ROOT / "build" / "benchmarks" / commit
    if (unpacked := folder / ".unpacked").exists():
        return folder
    archive = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True, check=False)
    if archive.returncode:
        raise RuntimeError(f"the Git history lacks {commit}: run `git fetch --unshallow`")
    folder.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "-x", "--exclude=test_*"], cwd=folder, input=archive.stdout, check=True)
    compileall.compile_dir(folder, quiet=1)
    unpacked.touch()
    return folder


def trees(*releases: str) -> dict[str, Path]:
    """Return the folder of this version and of each named release, by the contestant's name."""
    return {"operator": ROOT} | {name: checkout(_FIXED_COMMITS[name]) for name in releases}


def run_option(option: str, _bed: object, _size: int) -> Iterator[Run]:
    """Run `lldap-operator` with an option that only prints, in this version and in the release."""
    for contestant, folder in (("this version", ROOT), (OPTIONS_NAME, checkout(OPTIONS_COMMIT))):
        command = [sys.executable, "-m", "controller", option]
        environment = os.environ | {"PYTHONDONTWRITEBYTECODE": ""}
        with subprocess.Popen(
            command, cwd=folder, env=environment, stdout=subprocess.PIPE
        ) as child:
            assert child.stdout is not None
            child.stdout.read()
            _, status, usage = os.wait4(child.pid, 0)
        if status:
            raise RuntimeError(f"{option} failed in {folder}")
        yield Run(f"`{option}`", contestant, 1, {"CPU s": usage.ru_utime + usage.ru_stime})
