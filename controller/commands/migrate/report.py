"""What the two commands say to the person who runs them."""

from typing import TextIO

from controller.commands.words import printable, quoted


class Report:
    """Tells what could not be carried over, and counts it for the exit code. One thread.

    Each line is a comment of YAML: with `kubectl exec -it` messages and manifests come on one
    stream, which still is what `kubectl apply` reads. No value is quoted, so no password is.
    """

    def __init__(self, stream: TextIO) -> None:
        self.left_out_count = 0
        self._stream = stream
        self._notes: set[str] = set()

    def left_out(self, what: str, why: str) -> None:
        """Something that is in the source is not in the manifests. `why` says what to do too."""
        self.left_out_count += 1
        self.say(f"not carried over: {what}: {why}")

    def note(self, text: str) -> None:
        """Something to know, said once; nothing is missing."""
        if text not in self._notes:
            self._notes.add(text)
            self.say(f"note: {text}")

    def say(self, text: str) -> None:
        """Write the lines of `text` now."""
        self._stream.write("".join(f"# {printable(line)}\n" for line in text.splitlines()))
        self._stream.flush()


def user_words(user_id: str) -> str:
    """An account, named for people."""
    return f"user {quoted(user_id)}"


def group_words(name: str) -> str:
    """A group, named for people."""
    return f"group {quoted(name)}"
