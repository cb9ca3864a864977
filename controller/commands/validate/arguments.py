"""The arguments that tell `validate` and `plan` which manifests to read."""

import argparse
import shlex
from collections.abc import Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Self

from controller.commands.reading.files import SUFFIXES
from controller.configuration import values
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


def add_input_arguments(parser: argparse.ArgumentParser, assumed: str = "default") -> None:
    """Add the arguments that `Inputs.of` reads."""
    parser.add_argument(
        "paths",
        nargs="*",
        type=_not_empty,
        metavar="PATH",
        help=f"A file, a folder (all {', '.join(SUFFIXES)} files below it), or - for standard "
        "input.",
    )
    parser.add_argument(
        "-f",
        "--filename",
        action="append",
        default=[],
        type=_not_empty,
        metavar="PATH",
        help="The same as PATH. May be repeated.",
    )
    parser.add_argument(
        "-k",
        "--kustomize",
        action="append",
        default=[],
        type=_not_empty,
        metavar="FOLDER",
        help="Read what `kubectl kustomize` or `kustomize build` makes of this folder. "
        "May be repeated.",
    )
    parser.add_argument(
        "--exclude",
        action="append",
        default=[],
        type=_not_empty,
        metavar="PATTERN",
        help="Do not read files or folders whose path ends like this, such as charts or "
        "'*.tpl.yaml'. May be repeated.",
    )
    parser.add_argument(
        "-n",
        "--namespace",
        type=values.namespace,
        metavar="NAME",
        help=f"Namespace of objects whose manifest names none. Default: {assumed}.",
    )


def _not_empty(text: str) -> str:
    """Refuse an empty value: an unset shell variable would otherwise mean the current folder."""
    if not text.strip():
        raise argparse.ArgumentTypeError("must not be empty")
    return text
