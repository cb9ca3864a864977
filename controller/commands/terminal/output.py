"""Standard output that remembers a failed write, so that the exit code can tell of it."""

import errno
import os
import signal
import sys
from collections.abc import Callable, Iterable
from contextlib import redirect_stdout, suppress
from typing import Any, TextIO, cast

OUTPUT_LOST = 3
NO_READER = 128 + signal.SIGPIPE  # what a shell reports for kubectl in `kubectl get … | head`


class Stream:
    """Passes each use of a stream through `guard`, which is called with the use."""

    def __init__(self, stream: TextIO | None, guard: Callable[[Callable[[], Any]], Any]) -> None:
        self._stream = stream
        self._guard = guard

    def __getattr__(self, name: str) -> Any:  # noqa: ANN401 - whatever the stream has
        return getattr(self._stream, name)

    def write(self, text: str) -> int:
        """Write the text. Raises OSError."""
        return int(self._guard(lambda: self._open().write(text)))

    def writelines(self, lines: Iterable[str]) -> None:
        """Write each text. Raises OSError."""
        for line in lines:
            self.write(line)

    def flush(self) -> None:
        """Write what is buffered. Raises OSError."""
        if self._stream is not None:
            self._guard(self._stream.flush)

    def isatty(self) -> bool:
        """Tell whether the stream is a terminal."""
        return self._stream is not None and self._stream.isatty()

    def _open(self) -> TextIO:
        if self._stream is None:  # The program was started with the stream closed.
            raise OSError(errno.EBADF, os.strerror(errno.EBADF))
        return self._stream


def with_checked_output(program: str, command: Callable[[], int]) -> int:
    """Run a command, and return its exit code unless some of its output was lost."""
    failures: list[OSError] = []

    def remember(use: Callable[[], object]) -> object:
        try:
            return use()
        except OSError as error:
            failures.append(error)
            raise

    checked, is_help = Stream(sys.stdout, remember), False
    with redirect_stdout(cast("TextIO", checked)):
        try:
            code = command()
        except SystemExit as end:  # This is how argparse ends after --help.
            with suppress(OSError):
                checked.flush()
            if end.code or not failures:
                raise
            code, is_help = 0, True
        with suppress(OSError):
            checked.flush()
    if not failures:
        return code
    if sys.stdout is not None:  # Python would try again at its end, and print a traceback.
        with open(os.devnull, "w") as null:  # noqa: PTH123 - pathlib is slow to import
            os.dup2(null.fileno(), sys.stdout.fileno())
    if code == OUTPUT_LOST:  # `export` has said so itself.
        return code
    if failures[0].errno == errno.EPIPE:  # The reader has left, and needs no message.
        return code if code or is_help else NO_READER
    complain(f"{program}: the output is incomplete: standard output: {failures[0].strerror}")
    return OUTPUT_LOST


def say(line: str, *, flush: bool = True) -> None:
    """Print a line. Without a reader or room the command goes on, so its work is not half done."""
    with suppress(OSError):
        sys.stdout.write(f"{line}\n")
        if flush:
            sys.stdout.flush()


def complain(line: str) -> None:
    """Print a line on standard error."""
    if sys.stderr is not None:
        with suppress(OSError):
            sys.stderr.write(f"{line}\n")
            sys.stderr.flush()
