"""The lines that `doctor` prints."""

from collections.abc import Callable

from controller.commands.words import counted, printable


class Findings:
    """Prints each finding with its remedy, and counts the faults."""

    def __init__(self, say: Callable[[str], None]) -> None:
        self.wrongs = self.unknowns = 0
        self.troubled = 0
        """The objects that are not Ready or lack a group. They do not change the exit code."""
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
        verb = "needs" if self.troubled == 1 else "need"
        attention = f"{counted(self.troubled, 'object')} {verb} attention"
        if not (self.wrongs or self.unknowns):
            return f"the setup is right, but {attention}" if self.troubled else "nothing is wrong"
        parts = [f"{self.wrongs} wrong"]
        parts += [f"{self.unknowns} not checked"] if self.unknowns else []
        return ", ".join([*parts, attention] if self.troubled else parts)

    def _tell(self, verdict: str, subject: str, found: str, fix: str = "") -> None:
        self._say(printable(f"{verdict:8}{subject}: {found}"))
        if fix:
            self._say(printable(f"{'':8}-> {fix}"))
