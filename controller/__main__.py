"""Where `lldap-operator`, `python -m controller` and `kubectl lldap` begin."""

import signal
import sys
from types import FrameType

from controller.commands.table import PLUGIN, PROGRAM

# These end a process too. A command has to remove its key file and its port-forward first.
_ENDING = ("HUP", "QUIT", "TRAP", "ABRT", "USR1", "USR2", "ALRM", "VTALRM", "PROF", "XCPU", "SYS")
_ENDING_ON_LINUX = ("POLL", "PWR", "STKFLT")


def main(program: str = PROGRAM) -> int:
    """Run the command line and return the exit code.

    Importing a command takes half a second, and the first process of a container ignores a
    signal that has no handler. So the handlers come first. `run` later installs its own.
    """
    _require_posix()
    for number in (signal.SIGTERM, signal.SIGINT, *_other_ending_signals()):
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


def _other_ending_signals() -> list[int]:
    """Leave out the signals that the caller has chosen to ignore, as nohup does."""
    if sys.argv[1:2] == ["run"]:
        return []
    numbers = [getattr(signal, f"SIG{name}", 0) for name in (*_ENDING, *_ENDING_ON_LINUX)]
    numbers += range(getattr(signal, "SIGRTMIN", signal.NSIG), signal.NSIG)
    return [each for each in numbers if each and signal.getsignal(each) is signal.SIG_DFL]


def _ended(number: int, _frame: FrameType | None) -> None:
    """Exit as a shell expects it. `run` has not begun any work yet, so it exits with 0."""
    # A closing terminal sends two signals, and the second one must not interrupt the clean-up.
    for each in signal.valid_signals():
        if signal.getsignal(each) is _ended:
            signal.signal(each, lambda *_: None)
    raise SystemExit(0 if sys.argv[1:2] == ["run"] else 128 + number)


if __name__ == "__main__":
    sys.exit(main())
