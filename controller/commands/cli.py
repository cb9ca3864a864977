"""The command line of `lldap-operator`. It imports only what the command at hand needs."""

# ruff: noqa: PLC0415

import argparse
import gc
import io
import os
import sys
from collections.abc import Sequence
from contextlib import redirect_stderr

from controller.commands.parser import MISTAKE, command_first, new_parser
from controller.commands.table import COMMANDS, PLUGIN, PROGRAM
from controller.commands.terminal.output import complain, say, with_checked_output
from controller.version import VERSION

# Every cached object is a tree of dicts that hold no cycles: by Python's own thresholds two thirds
# of the CPU time of reading a long list goes into collections that find nothing.
GC_THRESHOLDS = (50_000, 20, 100)


def main(argv: Sequence[str] | None = None, program: str = PROGRAM) -> int:
    """Run a command; the exit code."""
    words = command_first(sys.argv[1:] if argv is None else argv)
    if program == PLUGIN:  # A container that has lost its arguments must not end with 0.
        words = words or ["--help"]
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")  # names in any script, in any locale
    return with_checked_output(program, lambda: _command(words, program))


def complete(words: Sequence[str]) -> None:
    """Print the completions for `kubectl lldap WORDS`."""
    from controller.commands.completion import complete_for_kubectl

    complete_for_kubectl(new_parser(PLUGIN, words[:-1], runs=False), words)


def _command(words: list[str], program: str) -> int:
    if "_ARGCOMPLETE" in os.environ:
        from controller.commands.completion import complete_for_shell

        typed = os.environ.get("COMP_LINE", "").split()
        complete_for_shell(new_parser(program, typed, runs=False))
    options = words[: words.index("--")] if "--" in words else words
    is_help = words[:1] == ["help"] or "--help" in options or "-h" in options
    parser = new_parser(program, words, runs=not is_help)
    arguments = parser.parse_args(words)
    match arguments.command:
        case "help":
            parser.parse_args([*filter(None, [arguments.topic]), "--help"])
        case "version":
            say(VERSION)
        case "completion":
            from controller.commands.completion import shell_code

            say(shell_code(arguments.shell))
        case _:
            return _run(arguments)
    return 0


def _run(arguments: argparse.Namespace) -> int:
    from importlib import import_module

    from controller.commands.advice import AdviceStream, with_context
    from controller.commands.cluster.installers import locate_settings
    from controller.configuration.config import ConfigError

    gc.set_threshold(*GC_THRESHOLDS)
    flags = vars(arguments)
    module = import_module(f"controller.commands.{COMMANDS[arguments.command].module}")
    servers = None
    try:
        if arguments.command == "run":  # The operator has connections of its own.
            return int(module.main(arguments))
        from controller.commands.servers import open_servers

        with redirect_stderr(AdviceStream(sys.stderr, flags)), open_servers(flags) as servers:
            return int(module.main(arguments, servers))
    except ConfigError as error:
        complain(with_context(str(error), flags))
        if servers and (place := locate_settings(servers.operator, str(error))):
            complain(with_context(place, flags))
        return MISTAKE


def _parser() -> argparse.ArgumentParser:
    """Return the whole parser. The check of released flags finds it here in every release."""
    return new_parser()
