"""The top of the command line. It imports no command, so `--version` and `--help` are fast."""

import argparse
import os
import sys
from typing import Any, NoReturn

from controller.version import VERSION

PROGRAM = "lldap-operator"
PLUGIN = "kubectl lldap"
MISTAKE = 2  # exit code: the configuration, or the command line, cannot be used

SUMMARIES = {
    "run": "run the operator",
    "doctor": "check lldap, the cluster and the configuration",
    "release": "end the operator's ownership, and delete nothing",
    "purge": "delete a user or group in the recycle bin at once",
    "validate": "find the mistakes in manifests",
    "plan": "say what applying manifests would do",
    "access": "list who is in which group, and why",
    "export": "write manifests for the users and groups of a running lldap",
    "import-bootstrap": "convert the configuration of lldap's bootstrap.sh into manifests",
}
"""The line of each command in `--help`, in the order in which they are shown."""


def not_empty(text: str) -> str:
    """Refuse what an unset shell variable gives, which could otherwise mean "everything"."""
    if not text.strip():
        raise argparse.ArgumentTypeError("is empty. Give it a value")
    return text


class _Parser(argparse.ArgumentParser):
    """Says what is wrong in one line; the usage, which is a screenful, only when asked for it."""

    def __init__(self, *args: Any, **kwargs: Any) -> None:  # noqa: ANN401 - as argparse takes them
        super().__init__(*args, **kwargs)
        self.register("type", None, not_empty)  # This applies to options that name no type.

    def error(self, message: str) -> NoReturn:
        self.exit(MISTAKE, f"{self.prog}: {message}; see {self.prog} --help\n")


def new_parser(
    program: str = PROGRAM,
) -> tuple[argparse.ArgumentParser, "argparse._SubParsersAction[argparse.ArgumentParser]"]:
    """Return the program's parser, and the place to which its commands are added."""
    parser: argparse.ArgumentParser = _Parser(
        program,
        description="Manages users, groups, memberships and attributes of lldap as "
        "Kubernetes objects.",
        allow_abbrev=False,
    )
    parser.add_argument("--version", action="version", version=VERSION)
    return parser, parser.add_subparsers(dest="command", required=True, metavar="COMMAND")


def exit_if_asked_for_overview(program: str = PROGRAM) -> None:
    """Print the version or the list of commands and exit, if the first argument asks for that."""
    if sys.argv[1:2] not in (["--version"], ["--help"], ["-h"]):
        return
    parser, commands = new_parser(program)
    for name, summary in SUMMARIES.items():
        commands.add_parser(name, help=summary)
    try:
        parser.parse_args()
    finally:
        write("")


def write(text: str) -> None:
    """Write to standard output now. Without a reader or room, the command goes on in silence."""
    try:
        sys.stdout.write(text)
        sys.stdout.flush()
    except OSError:
        with open(os.devnull, "w") as null:  # noqa: PTH123 - pathlib is slow to import
            os.dup2(null.fileno(), sys.stdout.fileno())
