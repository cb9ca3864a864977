"""Loads the lldap objects and the Secrets from the manifests given to `validate` or `plan`."""

import io
import os
import re
import shlex
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import BinaryIO, Final

from controller.api import KINDS
from controller.commands.reading.arguments import Inputs
from controller.commands.reading.documents import UnreadableError
from controller.commands.reading.files import (
    SUFFIXES,
    archive_contains,
    contains,
    is_dir,
    mapping_in,
    walk_files,
)
from controller.commands.reading.findings import (
    NAME_THE_NAMESPACE,
    FileObject,
    Level,
    ManifestFindings,
)
from controller.commands.reading.kustomizations import (
    FLUX_GROUP,
    KUSTOMIZATION_NAMES,
    Kustomization,
    Kustomizations,
    Unapplied,
)
from controller.commands.reading.kustomize import build_kustomization
from controller.commands.reading.manifests import (
    OUR_KINDS,
    SECRET_KINDS,
    Manifests,
    may_be_ours,
    read_manifests,
)

KINDS_BY_NAME: Final = {kind.kind: kind for kind in KINDS}

_STDIN: Final = "<stdin>"
_RELEVANT: Final = re.compile(
    f"{OUR_KINDS.pattern}|{SECRET_KINDS.pattern}|{re.escape(FLUX_GROUP)}v", OUR_KINDS.flags
)
_TEMPLATE: Final = re.compile(r"\{\{")


@dataclass(slots=True)
class Loaded:
    """The objects and Secrets in a command's input. Secrets are keyed by `namespace/name`."""

    objects: list[FileObject] = field(default_factory=list)
    secrets: dict[str, FileObject] = field(default_factory=dict)
    secret_manifests: list[FileObject] = field(default_factory=list)
    """Every unencrypted Secret manifest, whereas `secrets` has only the last one of each name."""
    hidden_secrets: dict[str, str] = field(default_factory=dict)
    """The Secrets whose values cannot be read, such as encrypted ones, each with the reason."""
    unread: list[str] = field(default_factory=list)
    """Paths that may define more lldap objects, such as a Helm chart or a file with invalid YAML.

    If there are any, `validate` does not report a reference to an undefined name as a mistake.
    """
    skipped: dict[str, str] = field(default_factory=dict)
    """The files whose lldap objects may have been skipped, such as hidden files, with the reason.

    Other documents of such a file may have been loaded. An --exclude pattern, a Helm template or a
    parse error does not put a file here.
    """
    unapplied: dict[str, Unapplied] = field(default_factory=dict)
    """The files that were read but that Flux or Kustomize may never apply, each with the reason.

    This stays empty if a kustomization may change lldap objects. In that case, a warning asks the
    user to check the output of the build.
    """
    needs_build: bool = False
    """Whether the findings ask the user to check a Kustomize, Flux or Helm build instead."""


def load_objects(
    inputs: Inputs, stdin: BinaryIO, findings: ManifestFindings, *, may_be_empty: bool = False
) -> Loaded:
    """Read the files, Kustomize builds and standard input that `inputs` selects.

    Problems are added to `findings`. An input without any lldap object is a problem too, unless
    `may_be_empty` is true. That problem is not reported in addition to a mistake, or to a request
    for a Kustomize or Helm build.
    """
    loader = _Loader(inputs, findings)
    loader.read_files()
    for folder in inputs.kustomize:
        loader.read_build(folder)
    if "-" in inputs.paths:
        loader.add(read_manifests(_STDIN, stdin, inputs))
    loaded = loader.finish()
    if not (loaded.objects or may_be_empty or loaded.needs_build or findings.count()):
        why = f"there is no object of the kinds {', '.join(KINDS_BY_NAME)}: give your manifests"
        names = (_STDIN if path == "-" else path for path in (*inputs.paths, *inputs.kustomize))
        level = Level.WARNING if loader.has_left_out else Level.MISTAKE
        findings.add(" ".join(names), 0, why, level)
    return loaded


