"""Objects in files, and what is found wrong with them."""

import difflib
import enum
import re
from collections.abc import Collection, Iterable
from dataclasses import dataclass, field
from pathlib import PurePath
from typing import Any, Final, NamedTuple

from controller.commands.reading.documents import Fields, Items
from controller.commands.terminal.text import counted, printable
from controller.harness import Resource

MAX_SUGGESTIONS: Final = 100  # each compares with all names
NAME_THE_NAMESPACE: Final = "Give --namespace, or pipe in what your tool builds"
_SHOWN_CHARACTERS: Final = 1000
_INDEX: Final = re.compile(r"\[[0-9]+\]")
_STEP: Final = re.compile(r"\[([0-9]{1,9})\]|\.?([^.\[]+)")


@dataclass(frozen=True, slots=True, eq=False, repr=False)
class FileObject:
    """An object as a file has it. `resource` has metadata and a spec even if the file does not."""

    file: str
    body: Fields
    resource: Resource
    is_namespace_assumed: bool = False
    """Neither the manifest nor --namespace names one, so the tool that applies it decides."""
    unknown: dict[str, str] = field(default_factory=dict)
    """The fields that a tool fills in or changes later, each with its variables if it has any."""
    builds: set[str] = field(default_factory=set)
    """The kustomizations that include the object."""

    def __str__(self) -> str:
        return f"{self.resource.kind} {self.resource.key}"

    def knows(self, *paths: str) -> bool:
        """Return whether these fields reach the cluster as the file has them."""
        return not any(
            path == unknown or path.startswith((f"{unknown}.", f"{unknown}["))
            for unknown in self.unknown
            for path in paths
        )

    def is_applied_with(self, other: "FileObject") -> bool:
        """Return False if the two objects may belong to different overlays, and so clusters."""
        is_moved = "" in (*self.unknown.values(), *other.unknown.values())
        return not is_moved or not self.builds.isdisjoint(other.builds)

    def shares_namespace(self, other: "FileObject") -> bool:
        """Return whether both get to one namespace, wherever a tool puts those that name none."""
        if self.resource.namespace != other.resource.namespace:
            return False
        if not (self.is_namespace_assumed and other.is_namespace_assumed):
            return self.is_namespace_assumed == other.is_namespace_assumed
        return self.source == other.source or not self.builds.isdisjoint(other.builds)

    @property
    def source(self) -> str:
        """The folder, build or stream. Tools give one namespace to all that it holds."""
        return self.file if self.file.startswith("<") else str(PurePath(self.file).parent)

    def line_of(self, path: str) -> int:
        """Return the line of a field such as `spec.groups[2]`, or of its nearest parent."""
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
        """Name the object and the place of its field, for a message about another object."""
        return f"{self} ({self.file}:{self.line_of(path)})"


class Level(enum.Enum):
    """How a finding counts. The value is the word that its line begins with."""

    MISTAKE = ""
    WARNING = "warning: "
    NOT_CHECKED = "not checked: "


class Finding(NamedTuple):
    """One line of the report. `line` is 0 for a whole file."""

    file: str
    line: int
    message: str
    level: Level

    def __str__(self) -> str:
        place = f"{self.file}:{self.line}" if self.line else self.file
        return printable(f"{place}: {self.level.value}{self.message[:_SHOWN_CHARACTERS]}")


class Findings:
    """Collects mistakes, which make the exit code 1, warnings, and what was not checked."""

    def __init__(self) -> None:
        self._found: set[Finding] = set()
        self._unchecked: dict[tuple[str, str], list[tuple[FileObject, str]]] = {}
        self._suggestions = 0

    def add(self, file: str, line: int, message: str, level: Level = Level.MISTAKE) -> None:
        """Report something about a file."""
        self._found.add(Finding(file, line, message, level))

    def report(self, at: FileObject, path: str, message: str, level: Level = Level.MISTAKE) -> None:
        """Report something about a field, even if its value is not known."""
        self.add(at.file, at.line_of(path), f"{at}: {path}: {message}", level)

    def mistake(self, at: FileObject, path: str, message: str) -> None:
        """Report a known value that the API server refuses, or the operator cannot act on."""
        if at.knows(path):
            self.report(at, path, message)

    def warning(self, at: FileObject, path: str, message: str) -> None:
        """Report a known value that works, but probably not as it is meant."""
        if at.knows(path):
            self.report(at, path, message, Level.WARNING)

    def not_checked(self, at: FileObject, path: str, why: str) -> None:
        """Report a field that cannot be checked. Objects with the same cause share a line."""
        self._unchecked.setdefault((_INDEX.sub("", path), why), []).append((at, path))

    def depends_on_namespace(self, at: FileObject, path: str) -> None:
        """Report a field that would be a mistake only in a namespace that is assumed."""
        self.not_checked(at, path, "it depends on a namespace that no manifest names")

    def nearest(self, name: str, spellings: Iterable[tuple[str, str]]) -> str | None:
        """Return the name whose spelling is most like `name`, until the limit is reached."""
        self._suggestions += 1
        names = dict(spellings) if self._suggestions <= MAX_SUGGESTIONS else {}
        return names.get(nearest(name, names) or "")

    def all(self) -> list[Finding]:
        """Return the findings by file and line."""
        found = [*self._found]
        for (_, why), places in self._unchecked.items():
            (at, path), others = places[0], len({each for each, _ in places}) - 1
            more = f" and {counted(others, 'more object')}" if others else ""
            message = f"{at}{more}: {path}: {why}"
            found.append(Finding(at.file, at.line_of(path), message, Level.NOT_CHECKED))
        return sorted(found, key=lambda each: each[:3])

    def count(self, level: Level = Level.MISTAKE) -> int:
        """Count the mistakes or the warnings."""
        return sum(each.level is level for each in self._found)


def nearest(name: str, names: Collection[str]) -> str | None:
    """Return the one of `names` that is most like `name`, if any is."""
    lowered = {each.lower(): each for each in names}
    found = difflib.get_close_matches(name.lower()[:255], lowered, n=1, cutoff=0.65)
    return lowered[found[0]] if found else None
