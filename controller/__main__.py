"""The entry points of `lldap-operator`, `python -m controller` and `kubectl lldap`."""

import signal
import sys
from types import FrameType

from controller.commands.parser import command_first
from controller.commands.table import PLUGIN, PROGRAM

# Like SIGTERM and SIGINT, these signals terminate a process by default. They get a handler, so that
# a command can remove its temporary key file and stop its port-forward before it exits.
_ENDING = ("HUP", "QUIT", "TRAP", "ABRT", "USR1", "USR2", "ALRM", "VTALRM", "PROF", "XCPU", "SYS")
_ENDING_ON_LINUX = ("POLL", "PWR", "STKFLT")


def main(program: str = PROGRAM) -> int:
    """Run the command line and return the exit code.

    The signal handlers are installed before the commands are imported. The import can take half a
    second, and PID 1 of a container would ignore a SIGTERM that arrived without a handler. The
    `run` command later replaces these handlers with its own.
    """
    _require_posix()
    for number in (signal.SIGTERM, signal.SIGINT, *_other_ending_signals()):
        signal.signal(number, _ended)
    from controller.commands.cli import main as command_line  # noqa: PLC0415 - slow import

    return command_line(program=program)


def plugin() -> int:
    """Run the command line as `kubectl lldap`, and return the exit code."""
    return main(PLUGIN)


def complete() -> int:
    """Print the shell completions for `kubectl lldap`, and return the exit code.

    kubectl runs this function as the program `kubectl_complete-lldap`.
    """
    _require_posix()
    from controller.commands.cli import complete as print_completions  # noqa: PLC0415 - slow import

    print_completions(sys.argv[1:])
    return 0


def _require_posix() -> None:
    if not hasattr(signal, "SIGPIPE"):
        sys.stderr.write("This program needs Linux, macOS or WSL. On Windows, install it in WSL.\n")
        raise SystemExit(2)


def _is_run() -> bool:
    """Return whether the command is `run`, which may follow an option such as --kubeconfig."""
    return command_first(sys.argv[1:])[:1] == ["run"]


def _other_ending_signals() -> list[int]:
    """Return the terminating signals, besides SIGTERM and SIGINT, that need a clean-up handler.

    Signals that the parent process has set to be ignored, as nohup does with SIGHUP, are left out.
    The list is empty if the command is `run`.
    """
    if _is_run():
        return []
    numbers = [getattr(signal, f"SIG{name}", 0) for name in (*_ENDING, *_ENDING_ON_LINUX)]
    numbers += range(getattr(signal, "SIGRTMIN", signal.NSIG), signal.NSIG)
    return [each for each in numbers if each and signal.getsignal(each) is signal.SIG_DFL]


def _ended(number: int, _frame: FrameType | None) -> None:
    """Handle a terminating signal by exiting with 128 plus its number, as shells expect.

    If the command is `run`, exit with 0 instead, because that command uses this handler only before
    it starts work.
    """
    # A closing terminal can send two signals, and the second one must not interrupt the clean-up.
    for each in signal.valid_signals():
        if signal.getsignal(each) is _ended:
            signal.signal(each, lambda *_: None)
    raise SystemExit(0 if _is_run() else 128 + number)


if __name__ == "__main__":
    sys.exit(main())
