"""The lines that `doctor` prints."""

from collections.abc import Iterator

from controller.commands.words import counted, printable

_ORDER = ("WRONG", "attention", "unknown", "note", "ok")
_ALWAYS_SHOWN = frozenset({"lldap", "operator", "the operator's connection"})


class Findings:
    """Collects each finding with its remedy, and counts the faults."""

    def __init__(self) -> None:
        self.wrongs = self.unknowns = 0
        self.troubled = 0
        """The objects that are not Ready or lack a group. Only --strict fails for them."""
        self.alarms = 0
        """The other findings that need attention."""
        self._found: list[tuple[str, str, str, str]] = []

    def ok(self, subject: str, found: str) -> None:
        """Report a check that passed."""
        self._tell("ok", subject, found)

    def note(self, subject: str, found: str, fix: str = "") -> None:
        """Report something that works, but that an administrator should know."""
        self._tell("note", subject, found, fix)

    def attention(self, subject: str, found: str, fix: str = "", *, objects: int = 0) -> None:
        """Report something that waits for an administrator, or so many `objects` that do."""
        self.troubled += objects
        self.alarms += not objects
        self._tell("attention", subject, found, fix)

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
    def needs_attention(self) -> bool:
        """Whether --strict fails."""
        return bool(self.wrongs or self.troubled or self.alarms)

    def lines(self, *, verbose: bool) -> Iterator[str]:
        """Yield the worst findings first, and the summary last."""
        for rank, subject, found, fix in sorted(self._found, key=lambda e: _ORDER.index(e[0])):
            if verbose or rank != "ok" or subject in _ALWAYS_SHOWN:
                yield printable(f"{'note' if rank == 'attention' else rank:8}{subject}: {found}")
                if fix:
                    yield printable(f"{'':8}-> {fix}")
        yield self._summarize()

    def _summarize(self) -> str:
        counts = {"object": self.troubled, "finding": self.alarms}
        what = " and ".join(counted(number, thing) for thing, number in counts.items() if number)
        attention = what and f"{what} {'needs' if sum(counts.values()) == 1 else 'need'} attention"
        if not (self.wrongs or self.unknowns):
            # A finding may be about a setting, so only objects leave the setup in the clear.
            return (
                f"the setup is right, but {attention}"
                if what and not self.alarms
                else attention or "nothing is wrong"
            )
        parts = [
            f"{self.wrongs} wrong",
            self.unknowns and f"{self.unknowns} not checked",
            attention,
        ]
        return ", ".join(map(str, filter(None, parts)))

    def _tell(self, rank: str, subject: str, found: str, fix: str = "") -> None:
        self._found.append((rank, subject, found, fix))
