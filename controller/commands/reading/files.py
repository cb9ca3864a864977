"""Files and folders of manifests, and the objects in them."""

import gzip
import os
import re
import zlib
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, BinaryIO, Final

from controller.commands.reading.documents import Fields, UnreadableError
from controller.configuration.values import decoded, exists

MAX_MANIFEST_BYTES: Final = 64 * 2**20
SUFFIXES: Final = (".yaml", ".yml", ".json")


def is_dir(path: Path) -> bool:
    """Return whether a path is a folder. Raises OSError for a path without access."""
    return exists(path) and path.is_dir()


def is_absent(path: Path) -> bool:
    """Return whether nothing is there. A path without access is left for its reader to report."""
    try:
        return not exists(path)
    except OSError:
        return False


def walk_files(
    folder: Path, is_excluded: Callable[[Path], bool] = lambda _: False, *, hidden: bool = False
) -> Iterator[Path]:
    """Yield the files below a folder in a fixed order, `hidden` ones if asked. Raises OSError."""
    waiting, seen = [folder], set()
    while waiting:
        current = waiting.pop()
        real = os.path.realpath(current)
        if real in seen:  # links may lead in a circle
            continue
        seen.add(real)
        visible = (path for path in current.iterdir() if hidden or not path.name.startswith("."))
        paths = sorted(path for path in visible if not is_excluded(path))
        waiting += reversed([path for path in paths if is_dir(path)])
        # A link that leads nowhere is given too: reading it says so. A FIFO would never end.
        yield from (path for path in paths if not exists(path) or path.is_file())


def read_bytes(source: Path | BinaryIO) -> bytes:
    """Read a file or stream. Raises UnreadableError."""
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


def contains(file: Path, pattern: re.Pattern[str]) -> bool:
    """Search a file of any size and encoding for a short ASCII pattern. Raises UnreadableError."""
    try:
        with file.open("rb") as stream:
            tail = ""
            while block := stream.read(2**20):
                text = tail + block.replace(b"\0", b"").decode("latin-1")  # UTF-16 has NULs.
                if pattern.search(text):
                    return True
                tail = text[-1024:]
    except OSError as error:
        raise UnreadableError(0, f"it cannot be read ({error.strerror})") from None
    return False


def archive_contains(file: Path, pattern: re.Pattern[str]) -> bool:
    """Search a .tgz file. One that is damaged or too large to search may contain anything."""
    try:
        with gzip.open(file) as stream:
            content = stream.read(MAX_MANIFEST_BYTES + 1)
    except (OSError, EOFError, zlib.error):
        return True
    return len(content) > MAX_MANIFEST_BYTES or bool(pattern.search(content.decode("latin-1")))


def decode_text(content: bytes) -> str:
    """Decode UTF-8 or UTF-16. Raises UnreadableError."""
    try:
        return decoded(content)
    except UnicodeDecodeError as error:
        line = content.count(b"\n", 0, error.start) + 1
        raise UnreadableError(line, "a letter is not UTF-8: save the file as UTF-8") from None


def objects_in(value: object) -> Iterator[Fields]:
    """Yield the object of a document, or the items of a List, however its kind is spelt."""
    if not isinstance(value, Fields):
        return
    if is_list(value) and isinstance(value["items"], list):
        for item in value["items"]:
            yield from objects_in(item)
    else:
        yield value


def is_list(body: Fields) -> bool:
    """Return whether kubectl applies the items of a mapping instead of the mapping itself."""
    return "items" in body and ("spec" not in body or str(body.get("kind")).endswith("List"))


def mapping_in(fields: dict[str, Any], name: str) -> dict[str, Any]:
    """Return a field that should be a mapping, or an empty mapping if it is not one."""
    value = fields.get(name)
    return value if isinstance(value, dict) else {}


def list_in(fields: dict[str, Any], name: str) -> list[Any]:
    """Return a field that should be a list, or an empty list if it is not one."""
    value = fields.get(name)
    return value if isinstance(value, list) else []


def is_encrypted(body: Fields) -> bool:
    """Return whether SOPS has encrypted values of the object."""
    return isinstance(body.get("sops"), dict)
