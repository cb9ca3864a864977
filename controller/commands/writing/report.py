"""Writes the messages of `export` and `import-bootstrap`."""

from typing import Final, TextIO

from controller.commands.terminal.text import printable, quoted
from lldap import Group, User

LEFT_OUT: Final = "not carried over"


class Report:
    """Reports what could not be carried over, and counts it for the exit code.

    Each line is a comment of YAML: with `kubectl exec -it` messages and manifests come on one
    stream, which still is what `kubectl apply` reads. No value is quoted, so no password is.
    """

    def __init__(self, stream: TextIO) -> None:
        self.left_out_count = 0
        self._stream = stream
        self._notes: set[str] = set()

    def left_out(self, what: str, why: str) -> None:
        """Report something that is missing from the result. `why` includes the remedy."""
        self.left_out_count += 1
        self.say(f"{LEFT_OUT}: {what}: {why}")

    def note(self, text: str) -> None:
        """Print a note once. It does not change the exit code."""
        if text not in self._notes:
            self._notes.add(text)
            self.say(f"note: {text}")

    def say(self, text: str) -> None:
        """Write the lines of `text` now."""
        self._stream.write("".join(f"# {printable(line)}\n" for line in text.splitlines()))
        self._stream.flush()


def entry_label(entry: User | Group) -> str:
    """Name an account or a group in a message."""
    return user_label(entry.id) if isinstance(entry, User) else group_label(entry.display_name)


def user_label(user_id: str) -> str:
    """Name an account in a message."""
    return f"user {quoted(user_id)}"


def group_label(name: str) -> str:
    """Name a group in a message."""
    return f"group {quoted(name)}"
