"""Files and folders of manifests, and the objects in them."""

import os
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO, Final

from controller.commands.reading.documents import Fields, UnreadableError
from controller.configuration.values import decoded

MAX_MANIFEST_BYTES: Final = 64 * 2**20
SUFFIXES: Final = (".yaml", ".yml", ".json")


def walk_files(folder: Path) -> Iterator[Path]:
    """All that is below a folder and not hidden, in a fixed order. Raises OSError."""
    waiting, seen = [folder], set()
    while waiting:
        current = waiting.pop()
        real = os.path.realpath(current)
        if real in seen:  # links may lead in a circle
            continue
        seen.add(real)
        paths = sorted(path for path in current.iterdir() if not path.name.startswith("."))
        waiting += reversed([path for path in paths if path.is_dir()])
        # A link that leads nowhere is given too: reading it says so. A FIFO would never end.
        yield from (path for path in paths if path.is_file() or not path.exists())


def read_bytes(source: Path | BinaryIO) -> bytes:
    """The content of a file or stream. Raises UnreadableError."""
    try:
        if isinstance(source, Path):
            with source.open("rb") as file:
                return read_bytes(file)
        content = bytearray()
        while len(content) <= MAX_MANIFEST_BYTES and (block := source.read(2**16)):
            content += block
    except OSError as error:
        raise UnreadableError(0, f"it cannot be read ({error.strerror})") from None
    if len(content) > MAX_MANIFEST_BYTES:
        raise UnreadableError(0, f"it has more than {MAX_MANIFEST_BYTES >> 20} MiB: split it")
    return bytes(content)


def decode_text(content: bytes) -> str:
    """Text of UTF-8 or UTF-16. Raises UnreadableError."""
    try:
        return decoded(content)
    except UnicodeDecodeError as error:
        line = content.count(b"\n", 0, error.start) + 1
        raise UnreadableError(line, "a letter is not UTF-8: save the file as UTF-8") from None


def objects_in(value: object) -> Iterator[Fields]:
    """The value of a document, or the items of a List, however its kind is spelt."""
    if not isinstance(value, Fields):
        return
    if isinstance(value.get("items"), list) and "spec" not in value:
        for item in value["items"]:
            yield from objects_in(item)
    else:
        yield value


def is_encrypted(body: Fields) -> bool:
    """Whether SOPS has encrypted values of the object."""
    return isinstance(body.get("sops"), dict)
