"""Works out which lldap objects a kustomization may change, without running Kustomize.

The analysis is conservative. If a kustomization in the input may change a field, the field's value
is not checked. The user is advised to check the real build instead, for example with `-k`.

The commands that write manifests also use this module, to predict the namespace and name that an
object gets and to find the patches that apply to it.
"""

import os
import re
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any, Final

from controller.api import GROUP
from controller.commands.reading.documents import UnreadableError, read_documents
from controller.commands.reading.files import decode_text, list_in, mapping_in, read_bytes
from controller.commands.reading.findings import FileObject

KUSTOMIZATION_NAMES: Final = ("kustomization.yaml", "kustomization.yml", "Kustomization")
FLUX_GROUP: Final = "kustomize.toolkit.fluxcd.io/"
RENAMING: Final = ("namePrefix", "nameSuffix")

_INCLUDES: Final = ("resources", "bases", "components")
_PATCHES: Final = ("patches", "patchesStrategicMerge", "patchesJson6902")
_METADATA_BY_FIELD: Final = {
    "namePrefix": "metadata.name",
    "nameSuffix": "metadata.name",
    "labels": "metadata.labels",
    "commonLabels": "metadata.labels",
    "commonAnnotations": "metadata.annotations",
    "commonMetadata": "metadata.labels",
}
_EVERYTHING: Final = ("metadata", "spec")


@dataclass(frozen=True, slots=True, eq=False)
class Kustomization:
    """A parsed kustomization.yaml, or the spec of a Flux Kustomization.

    `folder` is the folder that it builds, with symbolic links resolved.
    """

    file: str
    folder: Path
    fields: dict[str, Any]
    is_flux: bool = False

    def locate(self, name: object) -> Path:
        """Resolve a path that is relative to the kustomization's folder, following symlinks."""
        return Path(os.path.realpath(self.folder / str(name).replace("\0", "")))


@dataclass(frozen=True, slots=True)
class Unapplied:
    """The reason why Flux or Kustomize may never apply an input file to the cluster."""

    why: str
    only_with_flux: bool = False
    """Whether the only problem is that the file is outside the path of every Flux Kustomization.

    This matters only for objects that Flux manages, because another tool may apply the file.
    """


@dataclass(frozen=True, slots=True)
class _Rewrite:
    """A patch, replacement, transformer or Secret generator of a kustomization.

    `target` selects the objects that it may change. An empty `target` selects every object.
    """

    file: Path
    target: dict[str, Any]
    content: object = None


