"""Where `lldap-operator`, `python -m controller` and `kubectl lldap` begin."""

import signal
import sys
from types import FrameType

from controller.commands.table import PLUGIN, PROGRAM


def main(program: str = PROGRAM) -> int:
    """Run the command line and return the exit code.

    Importing a command takes half a second, and the first process of a container ignores a
    signal that has no handler. So the handlers come first. `run` later installs its own.
    """
    _require_posix()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, _ended)
    from controller.commands.cli import main as command_line  # noqa: PLC0415 - see above

    return command_line(program=program)


def plugin() -> int:
    """Run the command line as `kubectl lldap`, and return the exit code."""
    return main(PLUGIN)


def complete() -> int:
    """Answer kubectl, which runs `kubectl_complete-lldap` to complete `kubectl lldap`."""
    _require_posix()
    from controller.commands.cli import complete as print_completions  # noqa: PLC0415 - see above

    print_completions(sys.argv[1:])
    return 0


def _require_posix() -> None:
    if not hasattr(signal, "SIGPIPE"):
        sys.stderr.write("This program needs Linux, macOS or WSL. On Windows, install it in WSL.\n")
        raise SystemExit(2)


def _ended(number: int, _frame: FrameType | None) -> None:
    """Exit as a shell expects it. `run` has not begun any work yet, so it exits with 0."""
    raise SystemExit(0 if sys.argv[1:2] == ["run"] else 128 + number)


if __name__ == "__main__":
    sys.exit(main())
