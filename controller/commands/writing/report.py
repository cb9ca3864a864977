"""Prints the notes and warnings of commands that write manifests, such as `export`."""

from typing import Final, TextIO

from controller.commands.terminal.text import printable, quoted
from lldap import Group, User

LEFT_OUT: Final = "not carried over"


class Report:
    """Prints a command's messages, and counts the omitted items to determine the exit code.

    Each line is printed as a YAML comment. `kubectl exec -it` merges stderr into stdout, and the
    combined output must still be valid for `kubectl apply`. Messages must not contain passwords.
    """

    def __init__(self, stream: TextIO) -> None:
        self.left_out_count = 0
        self._stream = stream
        self._notes: set[str] = set()

    def left_out(self, what: str, why: str) -> None:
        """Report and count an item that the command had to omit. `why` gives the cause."""
        self.left_out_count += 1
        self.say(f"{LEFT_OUT}: {what}: {why}")

    def note(self, text: str) -> None:
        """Print a note unless it was already printed. Notes do not affect the exit code."""
        if text not in self._notes:
            self._notes.add(text)
            self.say(f"note: {text}")

    def say(self, text: str) -> None:
        """Print each line of `text` as a YAML comment, and flush the stream."""
        self._stream.write("".join(f"# {printable(line)}\n" for line in text.splitlines()))
        self._stream.flush()


def entry_label(entry: User | Group) -> str:
    """Return the words that identify an account or group in a message, such as `user "ben"`."""
    return user_label(entry.id) if isinstance(entry, User) else group_label(entry.display_name)


def user_label(user_id: str) -> str:
    """Return the words that identify an account in a message, such as `user "ben"`."""
    return f"user {quoted(user_id)}"


def group_label(name: str) -> str:
    """Return the words that identify a group in a message, such as `group "family"`."""
    return f"group {quoted(name)}"
