"""Objects in files, and what is found wrong with them."""

import difflib
import re
from collections.abc import Collection, Iterable
from dataclasses import dataclass
from typing import Any, Final, NamedTuple

from controller.commands.reading.documents import Fields, Items
from controller.commands.words import printable
from controller.kubernetes.resource import Resource

MAX_SUGGESTIONS: Final = 100  # each compares with all names
_SHOWN_CHARACTERS: Final = 1000
_STEP: Final = re.compile(r"\[([0-9]{1,9})\]|\.?([^.\[]+)")


@dataclass(frozen=True, slots=True, eq=False, repr=False)
class FileObject:
    """An object as a file has it. In `resource`, metadata and spec can be read whatever it has."""

    file: str
    body: Fields
    resource: Resource

    def __str__(self) -> str:
        return f"{self.resource.kind} {self.resource.key}"

    def line_of(self, path: str) -> int:
        """The line of a field such as `spec.groups[2]`, or of the nearest one above it."""
        value: Any = self.body
        line = min(self.body.lines.values())
        for found in _STEP.finditer(path):
            lines: dict[Any, int] = value.lines if isinstance(value, (Fields, Items)) else {}
            step = int(found[1]) if found[1] else found[2]
            if step not in lines:  # the key of a label may have dots
                return lines.get(path[found.start(2) :], line)
            line, value = lines[step], value[step]
        return line

    def where(self, path: str) -> str:
        """The object and the place of its field, for a message about another one."""
        return f"{self} ({self.file}:{self.line_of(path)})"


class Finding(NamedTuple):
    """One line of the report. `line` is 0 for a whole file."""

    file: str
    line: int
    message: str
    is_warning: bool

    def __str__(self) -> str:
        place = f"{self.file}:{self.line}" if self.line else self.file
        level = "warning: " if self.is_warning else ""
        return printable(f"{place}: {level}{self.message[:_SHOWN_CHARACTERS]}")


class Findings:
    """Mistakes, which make the exit code 1, and warnings, which do not."""

    def __init__(self) -> None:
        self._found: set[Finding] = set()
        self._suggestions = 0

    def add(self, file: str, line: int, message: str, *, is_warning: bool = False) -> None:
        """Something about a file."""
        self._found.add(Finding(file, line, message, is_warning))

    def mistake(self, at: FileObject, path: str, message: str) -> None:
        """The API server refuses the object, or the operator cannot do what it says."""
        self.add(at.file, at.line_of(path), f"{at}: {path}: {message}")

    def warning(self, at: FileObject, path: str, message: str) -> None:
        """It works, but hardly as it is meant."""
        self.add(at.file, at.line_of(path), f"{at}: {path}: {message}", is_warning=True)

    def nearest(self, name: str, spellings: Iterable[tuple[str, str]]) -> str | None:
        """The name whose spelling is most like `name`; none once it was asked too often."""
        self._suggestions += 1
        names = dict(spellings) if self._suggestions <= MAX_SUGGESTIONS else {}
        return names.get(nearest(name, names) or "")

    def all(self) -> list[Finding]:
        """By file and line."""
        return sorted(self._found)

    def count_mistakes(self) -> int:
        """Without the warnings."""
        return sum(not each.is_warning for each in self._found)


def nearest(name: str, names: Collection[str]) -> str | None:
    """The one of `names` that is most like `name`, if any is."""
    lowered = {each.lower(): each for each in names}
    found = difflib.get_close_matches(name.lower()[:255], lowered, n=1, cutoff=0.65)
    return lowered[found[0]] if found else None