class _Loader:
    """Selects the relevant input files, and collects their lldap objects and Secrets."""

    def __init__(self, inputs: Inputs, findings: ManifestFindings) -> None:
        self.has_left_out = False
        """Whether a path was excluded or reported as not checked, so objects may be missing."""
        self._loaded = Loaded()
        self._inputs = inputs
        self._findings = findings
        self._by_real_path: dict[Path, Manifests] = {}
        self._unreadable_secrets: list[tuple[str, str]] = []

    def read_files(self) -> None:
        """Read the input files and folders, skipping Kustomize patches and unrelated files."""
        kustomizations = Kustomizations(self._objects_in)
        files = {}
        listed = self._list_files()
        self._name_hidden_files(listed)
        for real, file in listed.items():
            if file.name in KUSTOMIZATION_NAMES:
                kustomizations.add_file(file)
            else:
                files[real] = self._by_real_path[real] = self._read_file(file)
        others = {r for r, m in files.items() if not (m.objects or m.flux_kustomizations)}
        relevant = [real for real in listed if real not in others]
        for manifests in files.values():
            for spec in manifests.flux_kustomizations:
                kustomizations.add_flux(Path(manifests.name), spec, relevant)
        for patch in kustomizations.patch_files():
            files.pop(patch, None)
        if changing := kustomizations.mark_changes({r: m.objects for r, m in files.items()}):
            self._ask_for_build(changing)
        else:
            found = kustomizations.find_unapplied([r for r, m in files.items() if m.objects])
            self._warn_of_unapplied({files[real].name: each for real, each in found.items()})
        kustomizations.mark_builds({r: m.secret_manifests for r, m in files.items()})
        for manifests in files.values():
            self.add(manifests)
        if any(m.objects for real, m in self._by_real_path.items() if real not in listed):
            self._loaded.unread += [each.file for each in changing[:1]]

    def read_build(self, folder: str) -> None:
        """Build `folder` with Kustomize and read the resulting manifests."""
        name = f"<kustomize {folder}>"
        try:
            built = io.BytesIO(build_kustomization(folder, self._inputs.pipe_from))
        except UnreadableError as error:
            self._unreadable(folder, 0, str(error))
        else:
            self.add(read_manifests(name, built, self._inputs))

    def add(self, manifests: Manifests) -> None:
        """Add the objects and Secrets of one file or stream, and report its parse errors."""
        self._loaded.objects += manifests.objects
        self._loaded.secrets |= {each.resource.key: each for each in manifests.secret_manifests}
        self._loaded.secret_manifests += manifests.secret_manifests
        self._loaded.hidden_secrets |= manifests.hidden_secrets
        self._unreadable_secrets += [(manifests.name, text) for text in manifests.broken_secrets]
        for line, why in manifests.errors:
            self._unreadable(manifests.name, line, why)
        for line in manifests.embedded:
            why = "it holds lldap objects as values: pipe in what Helm or your tool makes of them"
            self._not_checked(manifests.name, line, why)

    def finish(self) -> Loaded:
        """Report the fields that cannot be checked, and return the loaded objects and Secrets."""
        loaded = self._loaded
        for each in loaded.objects:
            for path, variables in each.unknown.items():
                if variables:
                    self._findings.not_checked(each, path, f"it has the variable {variables}")
            if each.is_namespace_assumed and each.knows("metadata.namespace"):
                why = f"{each.resource.namespace} is assumed. {NAME_THE_NAMESPACE}"
                self._findings.not_checked(each, "metadata.namespace", why)
            if self._unreadable_secrets:
                self._find_unreadable_secret(each)
        return loaded

    def _find_unreadable_secret(self, user: FileObject) -> None:
        name = mapping_in(user.resource.spec, "passwordSecretRef").get("name")
        key = f"{user.resource.namespace}/{name}"
        if not name or key in self._loaded.secrets:
            return
        named = re.compile(rf"name[\"']?:\s*[\"']?{re.escape(str(name))}(?![\w.-])")
        for file, text in self._unreadable_secrets:
            if named.search(text):
                self._loaded.hidden_secrets[key] = (
                    f"{file} may hold the Secret, and is not valid YAML"
                )

    def _list_files(self) -> dict[Path, Path]:
        """Return the input files, keyed by their symlink-resolved path to remove duplicates."""
        files = (file for path in self._given() for file in self._walk(path))
        return {Path(os.path.realpath(file)): file for file in files}

    def _given(self) -> list[Path]:
        paths = (Path(path) for path in self._inputs.paths if path != "-")
        return [path for path in paths if not self._is_excluded(path)]

    def _is_excluded(self, path: Path) -> bool:
        is_excluded = self._inputs.is_excluded(path)
        self.has_left_out |= is_excluded
        return is_excluded

    def _name_hidden_files(self, listed: Collection[Path]) -> None:
        """Report hidden files that seem to contain lldap objects as not checked.

        A folder's hidden files are not loaded, because they usually belong to another tool. kubectl
        does apply hidden manifests, however, so the user needs to know that they were skipped.
        """

        def is_skipped(path: Path) -> bool:
            return path.name == ".git" or self._inputs.is_excluded(path) or not _can_walk(path)

        for folder in filter(os.path.isdir, self._given()):
            # Ignore read errors here, because `_walk` has already reported unreadable folders
            # that are not hidden.
            with suppress(OSError):
                for file in walk_files(folder, is_skipped, hidden=True):
                    is_new = file.suffix in SUFFIXES and Path(os.path.realpath(file)) not in listed
                    if is_new and may_be_ours(file):
                        why = "hidden files are not read: give its path, or --exclude it"
                        self._not_checked(str(file), 0, why)

    def _walk(self, path: Path) -> Iterator[Path]:
        try:
            if not is_dir(path):
                yield path
                return
            for file in walk_files(path, self._is_excluded):
                if file.suffix.lower() in SUFFIXES or file.name in KUSTOMIZATION_NAMES:
                    yield file
                elif _chart_of(file) and file.name != "NOTES.txt":
                    # Helm renders the files in `templates` whatever their extension is.
                    yield file
                elif file.suffix == ".tgz" and (file.parent.parent / "Chart.yaml").is_file():
                    if archive_contains(file, OUR_KINDS):
                        self._ask_for_helm(file.parent.parent)
                elif any(suffix.lower() in SUFFIXES for suffix in file.suffixes):
                    self._warn_of_suffix(file)
        except OSError as error:
            why = f"it cannot be read ({error.strerror}): fix that, or give --exclude"
            self._unreadable(str(error.filename), 0, why)

    def _warn_of_suffix(self, file: Path) -> None:
        if may_be_ours(file):
            why = f"it is not read, since its name ends in {file.suffix}: rename or --exclude it"
            self._findings.add(str(file), 0, why, Level.WARNING)
            self._loaded.skipped[str(file)] = "only .yaml, .yml and .json files are read"

    def _read_file(self, file: Path) -> Manifests:
        name = str(file)
        # A pipe such as `<(helm template)` can be read only once, so parse it without first
        # searching it for relevant kinds.
        if not file.is_file():
            return read_manifests(name, file, self._inputs)
        try:
            if not contains(file, _RELEVANT):
                return Manifests(name)
            is_ours = contains(file, OUR_KINDS)
            if is_ours and (chart := _chart_of(file)) and contains(file, _TEMPLATE):
                self._ask_for_helm(chart)
                return Manifests(name)
        except UnreadableError as error:
            return Manifests(name, errors=[(0, f"{error}: fix that, or give --exclude")])
        manifests = read_manifests(name, file, self._inputs)
        if not is_ours and not manifests.objects:
            manifests.errors.clear()
        return manifests

    def _objects_in(self, real: Path) -> Sequence[FileObject]:
        if real not in self._by_real_path:
            if self._inputs.is_excluded(real):
                return ()
            self._by_real_path[real] = self._read_file(real)
        return self._by_real_path[real].objects

    def _ask_for_build(self, changing: list[Kustomization]) -> None:
        first = min(changing, key=lambda each: not each.is_flux)
        others = f" and {len(changing) - 1} more" if len(changing) > 1 else ""
        folder = Path(first.file).parent
        pipe_from = self._inputs.pipe_from
        advice = (
            "-k does not apply a Flux Kustomization. Pipe in Flux's build: "
            + pipe_from("flux build kustomization NAME --path", os.path.relpath(first.folder))
            if first.is_flux
            else f"Give -k with the folder that you apply, such as -k {shlex.quote(str(folder))}, "
            f"or pipe in your own build: {pipe_from('kubectl kustomize', folder)}"
        )
        why = (
            f"this kustomization{others} may change, add or leave out lldap objects, and what "
            f"would change is not checked. {advice}"
        )
        self._findings.add(first.file, 0, why, Level.WARNING)
        self._loaded.needs_build = True

    def _warn_of_unapplied(self, files: dict[str, Unapplied]) -> None:
        self._loaded.unapplied = files
        first = {each: file for file, each in reversed(files.items())}
        for each, count in Counter(files.values()).items():
            if not each.only_with_flux:
                others = f", like {count - 1} more," if count > 1 else ""
                why = (
                    f"this file{others} may not be applied: {each.why}. Add what is missing to a "
                    "kustomization's resources, or give only the folder that you apply"
                )
                self._findings.add(first[each], 0, why, Level.WARNING)

    def _ask_for_helm(self, chart: Path) -> None:
        why = (
            "the lldap objects of this chart are not checked. Give --exclude, or pipe in Helm's "
            f"build with your values: {self._inputs.pipe_from('helm template', chart)}"
        )
        self._findings.add(str(chart), 0, why, Level.WARNING)
        self._loaded.unread.append(str(chart))
        self._loaded.needs_build = True

    def _not_checked(self, file: str, line: int, why: str) -> None:
        self._findings.add(file, line, why, Level.NOT_CHECKED)
        self._loaded.unread.append(file)
        self._loaded.skipped[file] = why
        self.has_left_out = True

    def _unreadable(self, file: str, line: int, why: str) -> None:
        self._loaded.unread.append(file)
        self._findings.add(file, line, why)


def _can_walk(path: Path) -> bool:
    """Return whether `walk_files` can visit `path` without an error, which would end the walk."""
    try:
        if is_dir(path):
            next(path.iterdir(), None)
    except OSError:
        return False
    return True


def _chart_of(file: Path) -> Path | None:
    """Return the Helm chart's folder if `file` is below a chart's `templates`, or else None."""
    charts = (folder.parent for folder in file.parents if folder.name == "templates")
    return next((chart for chart in charts if (chart / "Chart.yaml").is_file()), None)
