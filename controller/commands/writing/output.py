"""Writes manifests as a stream of documents, or as one file per object."""

import io
import os
import re
import stat
from collections import defaultdict
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Final, TextIO

from controller.api import KINDS, LLDAP_GROUP, LLDAP_USER, InvalidSpec
from controller.api.specs import find_violations
from controller.commands.reading.files import is_encrypted, objects_in
from controller.commands.reading.variables import find_variables
from controller.commands.terminal.words import counted, list_names
from controller.commands.writing.editing import edit_document
from controller.commands.writing.existing import FOLDERS, Existing, File, Written
from controller.commands.writing.leftovers import note_new_files, note_stale_files
from controller.commands.writing.manifest import SECRET, Manifest
from controller.commands.writing.manifests import Content
from controller.commands.writing.merging import Merger
from controller.commands.writing.placeholders import has_placeholder
from controller.commands.writing.report import Report

_SPECS: Final = {kind.kind: kind.spec for kind in KINDS}
_SUFFIX: Final = ".yaml"
OBJECT_NAME: Final = re.compile(r"[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?")
_ONLY_OWNER: Final = 0o600
_EVERYBODY: Final = 0o644
_ENCRYPTED: Final = "the file is encrypted: change it with sops"
_NOT_EDITABLE: Final = "it cannot be edited in place, as with anchors: change it by hand"

_Updates = Sequence[tuple[Written, Manifest]]


class OutputError(Exception):
    """The manifests could not be written; names the file or the folder."""


def print_documents(manifests: Sequence[Manifest], stream: TextIO) -> None:
    """Print the manifests as documents of one stream. Raises OutputError."""
    if isinstance(stream, io.TextIOWrapper):
        stream.reconfigure(encoding="utf-8")  # whatever the locale
    try:
        stream.writelines(manifest.text() for manifest in manifests)
        stream.flush()
    except OSError as error:
        raise OutputError(f"standard output: {error.strerror}") from None


