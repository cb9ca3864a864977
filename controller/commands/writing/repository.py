"""Reads what lies around an output folder: its kustomizations, and the folders beside it."""

import os
import re
from collections import defaultdict
from collections.abc import Iterator, Mapping
from contextlib import suppress
from functools import cached_property
from itertools import islice
from pathlib import Path
from typing import Final

from controller.commands.reading.documents import UnreadableError
from controller.commands.reading.files import SUFFIXES, contains, walk_files
from controller.commands.reading.kustomizations import (
    FLUX_GROUP,
    KUSTOMIZATION_NAMES,
    RENAMING,
    Kustomizations,
)
from controller.commands.terminal.text import list_names
from controller.commands.writing.manifest import Manifest
from controller.configuration import values

MAX_SEARCHED_FILES: Final = 20_000
_FLUX: Final = re.compile(re.escape(f"{FLUX_GROUP}v"))


class Repository:
    """The Git work tree that has the folder, else the current directory or the folder itself."""

    def __init__(self, folder: Path) -> None:
        self._folder = real = Path(os.path.realpath(folder))
        work_trees = (each for each in (real, *real.parents) if os.path.lexists(each / ".git"))
        self._root = next(work_trees, Path.cwd() if real.is_relative_to(Path.cwd()) else real)

    def namespace(self) -> str | None:
        """Return the namespace into which kustomizations put the objects, if they agree."""
        found = self.kustomizations.find_settings("namespace", self._folder)
        names = {str(each.fields["namespace"]) for each in found}
        try:
            return values.namespace(names.pop()) if len(names) == 1 else None
        except ValueError:
            return None

    def find_beside(self, name: str) -> Path | None:
        """Find a file that was written into another output folder, which is no deeper than this."""
        depth = len(self._folder.parts) + 3  # NAMESPACE/KIND/NAME.yaml
        return next((e for e in self._files if e.name == name and len(e.parts) <= depth), None)

    def describe_new(self, files: Mapping[Path, Manifest]) -> Iterator[str]:
        """Say which of the new files a kustomization would move, rename or leave out."""
        found, named = self.kustomizations, defaultdict(list)
        for path, manifest in sorted(files.items()):
            file = Path(os.path.realpath(path))
            settings = found.find_settings("namespace", file.parent)
            moving = [each for each in settings if each.fields["namespace"] != manifest.namespace]
            for each in moving:
                what = (
                    f"moves objects and their Secrets from {manifest.namespace} to "
                    f"{each.fields['namespace']}. To use them in {manifest.namespace}, let "
                    "another kustomization apply"
                )
                named[each.file, what].append(str(path))
            is_misplaced = any(file.is_relative_to(each.folder) for each in moving)
            if not is_misplaced and (lacking := found.lacking(file)):
                what = "applies only what it lists. Add to its resources"
                named[lacking.file, what].append(str(file.relative_to(lacking.folder)))
            for field in RENAMING:
                for renaming in found.find_settings(field, file.parent):
                    what = (
                        f"has a {field}. It also renames generated Secrets, while a built-in "
                        "group or an invited object must keep its name. Check"
                    )
                    named[renaming.file, what].append(str(path))
        for (name, what), paths in named.items():
            yield f"{os.path.relpath(name)} {what}: {list_names(paths)}"

    @cached_property
    def _files(self) -> list[Path]:
        found: list[Path] = []
        with suppress(OSError):
            files = walk_files(self._root, lambda e: not os.access(e, os.R_OK) or e.is_symlink())
            found += islice(files, MAX_SEARCHED_FILES)
        return found

    @cached_property
    def kustomizations(self) -> Kustomizations:
        """All kustomizations, because an overlay anywhere may include the folder."""
        found = Kustomizations(lambda _: ())
        for file in self._files:
            with suppress(UnreadableError):
                if file.name in KUSTOMIZATION_NAMES:
                    found.add_file(file)
                elif file.suffix in SUFFIXES and contains(file, _FLUX):
                    found.add_flux_file(file)
        return found
