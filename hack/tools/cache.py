"""Locates the cache directory for the programs that tests need, and finds programs in it."""

import os
import shutil
from pathlib import Path

FAKETIME = "usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1"
PROMTOOL = "usr/bin/promtool"


class ToolError(Exception):
    """A program could not be downloaded or built. The message is shown to the developer."""


def folder(*parts):
    """Return the path of a folder in the cache, without creating the folder."""
    base = os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
    return Path(base, "lldap-operator", *parts)


def debian(path):
    """Return where `make tools` stores the file that has `path` in its Debian package."""
    return folder("debian") / path


def promtool():
    """Return the path of promtool on PATH or else in the cache, or "" if it is missing."""
    cached = debian(PROMTOOL)
    return shutil.which("promtool") or (str(cached) if cached.exists() else "")


def faketime():
    """Return the path of libfaketime on the system or else in the cache, or None if missing."""
    return next((file for file in (Path("/", FAKETIME), debian(FAKETIME)) if file.exists()), None)
