"""Prints a line for each step of the demo, with the seconds since the start."""

import time
from collections.abc import Callable, Iterable, Sequence
from typing import Any, TextIO

from controller.api import KINDS, READY, UNTOUCHED
from sandbox.demo.manifests import Cluster, Document, key_of

# The number of spaces between table columns, which is the same as in kubectl's output.
_GAP = 3


class Progress:
    """Prints the demo's progress messages to `out`."""

    def __init__(self, out: TextIO) -> None:
        self._out = out
        self._began = time.monotonic()

    def say(self, text: str) -> None:
        """Print one step of the demo, prefixed with the seconds since the demo started."""
        self._write(f"{time.monotonic() - self._began:5.1f} s  {text}")

    def plain(self, text: str = "") -> None:
        """Print `text` without the elapsed time in front."""
        self._write(text)

    def fail(self, text: str) -> None:
        """Print why the demo failed."""
        self.say(f"FAILED: {text}")

    def _write(self, text: str) -> None:
        self._out.write(f"{text}\n")
        self._out.flush()


class Watching:
    """Polls the operator's custom resources, and prints each change of their Ready condition."""

    def __init__(
        self, cluster: Cluster, wanted: Iterable[Document], say: Callable[[str], None]
    ) -> None:
        kinds = {kind.kind for kind in KINDS}
        self._cluster = cluster
        self._say = say
        self._known: dict[str, str] = {
            key_of(document): "" for document in wanted if document["kind"] in kinds
        }

    def step(self) -> bool:
        """Poll once, and return whether all objects are Ready. Raises ApiFailure."""
        for kind in KINDS:
            for obj in self._cluster.list(kind):
                self._see(key_of({**obj, "kind": kind.kind}), _state(obj))
        return all(state == READY for state in self._known.values())

    def missing(self) -> str:
        """Describe the objects that are not Ready, one per line."""
        return "\n".join(
            f"  {key}: {state or 'not looked at'}"
            for key, state in self._known.items()
            if state != READY
        )

    def _see(self, key: str, state: str) -> None:
        # The key may be new, because the operator creates objects of its own, such as the
        # LldapMemberships for an LldapUser's `spec.groups`.
        before = self._known.setdefault(key, "")
        if state not in {"", before}:
            self._known[key] = state
            self._say(f"  {key}: {state}")


def _state(obj: Document) -> str:
    ready = next(c for c in obj["status"]["conditions"] if c["type"] == READY)
    if ready in UNTOUCHED["conditions"]:
        return ""
    return READY if ready["status"] == "True" else f"{ready['reason']}: {ready['message']}"


def table(answer: dict[str, Any]) -> str:
    """Format a Table of the API server as kubectl does, with the namespace in front."""
    columns = [
        (number, column["name"].upper())
        for number, column in enumerate(answer["columnDefinitions"])
        if column.get("priority", 0) == 0
    ]
    head = ["NAMESPACE", *(name for _, name in columns)]
    rows = [
        [row["object"]["metadata"]["namespace"], *(_text(row["cells"][n]) for n, _ in columns)]
        for row in answer["rows"]
    ]
    return _aligned([head, *rows])


def _text(cell: object) -> str:
    return "" if cell is None else str(cell)


def _aligned(rows: Sequence[Sequence[str]]) -> str:
    widths = [max(len(row[n]) for row in rows) + _GAP for n in range(len(rows[0]))]
    padded = ("".join(map(str.ljust, row, widths)) for row in rows)
    return "\n".join(line.rstrip() for line in padded)
