"""Defines the flags of the commands `validate` and `plan`."""

import argparse

from controller.commands.flags import values


def add_validate(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of the `validate` command."""
    _add_inputs(parser)
    parser.add_argument(
        "--allow-external",
        action="store_true",
        help="Allow names of users, groups and attributes whose objects are kept elsewhere.",
    )


def add_plan(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of the `plan` command."""
    _add_inputs(parser, assumed="that of the context")
    parser.set_defaults(context_namespace=None)
    parser.add_argument(
        "--prune",
        action="store_true",
        help="Count objects that the files lack as deleted: those that --selector matches, or "
        "else those in the files' namespaces and in --namespace.",
    )
    parser.add_argument(
        "-l",
        "--selector",
        type=values.selector,
        help="Apply and prune only objects with these labels, as kubectl apply does. "
        "Example: kustomize.toolkit.fluxcd.io/name=people.",
    )
    parser.add_argument(
        "-o",
        "--output",
        choices=("text", "json", "markdown"),
        default="text",
        help="Default: text.",
    )


def _add_inputs(parser: argparse.ArgumentParser, assumed: str = "default") -> None:
    """Add the arguments that say which manifests to read. `Inputs.of` evaluates them.

    `assumed` describes the default of --namespace in the help text.
    """
    parser.add_argument(
        "paths",
        nargs="*",
        type=_not_empty,
        metavar="PATH",
        help="A file, a folder (all .yaml, .yml, .json files below it), or - for standard input.",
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
    # -R has no effect, because subfolders are always read. It is accepted so that arguments copied
    # from `kubectl apply` work.
    parser.add_argument("-R", "--recursive", action="store_true", help=argparse.SUPPRESS)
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
    """Refuse an empty argument, such as an unset shell variable gives.

    An empty path would otherwise mean the current folder.
    """
    if not text.strip():
        raise argparse.ArgumentTypeError("must not be empty")
    return text
