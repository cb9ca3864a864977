"""Helpers that list and read manifest files, and that pick objects and fields out of them."""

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
    """Return whether `path` is a folder. Raises OSError if access to the path is denied."""
    return exists(path) and path.is_dir()


def is_absent(path: Path) -> bool:
    """Return whether `path` is known not to exist.

    If access to the path is denied, return False, so that the attempt to read it reports the error.
    """
    try:
        return not exists(path)
    except OSError:
        return False


def walk_files(
    folder: Path, is_excluded: Callable[[Path], bool] = lambda _: False, *, hidden: bool = False
) -> Iterator[Path]:
    """Yield the files in a folder and its subfolders, in a deterministic order.

    Names that begin with a dot are skipped unless `hidden` is true. Raises OSError if a folder
    cannot be read.
    """
    waiting = [folder]
    seen = set()
    while waiting:
        current = waiting.pop()
        real = os.path.realpath(current)
        # Visit each folder once, because symbolic links can form a cycle.
        if real in seen:
            continue
        seen.add(real)
        visible = (path for path in current.iterdir() if hidden or not path.name.startswith("."))
        paths = sorted(path for path in visible if not is_excluded(path))
        waiting += reversed([path for path in paths if is_dir(path)])
        # Yield broken symbolic links too, so that reading them reports an error. Skip special
        # files, because reading a FIFO could block forever.
        yield from (path for path in paths if not exists(path) or path.is_file())


def read_bytes(source: Path | BinaryIO, limit: int = MAX_MANIFEST_BYTES) -> bytes:
    """Return the content of a file or stream.

    Raises UnreadableError if reading fails or the content has more than `limit` bytes.
    """
    try:
        if isinstance(source, Path):
            with source.open("rb") as file:
                return read_bytes(file, limit)
        content = bytearray()
        while len(content) <= limit and (block := source.read(2**16)):
            content += block
    except OSError as error:
        raise UnreadableError(0, f"it cannot be read ({error.strerror})") from None
    if len(content) > limit:
        raise UnreadableError(0, f"it has more than {limit >> 20} MiB: split it")
    return bytes(content)


def contains(file: Path, pattern: re.Pattern[str]) -> bool:
    """Return whether a file contains a short ASCII pattern, without loading the whole file.

    This works for both UTF-8 and UTF-16. Raises UnreadableError if the file cannot be read.
    """
    try:
        with file.open("rb") as stream:
            tail = ""
            while block := stream.read(2**20):
                # Remove NUL bytes, so that ASCII text that is encoded as UTF-16 matches too.
                text = tail + block.replace(b"\0", b"").decode("latin-1")
                if pattern.search(text):
                    return True
                tail = text[-1024:]
    except OSError as error:
        raise UnreadableError(0, f"it cannot be read ({error.strerror})") from None
    return False


def archive_contains(file: Path, pattern: re.Pattern[str]) -> bool:
    """Return whether the decompressed content of a .tgz file may contain `pattern`.

    Also return True if the archive is damaged or too large, because a match cannot be ruled out.
    """
    try:
        with gzip.open(file) as stream:
            content = stream.read(MAX_MANIFEST_BYTES + 1)
    except (OSError, EOFError, zlib.error):
        return True
    return len(content) > MAX_MANIFEST_BYTES or bool(pattern.search(content.decode("latin-1")))


def decode_text(content: bytes) -> str:
    """Decode a file's content as UTF-8 or UTF-16. Raises UnreadableError if it is invalid."""
    try:
        return decoded(content)
    except UnicodeDecodeError as error:
        line = content.count(b"\n", 0, error.start) + 1
        raise UnreadableError(line, "a letter is not UTF-8: save the file as UTF-8") from None


def objects_in(value: object) -> Iterator[Fields]:
    """Yield the Kubernetes objects in a parsed document.

    A list of objects, such as a List or an LldapUserList, is replaced by its items.
    """
    if not isinstance(value, Fields):
        return
    if is_list(value) and isinstance(value["items"], list):
        for item in value["items"]:
            yield from objects_in(item)
    else:
        yield value


def is_list(body: Fields) -> bool:
    """Return whether `body` is meant as a list of objects, whose `items` kubectl applies.

    A manifest with both `items` and `spec` counts as a list only if its kind ends in `List`.
    """
    return "items" in body and ("spec" not in body or str(body.get("kind")).endswith("List"))


def mapping_in(fields: dict[str, Any], name: str) -> dict[str, Any]:
    """Return `fields[name]` if it is a mapping, and otherwise an empty mapping."""
    value = fields.get(name)
    return value if isinstance(value, dict) else {}


def list_in(fields: dict[str, Any], name: str) -> list[Any]:
    """Return `fields[name]` if it is a list, and otherwise an empty list."""
    value = fields.get(name)
    return value if isinstance(value, list) else []


def is_encrypted(body: Fields) -> bool:
    """Return whether the manifest was encrypted with SOPS, which adds a `sops` mapping."""
    return isinstance(body.get("sops"), dict)
