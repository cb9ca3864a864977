"""The project's tests. README.md explains the folders."""

from pathlib import Path

# Released pages name commands such as `python -m tests.traces`, whose modules now live elsewhere.
# Python also searches this folder for submodules of `tests`, and finds a forwarder for each there.
__path__.append(str(Path(__file__).parent / "compat" / "forwarders"))
