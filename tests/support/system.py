"""Helpers that list sockets and processes on both Linux and macOS."""

import contextlib
import os
import stat
import subprocess
import sys
from pathlib import Path

import pytest

needs_linux = pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")


def open_sockets():
    """Return the file descriptor and inode of each socket that this process has open.

    The descriptor is included because macOS does not give every socket its own inode.
    """
    found = set()
    for descriptor in [int(each.name) for each in Path("/dev/fd").iterdir()]:
        # The descriptor may have been closed since /dev/fd was listed.
        with contextlib.suppress(OSError):
            status = os.fstat(descriptor)
            if stat.S_ISSOCK(status.st_mode):
                found.add((descriptor, status.st_ino))
    return found


def running_commands():
    """Return the command line of each process by its PID, leaving out zombies."""
    if sys.platform != "linux":
        listed = subprocess.check_output(["ps", "-Aww", "-opid,state,args"], errors="replace")
        rows = (line.split() for line in listed.splitlines()[1:])
        return {int(pid): " ".join(words) for pid, state, *words in rows if state[0] != "Z"}
    # Read /proc on Linux, because a small container may not have ps.
    found = {}
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            if command := file.read_text(errors="replace"):
                found[int(file.parent.name)] = command.replace("\0", " ")
    return found
