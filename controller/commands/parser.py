"""Builds the argparse parser from the table of commands in `table.py`."""

import argparse
from collections.abc import Collection, Sequence
from contextlib import suppress
from itertools import pairwise
from typing import Any, NoReturn

from controller.commands.flags.values import namespace, not_empty
from controller.commands.table import COMMANDS, PROGRAM, Command
from controller.version import VERSION

MISTAKE = 2
"""The exit code for an invalid configuration or command line."""
_OF_KUBECTL = ("--context", "--kubeconfig", "--namespace", "-n")
SHELLS = ("bash", "zsh")

# The settings that can appear in the --help of a command other than `run`, each with its metavar
# and help text. The first table is for commands that use a cluster, and the second for commands
# that only use files.
_OF_THE_CLUSTER = {
    "lldap_instance": ("NAME", "The operator's instance, if there are several."),
    "kubeconfig": ("FILE", "The kubeconfig to use."),
}
_OF_FILES = {
    "lldap_admin_username": ("NAME", "The operator's account in lldap. Default: admin."),
    "lldap_instance": ("NAME", "The instance that is to serve the objects."),
    "lldap_virtual_group_namespace": ("NAME", "The namespace of the built-in groups."),
}


class _Formatter(argparse.HelpFormatter):
    """A help formatter that keeps line breaks, for example in a list of examples."""

    def __init__(self, prog: str) -> None:
        super().__init__(prog, max_help_position=26)

    def _format_action_invocation(self, action: argparse.Action) -> str:
        """Show an option's metavar only once, as Python 3.13 does: `-n, --namespace NS`."""
        if len(action.option_strings) < 2:
            return super()._format_action_invocation(action)
        last = super()._format_action_invocation(action).rpartition(", ")[2]
        return ", ".join([*action.option_strings[:-1], last])

    def _fill_text(self, text: str, width: int, indent: str) -> str:
        fill = super()._fill_text
        lines = text.split("\n")
        return "\n".join(each if each[:1] == " " else fill(each, width, indent) for each in lines)


class _StoreLast(argparse.Action):
    """Stores an option's value, and prints a note if that replaces another value.

    The last value counts, as in kubectl, and scripts rely on that. The note quotes no value,
    because an option can hold a password.
    """

    def __call__(
        self,
        parser: argparse.ArgumentParser,
        namespace: argparse.Namespace,
        values: object,
        option_string: str | None = None,
    ) -> None:
        assert isinstance(parser, _Parser)
        if option_string and parser.given.setdefault(self.dest, values) != values:
            # That module needs SIGPIPE, and the entry point must first refuse a system without it.
            from controller.commands.terminal.output import complain  # noqa: PLC0415

            complain(
                f"# note: {option_string} was given more than once, and only its last value "
                "counts. Give it only once"
            )
        setattr(namespace, self.dest, values)


class _Parser(argparse.ArgumentParser):
    """A parser that reports an error in one line, without argparse's long usage text."""

    def __init__(self, *args: Any, **kwargs: Any) -> None:  # noqa: ANN401 - as argparse takes them
        super().__init__(*args, **{"allow_abbrev": False, "formatter_class": _Formatter, **kwargs})
        # Reject an empty value for every option that is declared without a `type`.
        self.register("type", None, not_empty)
        self.register("action", None, _StoreLast)
        self.given: dict[str, object] = {}
        """The first value of each option on the command line that is being parsed."""

    def error(self, message: str) -> NoReturn:
        self.exit(MISTAKE, f"{self.prog}: {message}; see {self.prog} --help\n")

    def _print_message(self, message: str, file: Any = None) -> None:  # noqa: ANN401
        # Ignore a failed write here, because `with_checked_output` records and reports the failure.
        # Newer versions of argparse do the same, but Debian 12's Python 3.11.2 raises the error.
        with suppress(OSError):
            super()._print_message(message, file)


class _CommandParser(_Parser):
    """The parser of one command, which accepts paths both before and after an option.

    It reports unknown arguments itself, so that the error points to this command's --help.
    """

    def parse_known_args(self, args: Any = None, namespace: Any = None) -> Any:  # noqa: ANN401
        self.given.clear()
        found, rest = super().parse_known_args(args, namespace)
        while rest and hasattr(found, "paths"):
            more, left = super().parse_known_args(rest)
            if not more.paths:
                break
            found.paths = [*found.paths, *more.paths]
            rest = left
        for option, value in pairwise(args or ()):
            if option.startswith("--") and not value.strip():
                self.error(f"argument {option}: is empty. Give it a value")
        if rest:
            self.error(f"unrecognized arguments: {' '.join(rest)}")
        return found, rest


