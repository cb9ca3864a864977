"""From the paths of a command line to the objects of our kinds, and the Secrets beside them."""

import argparse
import os
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, BinaryIO, Final

from controller.api import API_VERSION, GROUP, KINDS
from controller.commands.reading.documents import Document, Fields, UnreadableError, read_documents
from controller.commands.reading.files import (
    SUFFIXES,
    decode_text,
    is_encrypted,
    objects_in,
    read_bytes,
    walk_files,
)
from controller.commands.validate.findings import FileObject, Findings, nearest
from controller.configuration import values
from controller.kubernetes.resource import Resource

KINDS_BY_NAME: Final = {kind.kind: kind for kind in KINDS}

_STDIN: Final = "<stdin>"
_TEMPLATES: Final = {
    "kustomization": "Kustomize is not run: to check what it builds, pipe that in and give -",
    "chart": "Helm is not run: to check what it renders, pipe that in and give -",
}


def add_path_arguments(parser: argparse.ArgumentParser) -> None:
    """The arguments that say which manifests are meant."""
    parser.add_argument(
        "paths",
        nargs="+",
        metavar="PATH",
        help=f"A file, a folder (all {', '.join(SUFFIXES)} below it), or - for standard input.",
    )
    parser.add_argument(
        "-n",
        "--namespace",
        type=values.namespace,
        default="default",
        metavar="NAME",
        help="Namespace of objects that name none. Default: default.",
    )


@dataclass(slots=True)
class Loaded:
    """What the files hold. Secrets are by `namespace/name`."""

    objects: list[FileObject] = field(default_factory=list)
    secrets: dict[str, FileObject] = field(default_factory=dict)
    encrypted_secrets: set[str] = field(default_factory=set)
    is_complete: bool = True
    """False if something could not be read: it may declare what seems to be missing."""


def load_objects(
    paths: Sequence[str], namespace: str, stdin: BinaryIO, findings: Findings
) -> Loaded:
    """Read all; what cannot be read is a mistake, and so is finding no object."""
    loader = _Loader(namespace, findings)
    files = {
        os.path.realpath(file): file for path in paths if path != "-" for file in loader.files(path)
    }
    for file in files.values():
        loader.read(str(file), file)
    if "-" in paths:
        loader.read(_STDIN, stdin)
    if loader.loaded.is_complete and not loader.loaded.objects:
        why = f"there is no object of the kinds {', '.join(KINDS_BY_NAME)}: give your manifests"
        findings.add(" ".join(_STDIN if path == "-" else path for path in paths), 0, why)
    return loader.loaded


class _Loader:
    def __init__(self, namespace: str, findings: Findings) -> None:
        self.loaded = Loaded()
        self._namespace = namespace
        self._findings = findings

    def files(self, path: str) -> Iterator[Path]:
        try:
            if not Path(path).is_dir():
                yield Path(path)
                return
            for file in walk_files(Path(path)):
                if file.suffix.lower() in SUFFIXES:
                    yield file
                if why := _remark_on(file):
                    self._findings.add(str(file), 0, why, is_warning=True)
        except OSError as error:
            self._unreadable(str(error.filename), 0, f"it cannot be read ({error.strerror})")

    def read(self, name: str, source: Path | BinaryIO) -> None:
        try:
            for document in read_documents(decode_text(read_bytes(source))):
                self._read_document(name, document)
        except UnreadableError as error:
            self._unreadable(name, error.line, str(error))

    def _unreadable(self, file: str, line: int, why: str) -> None:
        self.loaded.is_complete = False
        self._findings.add(file, line, why)

    def _read_document(self, file: str, document: Document) -> None:
        if document.error is not None:
            self._unreadable(file, document.error.line, str(document.error))
            return
        if GROUP in document.text:
            for line, key in document.repeated_keys:
                self._unreadable(
                    file, line, f"{key} is there twice: keep one, or write --- between objects"
                )
        if _hides_objects(document.value):
            why = "this is no object: write each one as a mapping, with --- between them"
            self._unreadable(file, document.line, why)
        for body in objects_in(document.value):
            self._read_object(FileObject(file, body, _resource(body, self._namespace)))

    def _read_object(self, found: FileObject) -> None:
        body, resource = found.body, found.resource
        if resource.kind == "SealedSecret" or (resource.kind == "Secret" and is_encrypted(body)):
            self.loaded.encrypted_secrets.add(resource.key)
        elif resource.kind == "Secret":
            self.loaded.secrets[resource.key] = found
        elif not _seems_ours(body):
            return
        elif is_encrypted(body):
            why = f"{found} is encrypted: pipe the output of sops --decrypt in"
            self._unreadable(found.file, found.line_of("sops"), why)
        elif resource.kind in KINDS_BY_NAME:
            self.loaded.objects.append(found)
        else:
            meant = nearest(resource.kind, KINDS_BY_NAME) or " or ".join(KINDS_BY_NAME)
            self._unreadable(
                found.file, found.line_of("kind"), f"{resource.key}: write kind: {meant}"
            )


def _remark_on(file: Path) -> str | None:
    if file.suffix.lower() in SUFFIXES:
        return _TEMPLATES.get(file.stem.lower())
    seems_one = any(suffix.lower() in SUFFIXES for suffix in file.suffixes)
    return f"it is not read, since its name ends in {file.suffix}" if seems_one else None


def _seems_ours(body: Fields) -> bool:
    """Also with a mistake in apiVersion or kind, or in the name of either."""
    return str(body.get("kind")).lower() in {kind.singular for kind in KINDS} or any(
        isinstance(value, str) and value.strip().startswith(f"{GROUP}/v") for value in body.values()
    )


def _hides_objects(value: object) -> bool:
    """Whether it has our objects in a form that kubectl does not take."""
    if isinstance(value, list):
        return any(
            isinstance(item, Fields) and "spec" in item and _seems_ours(item) for item in value
        )
    return isinstance(value, str) and API_VERSION in value


def _resource(body: Fields, namespace: str) -> Resource:
    given = mapping_in(body, "metadata")
    metadata: dict[str, Any] = {
        "name": str(given.get("name") or "?"),
        "namespace": str(given.get("namespace") or namespace),
    }
    for name in ("labels", "annotations"):
        if texts := mapping_in(given, name):
            metadata[name] = {key: str(text or "") for key, text in texts.items()}
    head = {"apiVersion": body.get("apiVersion"), "kind": body.get("kind")}
    return Resource({**head, "metadata": metadata, "spec": mapping_in(body, "spec")})


def mapping_in(fields: dict[str, Any], name: str) -> dict[str, Any]:
    """A field that should be a mapping; empty if it is none."""
    value = fields.get(name)
    return value if isinstance(value, dict) else {}
