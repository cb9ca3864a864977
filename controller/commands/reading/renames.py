"""Applies `--column` and `--cell`, with which a list of people is read as if it had other words."""

from collections.abc import Iterable

from controller.commands.reading.unicodeforms import mended
from controller.commands.terminal.text import quoted
from controller.configuration.config import mistaken


class Replacements:
    """The pairs of one flag. A pair matches a whole cell, whatever its letter case and spacing."""

    def __init__(self, flag: str, pairs: Iterable[tuple[str, str]] | None = None) -> None:
        """Raise ConfigError if the flag gives one text two meanings."""
        self._pairs: dict[str, tuple[str, str]] = {}
        for text, other in pairs or ():
            if self._pairs.setdefault(_key(text), (text, other))[1] != other:
                raise mistaken(flag, f"gives {quoted(text)} two meanings. Keep one of them")

    def replace(self, cell: str) -> str:
        """Return the text that the flag gives for the cell, or else the cell itself."""
        pair = self._pairs.get(_key(cell)) if self._pairs else None
        return pair[1] if pair else cell

    def find_unused(self, cells: Iterable[str]) -> list[str]:
        """Return the texts that match none of the cells, except those that are to be ignored."""
        present = set(map(_key, cells))
        return [text for key, (text, other) in self._pairs.items() if other and key not in present]


def _key(text: str) -> str:
    return " ".join(mended(text).casefold().split())