def new_parser(
    program: str = PROGRAM, only: Collection[str] = COMMANDS, *, runs: bool = True
) -> argparse.ArgumentParser:
    """Build the parser for all commands, but add flags only to the commands named in `only`.

    Pass `runs=False` for help and completion. Commands other than `run` then get no hidden flags
    for settings, and skip their `type` functions, because the code for both is slow to import.
    """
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
    # argparse applies this type to every word from the command onwards. With `not_empty`, an empty
    # value of any option would be reported as an error in COMMAND.
    commands.type = str
    parser.set_defaults(program=program)
    for name, command in COMMANDS.items():
        own = commands.add_parser(
            name,
            help=command.summary,
            description=command.description,
            epilog=f"Exit codes: {command.exit_codes}.",
        )
        if name not in only:
            continue
        if name == "run":
            from controller.configuration.config import add_flags  # noqa: PLC0415 - slow

            add_flags(own)
        else:
            _add_flags(own, command)
            if runs:
                _add_hidden_settings(own, command)
            else:
                for action in _actions(own):
                    action.type = str
    completion = commands.add_parser(
        "completion",
        help="print the completion script for bash or zsh",
        description=f"Prints the script that completes {PROGRAM} and kubectl-lldap. kubectl's own "
        "completion covers kubectl lldap.",
        epilog="examples:\n"
        + "\n".join(f'  eval "$({program} completion {shell})"' for shell in SHELLS),
    )
    completion.add_argument("shell", choices=SHELLS)
    version = commands.add_parser(
        "version", help="print the version", description="Prints the version."
    )
    topics = commands.add_parser("help", help="show the help of a command")
    topics.add_argument("topic", nargs="?", choices=list(commands.choices), metavar="COMMAND")
    # Accept and ignore kubectl's options, because a shell alias may add them to every command.
    # They share one destination, so `_StoreLast` would take two of them for a repeated option.
    for each in (parser, completion, version, topics):
        each.add_argument(*_OF_KUBECTL, action="store", dest="ignored", help=argparse.SUPPRESS)
    return parser


def _add_flags(parser: argparse.ArgumentParser, command: Command) -> None:
    """Add the usage line, the examples and the flags that appear in the command's --help."""
    parser.usage = f"%(prog)s [OPTIONS] {command.operands}".rstrip()
    examples = [f"  {parser.prog} {each}".rstrip() for each in command.examples]
    parser.epilog = "\n".join(["examples:", *examples, "", parser.epilog or ""])
    if command.add_flags:
        command.add_flags(parser)
    has_cluster = command.takes("kubeconfig")
    for name, (value, meaning) in (_OF_THE_CLUSTER if has_cluster else _OF_FILES).items():
        if command.takes(name):
            parser.add_argument(
                f"--{name.replace('_', '-')}", type=str, metavar=value, help=meaning
            )
    if has_cluster:
        parser.add_argument(
            "--context", metavar="NAME", help="The context of the kubeconfig to use."
        )
    if command.finds_operator:
        # If the command has no -n option of its own, -n names the operator's namespace. The flux
        # CLI uses -n in the same way.
        parser.add_argument(
            *([] if "namespace" in _destinations(parser) else ["-n", "--namespace"]),
            "--operator-namespace",
            dest="operator_namespace",
            type=namespace,
            metavar="NS",
            help="Look for the operator only in this namespace.",
        )


def _add_hidden_settings(parser: argparse.ArgumentParser, command: Command) -> None:
    """Add hidden flags for the command's remaining settings.

    `run --help` documents these flags, except for secrets such as the password.
    """
    from controller.configuration.config import VARIABLES, flag_of  # noqa: PLC0415 - slow

    shown = _destinations(parser)
    for name in VARIABLES:
        if command.takes(name) and name not in shown:
            parser.add_argument(flag_of(name), type=str, help=argparse.SUPPRESS)


def _destinations(parser: argparse.ArgumentParser) -> set[str]:
    return {action.dest for action in _actions(parser)}


def _actions(parser: argparse.ArgumentParser) -> list[argparse.Action]:
    return parser._actions  # noqa: SLF001 - argparse has no other list


def command_first(words: Sequence[str]) -> list[str]:
    """Move leading --context, --kubeconfig and --namespace options behind the command.

    For example, `--context prod doctor` becomes `doctor --context prod`. Return an empty list if
    `words` contains nothing but those options.
    """
    start = 0
    while start < len(words):
        option, has_value, _ = words[start].partition("=")
        # The value of -n may be attached to the option, as in `-npeople`.
        if option.startswith("-n"):
            option = "-n"
            has_value = words[start][2:]
        if option not in _OF_KUBECTL:
            return [words[start], *words[:start], *words[start + 1 :]]
        start += 1 if has_value else 2
    return []
