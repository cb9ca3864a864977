"""The top of the command line. It imports no command, so `--version` and `--help` are fast."""

import argparse
import sys
from collections.abc import Sequence
from itertools import pairwise
from typing import Any, NoReturn

from controller.commands.output import with_checked_output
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
    "export": "write manifests for what a running lldap holds",
    "import-bootstrap": "convert the files of lldap's bootstrap.sh into manifests",
    "completion": "print the completion script for bash or zsh",
    "version": "print the version",
    "help": "show the help of a command",
}
"""The line of each command in `--help`, in the order in which they are shown."""


def not_empty(text: str) -> str:
    """Refuse what an unset shell variable gives, which could otherwise mean "everything"."""
    if not text.strip():
        raise argparse.ArgumentTypeError("is empty. Give it a value")
    return text


class _Formatter(argparse.HelpFormatter):
    """Keeps the lines of a text that has several, such as a list of examples."""

    def __init__(self, prog: str) -> None:
        super().__init__(prog, max_help_position=26)

    def _format_action_invocation(self, action: argparse.Action) -> str:
        """Name the value once, as Python does since 3.13: `-n, --namespace NAME`."""
        if len(action.option_strings) < 2:
            return super()._format_action_invocation(action)
        last = super()._format_action_invocation(action).rpartition(", ")[2]
        return ", ".join([*action.option_strings[:-1], last])

    def _fill_text(self, text: str, width: int, indent: str) -> str:
        fill = super()._fill_text
        lines = text.split("\n")
        return "\n".join(each if each[:1] == " " else fill(each, width, indent) for each in lines)


class _Parser(argparse.ArgumentParser):
    """Says what is wrong in one line; the usage, which is a screenful, only when asked for it."""

    def __init__(self, *args: Any, **kwargs: Any) -> None:  # noqa: ANN401 - as argparse takes them
        super().__init__(*args, **{"allow_abbrev": False, "formatter_class": _Formatter, **kwargs})
        self.register("type", None, not_empty)  # This applies to options that name no type.

    def error(self, message: str) -> NoReturn:
        self.exit(MISTAKE, f"{self.prog}: {message}; see {self.prog} --help\n")


class _CommandParser(_Parser):
    """Takes paths on both sides of an option, and refuses a mistake under the command's name."""

    def parse_known_args(self, args: Any = None, namespace: Any = None) -> Any:  # noqa: ANN401
        found, rest = super().parse_known_args(args, namespace)
        while rest and hasattr(found, "paths"):
            more, left = super().parse_known_args(rest)
            if not more.paths:
                break
            found.paths, rest = [*found.paths, *more.paths], left
        for option, value in pairwise(args or ()):
            if option.startswith("--") and not value.strip():
                self.error(f"argument {option}: is empty. Give it a value")
        if rest:
            self.error(f"unrecognized arguments: {' '.join(rest)}")
        return found, rest


def new_parser(
    program: str = PROGRAM,
) -> tuple[argparse.ArgumentParser, "argparse._SubParsersAction[argparse.ArgumentParser]"]:
    """Return the program's parser, and the place to which its commands are added."""
    parser: argparse.ArgumentParser = _Parser(
        program,
        description="Manages users, groups, memberships and attributes of lldap as "
        "Kubernetes objects.",
        epilog=f"See {program} COMMAND --help for options and examples.",
    )
    parser.add_argument("--version", action="version", version=VERSION)
    commands = parser.add_subparsers(
        title="commands",
        dest="command",
        required=True,
        metavar="COMMAND",
        parser_class=_CommandParser,
    )
    commands.type = str  # Else an empty value of any option would be blamed on COMMAND.
    return parser, commands  # type: ignore[return-value]  # Callers need no more than a parser.


def command_first(words: Sequence[str]) -> list[str]:
    """Move the options that kubectl also takes before its command behind the command."""
    start = 0
    while start < len(words):
        option, has_value, _ = words[start].partition("=")
        if option not in {"--context", "--kubeconfig", "--namespace", "-n"}:
            return [words[start], *words[:start], *words[start + 1 :]]
        start += 1 if has_value else 2
    return list(words)


def exit_if_asked_for_overview(program: str = PROGRAM) -> None:
    """Print the version or the list of commands and exit, if the first argument asks for that."""
    if sys.argv[1:2] not in (["--version"], ["--help"], ["-h"]):
        return
    parser, commands = new_parser(program)
    for name, summary in SUMMARIES.items():
        commands.add_parser(name, help=summary)

    def answer() -> int:
        parser.parse_args()  # It prints, and raises SystemExit.
        return 0

    sys.exit(with_checked_output(program, answer))