class Kustomizations:
    """The kustomizations in a command's input files, or in the repository that it writes to.

    Further kustomizations are read when they are needed, for example from an included folder or
    from a parent folder.
    """

    def __init__(self, read_objects: Callable[[Path], Sequence[FileObject]]) -> None:
        """Create an empty collection of kustomizations.

        `read_objects` returns the lldap objects in a file. It is also called for files that a
        kustomization includes but that the user did not pass to the command.
        """
        self._read_objects = read_objects
        self._by_folder: dict[Path, Kustomization | None] = {}
        self._given: list[Kustomization] = []
        self._flux_files: set[Path] = set()
        self._paths: dict[Kustomization, dict[Path, None]] = {}
        self._files: dict[Kustomization, list[Path]] = {}
        self._below = cache(self._find_below)
        self._rewrites = cache(lambda each: list(_rewrites(each)))

    def add_file(self, file: Path) -> None:
        """Read a kustomization.yaml and add it to the collection."""
        folder = Path(os.path.realpath(file.parent))
        self._given.append(found := _read(file, folder))
        self._by_folder[folder] = found

    def add_flux(self, file: Path, spec: dict[str, Any], inputs: Iterable[Path]) -> None:
        """Add the Flux Kustomization that is defined in `file`.

        Its `spec.path` is relative to the repository root, which is not known here. The path is
        therefore tried against each parent folder of `file`, nearest first. If it exists in none of
        them, the Kustomization is ignored.
        """
        real = Path(os.path.realpath(file))
        self._flux_files.add(real)
        path = str(spec.get("path") or "").replace("\0", "").lstrip("/")
        folder = next((root / path for root in real.parents if os.path.isdir(root / path)), None)  # noqa: PTH112 - unlike Path.is_dir, never raises
        if folder is not None:
            folder = Path(os.path.realpath(folder))
            below = [] if self._in(folder) else self._scan(folder, inputs)
            fields = {"resources": below or [folder], "namespace": spec.get("targetNamespace")}
            self._given.append(Kustomization(str(file), folder, spec | fields, is_flux=True))

    def add_flux_file(self, file: Path) -> None:
        """Read a file and add each Flux Kustomization that it defines."""
        for body in _mappings(_values(file)):
            if str(body.get("apiVersion")).startswith(FLUX_GROUP):
                self.add_flux(file, mapping_in(body, "spec"), ())

    def _scan(self, folder: Path, inputs: Iterable[Path]) -> list[Path]:
        """Return the input paths that Flux applies from a folder that has no kustomization.yaml.

        Flux takes each YAML file, except that a subfolder with a kustomization is taken as a whole.
        """
        found = []
        for file in (each for each in inputs if each.is_relative_to(folder)):
            above = (folder / each for each in reversed(file.relative_to(folder).parents))
            if inner := next(filter(self._in, above), None):
                found.append(inner)
            elif file.suffix in {".yaml", ".yml"}:
                found.append(file)
        return list(dict.fromkeys(found))

    def find_unapplied(self, files: Collection[Path]) -> dict[Path, Unapplied]:
        """Return the `files` that Flux or Kustomize may never apply, each with the reason.

        If the input has Flux Kustomizations, a file counts as applied only if Flux reaches it.
        Otherwise a file is returned if it lies below the folder of a top-level kustomization.yaml,
        but no top-level kustomization includes it, directly or indirectly.
        """
        flux = [each for each in self._given if each.is_flux]
        plain = {each.folder: each for each in self._given if not each.is_flux}
        tops = [each for each in plain.values() if plain.keys().isdisjoint(each.folder.parents)]
        built = {file for each in tops for file in self._files_of(each)}
        reached = self._reached_by(flux)
        found = {}
        for file in (each for each in files if each not in reached):
            if above := [each for each in flux if file.is_relative_to(each.folder)]:
                owner = max(above, key=lambda each: len(each.folder.parts))
                is_listed = file in self._paths_of(owner)
                what = "is in no kustomization's resources" if is_listed else "does not reach it"
                found[file] = Unapplied(f"the Flux Kustomization in {owner.file} {what}")
            elif file not in built and (top := [e for e in tops if file.is_relative_to(e.folder)]):
                found[file] = Unapplied(f"{top[0].file} does not include it")
            elif flux:
                why = "no Flux Kustomization of the input reaches it"
                found[file] = Unapplied(why, only_with_flux=True)
        return found

    def _reached_by(self, flux: Sequence[Kustomization]) -> set[Path]:
        """Return the paths that Flux applies through the Flux Kustomizations in `flux`.

        A Flux Kustomization counts only if the file that defines it is applied too. That file is
        taken to be applied in three cases:

        - The Flux Kustomization includes its own file.
        - The file lies outside the folders of the other Flux Kustomizations. If there is any
          kustomization.yaml above the file, at least one must include it.
        - Another Flux Kustomization that counts includes the file.
        """
        files = {each: Path(os.path.realpath(each.file)) for each in flux}
        folders = {each.folder for each in flux}
        waiting = [
            each
            for each, file in files.items()
            if file in self._paths_of(each)
            or ((folders - {each.folder}).isdisjoint(file.parents) and not self.lacking(file))
        ]
        reached: set[Path] = set()
        while waiting:
            new = self._paths_of(waiting.pop()).keys() - reached
            reached |= new
            waiting += [each for each, file in files.items() if file in new]
        return reached

    def patch_files(self) -> set[Path]:
        """Return the files that kustomizations use only as patches, and not as resources."""
        reached = {each for given in self._given for each in self._below(given)}
        patches = {
            each.locate(name)
            for each in reached
            for patch in _patches(each)
            if (name := patch.get("path"))
        }
        return patches.difference(*(self._files_of(each) for each in self._given))

    def mark_changes(self, inputs: Mapping[Path, Sequence[FileObject]]) -> list[Kustomization]:
        """Add the fields that a Kustomize build may change to each object's `unknown` fields.

        Return the kustomizations that may change, add or leave out lldap objects.
        """
        changing = {}
        for given in self._given:
            files = self._files_of(given)
            objects = [each for file in files for each in self._read_objects(file)]
            if any(file not in inputs and self._read_objects(file) for file in files):
                changing[given] = True
            for component in self._components(given):
                for each, paths in _changes(component, objects):
                    each.unknown.update(dict.fromkeys(paths, ""))
                    changing[given] = True
            if not objects and any(_names_our_kind(each.target) for each in _rewrites(given)):
                # The kustomization patches lldap objects but includes none from local files,
                # so the objects presumably come from a remote base or a Helm chart.
                changing[given] = True
            for each in objects:
                each.builds.add(given.file)
        # An unlisted file below a kustomization may be a patch, so mark all its fields as unknown.
        # Objects with the same name in separate overlays may end up in different namespaces.
        for doubts, paths in (
            (self._unlisted(inputs), _EVERYTHING),
            (self._alternatives(inputs), ["metadata.namespace"]),
        ):
            for given, doubtful in doubts:
                for each in doubtful:
                    each.unknown.update(dict.fromkeys(paths, ""))
                changing[given] = True
        return list(changing)

    def mark_builds(self, secrets: Mapping[Path, Sequence[FileObject]]) -> None:
        """Fill in `builds` of each file's Secrets, as `mark_changes` does for lldap objects."""
        for given in self._given:
            for each in (each for file in self._files_of(given) for each in secrets.get(file, ())):
                each.builds.add(given.file)

    def lacking(self, file: Path) -> Kustomization | None:
        """Return the kustomization that omits `file` from its `resources`.

        Look at the kustomizations in the file's folder and its parent folders, and return the
        nearest. Return None if these folders have no kustomization, or if one of their
        kustomizations already includes the file.
        """
        above = list(self._above(file.parent))
        is_listed = any(file in self._paths_of(each) for each in above)
        return above[0] if above and not is_listed else None

    def find_settings(self, field: str, folder: Path) -> list[Kustomization]:
        """Return the kustomizations that set `field`, such as `namespace`, for files in `folder`.

        If several nested kustomizations set the field, only the outermost is returned. The result
        has several entries if several overlays include the folder and set the field.
        """
        above = list(self._above(folder))
        around = (e for e in self._given if e.is_flux and folder.is_relative_to(e.folder))
        flux = max(around, key=lambda each: len(each.folder.parts), default=None)
        if flux and flux.fields.get(field) and not self._in(flux.folder):
            return [flux]
        setting = (e for e in dict.fromkeys([*above, *self._given]) if e.fields.get(field))
        found = [each for each in setting if above and above[0] in self._below(each)]
        return [each for each in found if not any(each in self._below(e)[1:] for e in found)]

    def find_applied_names(self, folder: Path, name: str) -> set[str]:
        """Return the names that an object in `folder` gets after `namePrefix` and `nameSuffix`.

        There can be several names, because each overlay that includes the folder may rename the
        object differently.
        """
        above = list(self._above(folder))
        around = (e for e in self._given if e.is_flux and folder.is_relative_to(e.folder))
        flux = max(around, key=lambda each: len(each.folder.parts), default=None)
        # If a Flux Kustomization's path has no kustomization.yaml, Flux scans the subfolders
        # itself. The Flux Kustomization then includes `folder` without listing it.
        scanning = flux if flux and not self._in(flux.folder) else None
        nearest = next(iter(above), scanning)
        if nearest is None:
            return {name}
        return set(self._rename(name, (nearest,), {*above, *self._given}, scanning))

    def _rename(
        self,
        name: str,
        chain: tuple[Kustomization, ...],
        known: Collection[Kustomization],
        scanning: Kustomization | None,
    ) -> Iterator[str]:
        """Yield the final names of an object after all kustomizations have renamed it.

        Apply the prefix and suffix of the last kustomization in `chain`, then recurse into each
        kustomization that includes it.
        """
        current = chain[-1]
        parents: list[Kustomization | None] = [
            each
            for each in known
            if each not in chain and not current.is_flux
            if current in map(self._in, _included(each, _INCLUDES))
        ]
        if not parents and scanning and scanning not in chain:
            parents = [scanning]
        for parent in parents or [None]:
            # A prefix or suffix in a Flux Kustomization replaces the one in the
            # kustomization.yaml at its `spec.path`, instead of being added to it.
            is_overwritten = parent and parent.is_flux and parent.folder == current.folder
            skipped = parent.fields if parent and is_overwritten else {}
            renamed = name
            for each in (*self._components(current)[1:], current):
                prefix, suffix = (
                    "" if each is current and skipped.get(field) else each.fields.get(field) or ""
                    for field in RENAMING
                )
                renamed = f"{prefix}{renamed}{suffix}"
            if parent is None:
                yield renamed
            else:
                yield from self._rename(renamed, (*chain, parent), known, scanning)

    def find_patches(self, file: Path, kind: str, name: str) -> Iterator[tuple[Path, object]]:
        """Yield each patch, replacement or transformer that may change the named object in `file`.

        Each result is a path and the parsed change. The path is that of the patch file if a patch
        has one, and otherwise that of the kustomization. For a Secret, generators are yielded too,
        with None as the change.
        """
        for top in dict.fromkeys([*self._above(file.parent), *self._given]):
            is_scanned = not self._in(top.folder) and file.is_relative_to(top.folder)
            if is_scanned or file in self._paths_of(top):
                may_rename = any(e.fields.keys() & RENAMING for e in self._below(top))
                for each in (e for part in self._components(top) for e in self._rewrites(part)):
                    if _may_select(each.target, kind, name, may_rename=may_rename):
                        yield each.file, each.content

    def find_patched(self, patch: Path) -> list[Path]:
        """Return the resource files of each kustomization that uses the file `patch` as a patch."""
        tops = (
            top
            for top in dict.fromkeys([*self._above(patch.parent), *self._given])
            if any(e.file == patch for part in self._components(top) for e in self._rewrites(part))
        )
        return list(dict.fromkeys(e for top in tops for e in self._files_of(top) if e != patch))

    def find_fellow_patches(
        self, patch: Path, kind: str, name: str
    ) -> Iterator[tuple[Path, object]]:
        """Yield the other changes to the named object in each build that uses the file `patch`.

        The results have the same form as those of `find_patches`.
        """
        for top in dict.fromkeys([*self._above(patch.parent), *self._given]):
            rewrites = [each for part in self._below(top) for each in self._rewrites(part)]
            if any(each.file == patch for each in rewrites):
                may_rename = any(e.fields.keys() & RENAMING for e in self._below(top))
                for each in rewrites:
                    is_selected = _may_select(each.target, kind, name, may_rename=may_rename)
                    if is_selected and each.file != patch:
                        yield each.file, each.content

    def _above(self, start: Path) -> Iterator[Kustomization]:
        """Yield the kustomizations in `start` and its parent folders, up to the Git root."""
        for folder in (start, *start.parents):
            yield from filter(None, [self._in(folder)])
            if os.path.lexists(folder / ".git"):
                break

    def _unlisted(
        self, inputs: Mapping[Path, Sequence[FileObject]]
    ) -> Iterator[tuple[Kustomization, Sequence[FileObject]]]:
        """Yield the objects of files that are below a kustomization but are included by none.

        Each result is the nearest kustomization and the objects of one file. The file is skipped if
        that kustomization includes a file that defines a Flux Kustomization.
        """
        for file, objects in inputs.items():
            if objects and not objects[0].builds:
                owner = next(filter(None, map(self._by_folder.get, file.parents)), None)
                if owner and self._flux_files.isdisjoint(self._files_of(owner)):
                    yield owner, objects

    def _alternatives(
        self, inputs: Mapping[Path, Sequence[FileObject]]
    ) -> Iterator[tuple[Kustomization, Sequence[FileObject]]]:
        """Yield sets of objects that have the same kind, namespace and name in separate builds.

        This happens when two overlays each define their own version of an object. Each set comes
        with a kustomization that includes its first object.
        """
        by_name = defaultdict(list)
        by_file = {each.file: each for each in self._given}
        for each in (each for objects in inputs.values() for each in objects if each.builds):
            by_name[str(each)].append(each)
        for first, *others in by_name.values():
            if others and all(first.builds.isdisjoint(each.builds) for each in others):
                yield by_file[min(first.builds)], [first, *others]

    def _in(self, folder: Path) -> Kustomization | None:
        if folder not in self._by_folder:
            files = (folder / name for name in KUSTOMIZATION_NAMES)
            file = next(filter(os.path.isfile, files), None)
            self._by_folder[folder] = None if file is None else _read(file, folder)
        return self._by_folder[folder]

    def _find_below(
        self, top: Kustomization, fields: Sequence[str] = _INCLUDES
    ) -> list[Kustomization]:
        """Return `top` and the kustomizations that it includes through `fields`, at any depth.

        Each kustomization is returned once, even if the includes form a cycle.
        """
        found = [top]
        for each in found:
            for path in _included(each, fields):
                if (inner := self._in(path)) and inner not in found:
                    found.append(inner)
        return found

    def _components(self, top: Kustomization) -> list[Kustomization]:
        """Return `top` and its Kustomize components, whose patches also apply to its objects."""
        return self._below(top, ("components",))

    def _paths_of(self, top: Kustomization) -> dict[Path, None]:
        """Return the paths that `top` includes, directly or indirectly, as an ordered set.

        Paths that do not exist are returned too.
        """
        if top not in self._paths:
            paths = (path for each in self._below(top) for path in _included(each, _INCLUDES))
            self._paths[top] = dict.fromkeys(paths)
        return self._paths[top]

    def _files_of(self, top: Kustomization) -> list[Path]:
        if top not in self._files:
            self._files[top] = list(filter(os.path.isfile, self._paths_of(top)))
        return self._files[top]


