"""The command line of `lldap-operator`."""

import argparse
import gc
import io
import logging
import os
import signal
import sys
from collections.abc import Mapping, Sequence

from controller.commands.output import complain, say, with_checked_output
from controller.commands.overview import (
    MISTAKE,
    PLUGIN,
    PROGRAM,
    SUMMARIES,
    command_first,
    new_parser,
)
from controller.commands.run import Assembly
from controller.configuration.config import (
    ConfigError,
    add_flags,
    detect,
    ignored_variables,
    load,
)
from controller.manager import Stop
from controller.telemetry.log import configure
from controller.version import VERSION

# Every cached object is a tree of dicts that hold no cycles: by Python's own thresholds two thirds
# of the CPU time of reading a long list goes into collections that find nothing.
GC_THRESHOLDS = (50_000, 20, 100)


def main(argv: Sequence[str] | None = None, program: str = PROGRAM) -> int:
    """Run a command; the exit code."""
    words = command_first(sys.argv[1:] if argv is None else argv)
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")  # names in any script, in any locale
    return with_checked_output(program, lambda: _command(words, program))


def complete(words: Sequence[str]) -> None:
    """Print the completions for `kubectl lldap WORDS`."""
    from controller.commands.completion import complete_for_kubectl  # noqa: PLC0415 - not for `run`

    complete_for_kubectl(_parser(PLUGIN), words)


def _command(words: list[str], program: str) -> int:
    gc.set_threshold(*GC_THRESHOLDS)
    detected = detect(os.environ, terminal=os.isatty(2))
    try:
        if words[:1] == ["run"]:
            return _run(_parser(program, with_tools=False).parse_args(words), detected)
        return _tool(_parser(program), words, detected)
    except ConfigError as error:
        complain(str(error))
        return MISTAKE


def _tool(parser: argparse.ArgumentParser, words: list[str], detected: Mapping[str, str]) -> int:
    from controller.commands.completion import complete_for_shell, shell_code  # noqa: PLC0415
    from controller.commands.tools import run_tool  # noqa: PLC0415 - see there

    complete_for_shell(parser)
    arguments = parser.parse_args(words)
    match arguments.command:
        case "help":
            parser.parse_args([*filter(None, [arguments.topic]), "--help"])
        case "version":
            say(VERSION)
        case "completion":
            say(shell_code(arguments.shell))
        case _:
            return run_tool(arguments, detected, parser.prog)
    return 0


def _parser(program: str = PROGRAM, *, with_tools: bool = True) -> argparse.ArgumentParser:
    parser, commands = new_parser(program)
    run = commands.add_parser(
        "run",
        help=SUMMARIES["run"],
        description="Runs the operator for one lldap until it is stopped. Every flag is also "
        "an environment variable: --lldap-url is LLDAP_URL. It needs that URL, and the "
        "password in LLDAP_ADMIN_PASSWORD or in a file.",
        epilog="Exit codes: 0 after SIGTERM or Ctrl-C, 1 when the Lease was lost or a thread "
        "died, 2 when the configuration cannot be used.",
        allow_abbrev=False,
    )
    add_flags(run)
    if with_tools:
        from controller.commands.toolparsers import add_tools  # noqa: PLC0415 - not for `run`

        add_tools(commands, program)
    return parser


def _run(arguments: argparse.Namespace, detected: Mapping[str, str]) -> int:
    config = load(os.environ, vars(arguments), detected)
    configure(sys.stderr, config.log_level, config.log_format)
    for ignored in ignored_variables(os.environ):
        logging.getLogger(__name__).warning("%s", ignored)
    gc.freeze()  # what was imported stays
    stop = Stop()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda _number, _frame: stop.request())
    return Assembly(config, stop).manager().run()
