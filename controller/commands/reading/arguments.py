"""The arguments that tell `validate` and `plan` which manifests to read."""

import argparse
import shlex
from collections.abc import Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Self

from controller.configuration.config import mistaken


@dataclass(frozen=True, slots=True)
class Inputs:
    """Files and folders to read, folders to build with Kustomize, and what to leave out."""

    paths: Sequence[str]
    namespace: str = "default"
    kustomize: Sequence[str] = ()
    exclude: Sequence[str] = ()
    is_namespace_assumed: bool = False
    """Whether `namespace` is a guess, since --namespace was not given."""
    command: str = "validate"

    @classmethod
    def of(
        cls, arguments: argparse.Namespace, command: str = "validate", assumed: str | None = None
    ) -> Self:
        """Take the inputs from a command line. Raises ConfigError if it names none."""
        paths = [*arguments.paths, *arguments.filename]
        if not paths and not arguments.kustomize:
            why = "is missing: give a file, a folder, - for standard input, or -k FOLDER"
            raise mistaken("PATH", why)
        return cls(
            paths,
            arguments.namespace or assumed or "default",
            arguments.kustomize,
            arguments.exclude,
            is_namespace_assumed=not arguments.namespace,
            command=command,
        )

    def pipe_from(self, tool: str, folder: object) -> str:
        """Return the command line that gives this command a tool's build of a folder."""
        namespace = "" if self.is_namespace_assumed else f" --namespace {self.namespace}"
        return f"{tool} {shlex.quote(str(folder))} | kubectl lldap {self.command} -{namespace}"

    def is_excluded(self, path: Path) -> bool:
        """Return whether a pattern matches the end of the path, such as its last name."""
        parts = path.parts if self.exclude else ()
        endings = [str(Path(*parts[start:])) for start in range(len(parts))]
        return any(fnmatchcase(end, str(Path(each))) for each in self.exclude for end in endings)