def _read(file: Path, folder: Path) -> Kustomization:
    fields = next(_values(file), None)
    return Kustomization(str(file), folder, fields if isinstance(fields, dict) else {})


def _values(source: Path | str) -> Iterator[Any]:
    """Yield the parsed documents of a file or text, silently skipping unreadable ones."""
    try:
        text = source if isinstance(source, str) else decode_text(read_bytes(source))
        yield from (each.value for each in read_documents(text) if each.value is not None)
    except UnreadableError:
        return


def _included(kustomization: Kustomization, fields: Sequence[str]) -> Iterator[Path]:
    for field in fields:
        yield from map(kustomization.locate, list_in(kustomization.fields, field))


def _patches(kustomization: Kustomization) -> Iterator[dict[str, Any]]:
    for field in _PATCHES:
        for patch in list_in(kustomization.fields, field):
            if isinstance(patch, str):
                yield {"patch" if "\n" in patch or "{" in patch else "path": patch}
            elif isinstance(patch, dict):
                yield patch


def _changes(
    kustomization: Kustomization, objects: Sequence[FileObject]
) -> Iterator[tuple[FileObject, Sequence[str]]]:
    """Yield each object that the kustomization may change, with the fields that may change."""
    if not objects:
        return
    fields = kustomization.fields
    targets = [each.target for each in _rewrites(kustomization)]
    metadata = [path for field, path in _METADATA_BY_FIELD.items() if fields.get(field)]
    for each in objects:
        paths = [*metadata]
        if fields.get("namespace") and fields["namespace"] != each.resource.namespace:
            paths.append("metadata.namespace")
        if any(_may_select(target, each.resource.kind, each.resource.name) for target in targets):
            paths += _EVERYTHING
        secret = mapping_in(each.resource.spec, "passwordSecretRef").get("name")
        if secret and any(_may_select(target, "Secret", str(secret)) for target in targets):
            paths.append("spec.passwordSecretRef")
        if paths:
            yield each, paths


