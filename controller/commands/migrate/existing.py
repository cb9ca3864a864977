"""Finds the manifests that an output folder has already, wherever people have moved them."""

import codecs
from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

from controller.api import API_VERSION, KINDS
from controller.commands.migrate.manifest import KINDS as KIND_WORDS
from controller.commands.migrate.manifest import SECRET
from controller.commands.reading.documents import Document, Fields, UnreadableError, read_documents
from controller.commands.reading.files import (
    SUFFIXES,
    decode_text,
    objects_in,
    read_bytes,
    walk_files,
)
from controller.configuration import values
from controller.kubernetes.cache import targets_of
from controller.kubernetes.resource import instance_of

FOLDERS: Final = {kind: f"{words.lower().replace(' ', '-')}s" for kind, words in KIND_WORDS.items()}
_ENCODINGS: Final = {
    codecs.BOM_UTF8: "utf-8",
    codecs.BOM_UTF16_LE: "utf-16-le",
    codecs.BOM_UTF16_BE: "utf-16-be",
}
_TARGETS: Final = {kind.kind: targets_of(kind) for kind in KINDS}


class File:
    """The documents of one file. With an `error` it must not be written."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.documents: list[Document] = []
        self._byte_order_mark = b""
        try:
            content = read_bytes(path)
            self._byte_order_mark = next(filter(content.startswith, _ENCODINGS), b"")
            self.documents = list(read_documents(decode_text(content)))
            self.error = next((each.error for each in self.documents if each.error), None)
        except UnreadableError as error:
            self.error = error

    def encode(self, text: str) -> bytes:
        """Encode a text as the file is encoded."""
        return self._byte_order_mark + text.encode(_ENCODINGS.get(self._byte_order_mark, "utf-8"))


@dataclass(frozen=True, slots=True, eq=False, repr=False)
class Written:
    """An object in a file."""

    file: File
    body: Fields

    @property
    def namespace(self) -> str:
        """The namespace, or "" if it is left to Kustomize, kubectl or a variable."""
        try:
            return values.namespace(str(self.body["metadata"].get("namespace") or ""))
        except ValueError:
            return ""


class Existing:
    """Finds an object by what it stands for in lldap, and a Secret by its name."""

    def __init__(self, folder: Path | None = None, instance: str = "") -> None:
        """Read the folder's manifests, if there is a folder. Raises OSError."""
        paths = walk_files(folder) if folder is not None and folder.is_dir() else ()
        self.files = {path: File(path) for path in paths if path.suffix.lower() in SUFFIXES}
        self._objects: dict[tuple[str, ...], list[Written]] = defaultdict(list)
        for file in self.files.values():
            for body in (each for part in file.documents for each in objects_in(part.value)):
                if _is_of_instance(body, instance):
                    self._objects[_identity(body)].append(Written(file, body))

    def find(self, body: Mapping[str, Any], namespace: str) -> Written | None:
        """Find the written form of a manifest, preferring its namespace and usual folder."""
        found = self._objects.get(_identity(body), [])
        if body["kind"] in {SECRET, "LldapMembership"}:  # they count only beside their user
            found = [each for each in found if each.namespace in {namespace, ""}]
        usual = FOLDERS[body["kind"]]
        return min(
            found,
            key=lambda each: (each.namespace != namespace, each.file.path.parent.name != usual),
            default=None,
        )


def _is_of_instance(body: Fields, instance: str) -> bool:
    metadata, kind = body.get("metadata"), str(body.get("kind"))
    if not isinstance(metadata, dict) or not isinstance(metadata.get("labels") or {}, dict):
        return False
    is_ours = body.get("apiVersion") == API_VERSION and kind in _TARGETS
    return kind == SECRET or (
        is_ours and isinstance(body.get("spec"), dict) and instance_of(body) == instance
    )


def _identity(body: Mapping[str, Any]) -> tuple[str, ...]:
    kind = body["kind"]
    if kind == SECRET:
        return kind, str(body["metadata"].get("name"))
    return kind, *_TARGETS[kind]({"spec": body["spec"]})
