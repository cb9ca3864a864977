"""The parsers of all commands but `run`, with their help."""

import argparse
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, NamedTuple

from controller.commands.access.command import add_access
from controller.commands.completion import SHELLS
from controller.commands.migrate.commands import add_commands
from controller.commands.overview import PROGRAM, SUMMARIES
from controller.commands.plan.command import add_plan
from controller.commands.purge import add_purge
from controller.commands.release import add_release
from controller.commands.validate.command import add_validate
from controller.configuration import values
from controller.configuration.config import VARIABLES, add_flags

if TYPE_CHECKING:
    Subparsers = argparse._SubParsersAction[argparse.ArgumentParser]  # noqa: SLF001 - its only name


class _Tool(NamedTuple):
    add_arguments: Callable[[argparse.ArgumentParser], None]
    description: str
    exit_codes: str


_TOOLS = {
    "doctor": _Tool(
        add_flags,
        "Checks everything that the operator needs, with the operator's own settings, and says "
        "what to do. Changes nothing.",
        "0 nothing is wrong, 1 something is, 2 the checks could not start",
    ),
    "release": _Tool(
        add_release,
        "Removes the operator's finalizers and status from its objects, and its owner attributes "
        "from lldap. Entries leave the recycle bin, and stay disabled or renamed. Nothing is "
        "deleted. Stop the operator first, or it adopts the accounts again.",
        "0 all was released, 1 something was not, 2 the command could not start",
    ),
    "purge": _Tool(
        add_purge,
        "Deletes one account, with its generated Secret, or one group that is in the recycle bin. "
        "This cannot be undone.",
        "0 deleted, 1 not in the recycle bin or not deleted, 2 the command could not start",
    ),
    "validate": _Tool(
        add_validate,
        "Reports all mistakes in manifests. Needs no cluster, lldap or settings.",
        "0 no mistakes, 1 mistakes or no object, 2 a wrong command line",
    ),
    "plan": _Tool(
        add_plan,
        "Says what applying manifests would do to people and groups. Changes nothing.",
        "0 nothing to do, 1 changes, 2 an error",
    ),
    "access": _Tool(
        add_access,
        "Lists who is in which group, why, and until when. Changes nothing.",
        "0 listed, 1 an unknown user or group, 2 an error",
    ),
}

EXAMPLES = {
    "doctor": ("", "--context prod --lldap-instance team"),
    "release": ("--all --dry-run", "-n people"),
    "purge": ("--user carol --dry-run", "--group book-club"),
    "validate": ("people.yaml groups/", "-k clusters/home/people"),
    "plan": ("-f people.yaml", "-k people --prune -o markdown"),
    "access": ("--user alice", "-o csv > access.csv"),
    "export": ("-n people --groups-in-users > people.yaml", "--user alice --dry-run"),
    "import-bootstrap": ("bootstrap -n people", "bootstrap --output manifests"),
}

WITH_OPERATOR = ("doctor", "release", "purge", "plan", "access", "export")
"""These commands look for the operator in the cluster unless LLDAP_URL is set."""

_OPERANDS = {"validate": " PATH ...", "plan": " PATH ...", "import-bootstrap": " DIR"}
# The settings that the help of a command shows, with their value and a short meaning.
_OF_THE_CLUSTER = {
    "kubeconfig": ("FILE", "The kubeconfig to use."),
    "lldap_instance": ("NAME", "The operator's instance, if there are several."),
}
_OF_FILES = {
    "lldap_admin_username": ("NAME", "The operator's account in lldap. Default: admin."),
    "lldap_instance": ("NAME", "The instance that is to serve the objects."),
    "lldap_virtual_group_namespace": ("NAME", "The namespace of the built-in groups."),
}


def add_tools(commands: "Subparsers", program: str = PROGRAM) -> None:
    """Add the parsers."""
    for name, tool in _TOOLS.items():
        parser = commands.add_parser(
            name,
            help=SUMMARIES[name],
            description=tool.description,
            epilog=f"Exit codes: {tool.exit_codes}.",
        )
        tool.add_arguments(parser)
    add_commands(commands)
    for name, examples in EXAMPLES.items():
        parser = commands.choices[name]
        if name in WITH_OPERATOR:
            _add_cluster_options(parser)
        _hide_settings(parser, _OF_THE_CLUSTER if name in WITH_OPERATOR else _OF_FILES)
        parser.usage = f"%(prog)s [OPTIONS]{_OPERANDS.get(name, '')}"
        parser.epilog = "\n".join(["examples:", *_lines(parser, examples), "", parser.epilog or ""])
    _add_small_commands(commands, program)


def _add_cluster_options(parser: argparse.ArgumentParser) -> None:
    """Add the options that choose the cluster and the operator."""
    taken = {flag for action in _actions(parser) for flag in action.option_strings}
    dests = {action.dest for action in _actions(parser)}
    add_flags(parser, [name for name in ("kubeconfig", "call_seconds") if name not in dests])
    parser.add_argument("--context", metavar="NAME", help="The context of the kubeconfig to use.")
    # Where a command has no namespace of objects, -n is the operator's, as in flux.
    short = [] if "--namespace" in taken else ["-n"]
    parser.add_argument(
        *short,
        "--operator-namespace",
        type=_namespace,
        metavar="NS",
        help="Look for the operator only in this namespace.",
    )


def _hide_settings(parser: argparse.ArgumentParser, shown: Mapping[str, tuple[str, str]]) -> None:
    """Keep the other settings out of the help. They stay accepted, and `run --help` lists them."""
    for action in _actions(parser):
        if action.dest in VARIABLES:
            action.metavar, action.help = shown.get(action.dest, (None, argparse.SUPPRESS))


def _add_small_commands(commands: "Subparsers", program: str) -> None:
    completion = commands.add_parser(
        "completion",
        help=SUMMARIES["completion"],
        description=f"Prints the script that completes {PROGRAM} and kubectl-lldap. kubectl's own "
        "completion covers kubectl lldap.",
        epilog="examples:\n"
        + "\n".join(f"  source <({program} completion {shell})" for shell in SHELLS),
    )
    completion.add_argument("shell", choices=SHELLS)
    commands.add_parser("version", help=SUMMARIES["version"], description="Prints the version.")
    topics = commands.add_parser("help", help=SUMMARIES["help"])
    topics.add_argument("topic", nargs="?", choices=SUMMARIES, metavar="COMMAND")


def _lines(parser: argparse.ArgumentParser, examples: tuple[str, str]) -> list[str]:
    return [f"  {parser.prog} {each}".rstrip() for each in examples]


def _actions(parser: argparse.ArgumentParser) -> list[argparse.Action]:
    return parser._actions  # noqa: SLF001 - argparse has no other list of them


def _namespace(text: str) -> str:
    try:
        return values.namespace(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error).removesuffix(".")) from None
