"""Runs Kustomize to build the folders that are passed with `-k`."""

import os
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Final

from controller.commands.reading.documents import UnreadableError

BUILD_SECONDS: Final = 300

_PROGRAMS: Final = {"kubectl": "kustomize", "kustomize": "build"}


def build_kustomization(folder: str, pipe_from: Callable[[str, str], str]) -> bytes:
    """Run `kubectl kustomize` or `kustomize build` on `folder`, and return the output.

    Raises UnreadableError if the build fails. `pipe_from` formats a shell command for that error's
    message, which shows users how to run the build themselves and pipe it in.
    """
    if not os.path.isdir(folder):  # noqa: PTH112 - unlike Path.is_dir, never raises
        raise UnreadableError(0, "-k needs a readable folder with a kustomization.yaml")
    program = next(filter(shutil.which, _PROGRAMS), None)
    if program is None:
        why = (
            "-k needs kubectl or kustomize on PATH. Install one of them, or build the folder "
            "elsewhere and pipe the output into this command with the path -"
        )
        raise UnreadableError(0, why)
    name = f"{program} {_PROGRAMS[program]}"
    try:
        # Pass an absolute path, so that Kustomize cannot mistake it for a flag or a Git URL.
        built = subprocess.run(  # noqa: S603 - the command runs without a shell
            [program, _PROGRAMS[program], str(Path(folder).absolute())],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=BUILD_SECONDS,
            check=False,
        )
    except subprocess.TimeoutExpired:
        raise UnreadableError(0, f"{name} did not finish within {BUILD_SECONDS} s") from None
    except OSError as error:
        raise UnreadableError(0, f"{name} cannot be started ({error.strerror})") from None
    if built.returncode:
        # Do not show Kustomize's error output. It may quote a manifest that Kustomize cannot
        # process, and that manifest may be a Secret.
        why = (
            f"{name} failed with exit code {built.returncode}: run it on this folder to see why. "
            "If the build needs flags, such as --enable-helm or --enable-alpha-plugins, add them "
            f"to this command: {pipe_from(name, folder)}"
        )
        raise UnreadableError(0, why)
    return built.stdout
