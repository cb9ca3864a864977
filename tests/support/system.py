"""What differs between Linux and macOS."""

import contextlib
import os
import stat
import subprocess
import sys
from pathlib import Path

import pytest

needs_linux = pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")


def open_sockets():
    """The descriptor and inode of each socket. Only Linux gives every socket its own inode."""
    found = set()
    for descriptor in [int(each.name) for each in Path("/dev/fd").iterdir()]:
        with contextlib.suppress(OSError):  # It was closed meanwhile.
            status = os.fstat(descriptor)
            if stat.S_ISSOCK(status.st_mode):
                found.add((descriptor, status.st_ino))
    return found


def running_commands():
    """The command line of each process by its id, without zombies."""
    if sys.platform != "linux":
        listed = subprocess.check_output(["ps", "-Aww", "-opid,state,args"], errors="replace")
        rows = (line.split() for line in listed.splitlines()[1:])
        return {int(pid): " ".join(words) for pid, state, *words in rows if state[0] != "Z"}
    found = {}  # A small Linux container has no ps.
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            if command := file.read_text(errors="replace"):
                found[int(file.parent.name)] = command.replace("\0", " ")
    return found