def _rewrites(kustomization: Kustomization) -> Iterator[_Rewrite]:
    fields = kustomization.fields
    own = Path(kustomization.file)
    for text in map(str, list_in(fields, "transformers")):
        yield _Rewrite(own, {}, [*_values(text if "\n" in text else kustomization.locate(text))])
    for generator in _mappings(list_in(fields, "secretGenerator")):
        yield _Rewrite(own, {"kind": "Secret", "name": generator.get("name")})
    for patch in _patches(kustomization):
        file = kustomization.locate(patch["path"]) if "path" in patch else own
        bodies = list(_mappings(_values(file if "path" in patch else str(patch.get("patch")))))
        if isinstance(patch.get("target"), dict):
            yield _Rewrite(file, patch["target"], bodies)
            continue
        for body in bodies:
            name = mapping_in(body, "metadata").get("name")
            yield _Rewrite(file, {"kind": body.get("kind"), "name": name}, body)
    for entry in _mappings(list_in(fields, "replacements")):
        replacements = _values(kustomization.locate(entry["path"])) if "path" in entry else [entry]
        for target in _mappings(list_in(each, "targets") for each in _mappings(replacements)):
            yield _Rewrite(own, mapping_in(target, "select"), target)


def _names_our_kind(target: dict[str, Any]) -> bool:
    return "Lldap" in str(target.get("kind")) or target.get("group") == GROUP


def _mappings(values: Iterable[Any]) -> Iterator[dict[str, Any]]:
    for value in values:
        entries = value if isinstance(value, list) else [value]
        yield from (each for each in entries if isinstance(each, dict))


def _may_select(target: dict[str, Any], kind: str, name: str, *, may_rename: bool = True) -> bool:
    """Return whether the Kustomize selector `target` may match an object of this kind and name.

    The selector's group, kind and name are regular expressions.
    """
    wanted = {"group": "" if kind == "Secret" else GROUP, "kind": kind}
    # The selector may use the object's name after a base has added a prefix or suffix. With
    # `may_rename`, any selector name that contains `name` therefore counts as a match.
    given = str(target.get("name") or "")
    return ((may_rename and name in given) or _may_match(given, name)) and all(
        _may_match(str(target.get(field) or ""), text) for field, text in wanted.items()
    )


def _may_match(pattern: str, text: str) -> bool:
    """Return whether the regular expression `pattern` may match `text`.

    Only plain names and alternatives such as `(Deployment|Job)` are evaluated. Any other pattern,
    including an empty one, is assumed to match.
    """
    names = pattern.strip("^()$").split("|")
    return not all(re.fullmatch(r"[\w.-]+", name) for name in names) or text in names
