"""The lines that `doctor` prints."""

from collections.abc import Callable

from controller.commands.words import printable


class Findings:
    """Prints each finding with its remedy, and counts the faults."""

    def __init__(self, say: Callable[[str], None]) -> None:
        self.wrongs = self.unknowns = 0
        self._say = say

    def ok(self, subject: str, found: str) -> None:
        """Report a check that passed."""
        self._tell("ok", subject, found)

    def note(self, subject: str, found: str, fix: str = "") -> None:
        """Report something that works, but that an administrator should know."""
        self._tell("note", subject, found, fix)

    def wrong(self, subject: str, found: str, fix: str) -> None:
        """Report a fault, which makes the exit code 1."""
        self.wrongs += 1
        self._tell("WRONG", subject, found, fix)

    def unknown(
        self,
        subject: str,
        found: str,
        fix: str = "run doctor as an administrator of the cluster to have this checked",
    ) -> None:
        """Report a check that could not be made, which is not a fault."""
        self.unknowns += 1
        self._tell("unknown", subject, found, fix)

    @property
    def summary(self) -> str:
        """The last line of the output."""
        if self.unknowns:
            return f"{self.wrongs} wrong, {self.unknowns} not checked"
        return f"{self.wrongs} wrong" if self.wrongs else "nothing is wrong"

    def _tell(self, verdict: str, subject: str, found: str, fix: str = "") -> None:
        self._say(printable(f"{verdict:8}{subject}: {found}"))
        if fix:
            self._say(printable(f"{'':8}-> {fix}"))
