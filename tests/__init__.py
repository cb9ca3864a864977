"""The project's tests. README.md explains the folders."""

from pathlib import Path

# The manuals of earlier releases give commands such as `python -m tests.traces`, but those modules
# have moved. Add compat/forwarders to this package's search path, because it has a module under
# each old name that forwards to the new one.
__path__.append(str(Path(__file__).parent / "compat" / "forwarders"))