class Folder:
    """Writes `NAMESPACE/KIND/NAME.yaml` below a path, and skips files that would not change."""

    def __init__(self, path: Path, instance: str, report: Report, *, dry_run: bool = False) -> None:
        """Reads what is there. Raises OutputError."""
        self.dry_run = dry_run
        self._path = path
        self._report = report
        try:
            self.existing = Existing(path, instance)
        except OSError as error:
            raise OutputError(f"{error.filename}: {error.strerror}") from None

    def check(self) -> None:
        """Create the folder, to fail before lldap is read. Raises OutputError."""
        try:
            self._path.mkdir(parents=True, exist_ok=True)
        except OSError as error:
            raise OutputError(f"{self._path}: {error.strerror}") from None
        if not os.access(self._path, os.W_OK | os.X_OK):
            raise OutputError(f"{self._path}: no file can be made there")

    def write(self, manifests: Sequence[Manifest], content: Content) -> None:
        """Write what is new or differs, or only say so. Raises OutputError."""
        merger = Merger(content)
        created: dict[Path, Manifest] = {}
        updates: dict[File, list[tuple[Written, Manifest]]] = defaultdict(list)
        for manifest in manifests:
            path = self._path_of(manifest)
            if written := self.existing.find(manifest.body, manifest.namespace):
                updates[written.file].append((written, manifest))
            elif path in self.existing.files:
                self._report_occupied(self.existing.files[path], manifest)
            else:
                created[path] = manifest
        texts = {file: self._updated_text(file, each, merger) for file, each in updates.items()}
        changed = {file: text for file, text in texts.items() if text is not None}
        if not self.dry_run:
            for path, manifest in created.items():
                write_file(path, manifest.text().encode(), is_secret=manifest.kind == SECRET)
            for file, text in changed.items():
                is_secret = any(manifest.kind == SECRET for _, manifest in updates[file])
                write_file(file.path, file.encode(text), is_secret=is_secret)
        files = f"{counted(len(created), 'new file')} and {counted(len(changed), 'changed file')}"
        verb = "to write" if self.dry_run else "written"
        self._report.say(f"{files} {verb}, {len(texts) - len(changed)} as they were")
        note_new_files(created, self.existing, self._report)
        if changed:
            paths = list_names(sorted(str(file.path) for file in changed))
            self._report.note(f"changed to match lldap, also where you had edited: {paths}")
        note_stale_files(manifests, content, self.existing, self._report)

    def add(self, manifest: Manifest) -> None:
        """Write one new file, and say what is left to do. Raises OutputError."""
        path = self._path_of(manifest)
        if hidden := self.existing.describe_hidden(
            manifest.kind, manifest.namespace, manifest.name
        ):
            raise OutputError(hidden)
        if os.path.lexists(path):
            raise OutputError(f"{path}: it holds something else: rename or delete the file")
        if not self.dry_run:
            write_file(path, manifest.text().encode(), is_secret=False)
        note_new_files({path: manifest}, self.existing, self._report)

    def set_field(self, written: Written, name: str, value: object) -> bool:
        """Set one field of a spec as `edit` does, or remove it with None."""
        spec = {**written.body["spec"], name: value}
        if value is None:
            del spec[name]
        return self.edit(written, {**written.body, "spec": spec})

    def edit(self, written: Written, wanted: dict[str, Any]) -> bool:
        """Change an object in its file, and return whether it differed. Raises OutputError."""
        file, body = written.file, written.body
        if wanted == body:
            return False
        _require_readable(file)
        if is_encrypted(body):
            raise OutputError(f"{file.path}: {_ENCRYPTED}")
        for name, old in body["spec"].items():
            if isinstance(old, str) and has_placeholder(old) and wanted["spec"].get(name) != old:
                raise OutputError(f"{file.path}: spec.{name} is a variable: change its value")
        document = written.document
        text = edit_document(document, _with_objects(document.value, {id(body): wanted}))
        if text is None:
            raise OutputError(f"{file.path}:{document.line}: {_NOT_EDITABLE}")
        if not self.dry_run:
            whole = "".join(text if each is document else each.text for each in file.documents)
            write_file(file.path, file.encode(whole), is_secret=False)
        document.text = text
        body.update(wanted)
        return True

    def name_of(self, manifest: Manifest) -> str | None:
        """Return the name that the object has in this folder, or None if it has no usable one."""
        written = self.existing.find(manifest.body, manifest.namespace)
        if written is None:
            return None if self._path_of(manifest) in self.existing.files else manifest.name
        name = written.body["metadata"].get("name")
        if isinstance(name, str) and OBJECT_NAME.fullmatch(name):
            return name
        if manifest.kind in {LLDAP_USER.kind, LLDAP_GROUP.kind}:
            what = f"the invitation for {manifest.kind} {manifest.name}"
            why = f"its metadata.name in {written.file.path} is not a plain name: invite it by hand"
            self._report.left_out(what, why)
        return None

    def _path_of(self, manifest: Manifest) -> Path:
        return self._path / manifest.namespace / FOLDERS[manifest.kind] / (manifest.name + _SUFFIX)

    def _report_occupied(self, file: File, manifest: Manifest) -> None:
        if not manifest.comment:  # a Secret to fill in has been filled in, or sealed
            _require_readable(file)
            why = f"{file.path} holds something else, and stays: rename or delete the file"
            self._report.left_out(f"{manifest.kind} {manifest.name}", why)

    def _updated_text(self, file: File, updates: _Updates, merger: Merger) -> str | None:
        """Return the file's new text, or None if it stays as it is."""
        _require_readable(file)
        merged = {id(written.body): self._merge(written, each, merger) for written, each in updates}
        texts = []
        for document in file.documents:
            wanted = _with_objects(document.value, merged)
            is_same = wanted is document.value or wanted == document.value
            text = document.text if is_same else edit_document(document, wanted)
            if text is None:
                self._report.left_out(f"changes of {file.path}:{document.line}", _NOT_EDITABLE)
            texts.append(text or document.text)
        return None if texts == [each.text for each in file.documents] else "".join(texts)

    def _merge(self, written: Written, manifest: Manifest, merger: Merger) -> dict[str, Any]:
        what = f"changes of {manifest.kind} {manifest.name} in {written.file.path}"
        if manifest.kind != SECRET and (error := _mistake_in(written.body)):
            self._report.left_out(what, f"{error}; correct the file")
            return written.body
        merged, misfits = merger.merge(written.body, manifest)
        for path in misfits:
            why = f"{path} differs whatever its variable stands for: change the field by hand"
            self._report.left_out(what, why)
        if merged != written.body and is_encrypted(written.body):
            self._report.left_out(what, _ENCRYPTED)
            return written.body
        return merged


def _mistake_in(body: Mapping[str, Any]) -> InvalidSpec | None:
    """Return the first mistake of a spec that no variable explains."""
    unknown = dict(find_variables(body["spec"], "spec"))
    errors = find_violations(_SPECS[body["kind"]], body["spec"], "spec")
    return next((each for each in errors if each.field not in unknown), None)


def _require_readable(file: File) -> None:
    if file.error is not None:
        raise OutputError(f"{file.path}:{file.error.line or 1}: {file.error}")


def _with_objects(value: Any, merged: Mapping[int, object]) -> object:  # noqa: ANN401 - of a document
    """Replace a document's objects by those in `merged`, which is keyed by id()."""
    if id(value) in merged or not any(id(each) in merged for each in objects_in(value)):
        return merged.get(id(value), value)
    return {**value, "items": [_with_objects(item, merged) for item in value["items"]]}


def write_file(path: Path, content: bytes, *, is_secret: bool) -> None:
    """Replace a file in one step. Raises OutputError."""
    target = path.resolve()  # a link stays one
    temporary = target.with_name(f".{os.getpid()}.tmp")
    try:
        target.parent.mkdir(parents=True, exist_ok=True)
        mode = stat.S_IMODE(target.stat().st_mode) if target.exists() else _EVERYBODY
        flags = os.O_WRONLY | os.O_CREAT | os.O_TRUNC
        handle = os.open(temporary, flags, _ONLY_OWNER if is_secret else mode)
        try:
            with os.fdopen(handle, "wb") as file:
                file.write(content)
            temporary.replace(target)
        except BaseException:
            temporary.unlink(missing_ok=True)
            raise
    except OSError as error:
        raise OutputError(f"{path}: {error.strerror}") from None
