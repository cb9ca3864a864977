"""Holds the command-line arguments that select the manifests for `validate` and `plan`."""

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
    """The files and folders to read, the folders to build with Kustomize, and the exclusions."""

    paths: Sequence[str]
    namespace: str = "default"
    kustomize: Sequence[str] = ()
    exclude: Sequence[str] = ()
    is_namespace_assumed: bool = False
    """Whether `namespace` is only a default, because --namespace was not given."""
    command: str = "validate"

    @classmethod
    def of(
        cls, arguments: argparse.Namespace, command: str = "validate", assumed: str | None = None
    ) -> Self:
        """Create the inputs from parsed command-line arguments.

        `assumed` is the namespace to use if --namespace is not given. Raises ConfigError if the
        arguments name no file, folder or standard input.
        """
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
        """Return a shell command that pipes the output of `tool` for `folder` into this command.

        Messages suggest it, for example `helm template chart | kubectl lldap validate -`.
        """
        namespace = "" if self.is_namespace_assumed else f" --namespace {self.namespace}"
        return f"{tool} {shlex.quote(str(folder))} | kubectl lldap {self.command} -{namespace}"

    def is_excluded(self, path: Path) -> bool:
        """Return whether an --exclude pattern matches the path or its trailing components."""
        parts = path.parts if self.exclude else ()
        endings = [str(Path(*parts[start:])) for start in range(len(parts))]
        return any(fnmatchcase(end, str(Path(each))) for each in self.exclude for end in endings)
