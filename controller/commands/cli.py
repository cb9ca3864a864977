"""The command line of `lldap-operator`."""

import argparse
import gc
import io
import logging
import os
import signal
import sys
from collections.abc import Mapping, Sequence

from controller.commands.overview import MISTAKE, PROGRAM, SUMMARIES, new_parser, write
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

# Every cached object is a tree of dicts that hold no cycles: by Python's own thresholds two thirds
# of the CPU time of reading a long list goes into collections that find nothing.
GC_THRESHOLDS = (50_000, 20, 100)


def main(argv: Sequence[str] | None = None, program: str = PROGRAM) -> int:
    """Run a command; the exit code."""
    words = list(sys.argv[1:] if argv is None else argv)
    try:
        return _command(_parser(program, with_tools=words[:1] != ["run"]).parse_args(words))
    except ConfigError as error:
        _complain(str(error))
        return MISTAKE
    finally:
        write("")


def _command(arguments: argparse.Namespace) -> int:
    gc.set_threshold(*GC_THRESHOLDS)
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")  # names in any script, in any locale
    detected = detect(os.environ, terminal=sys.stderr.isatty())
    if arguments.command != "run":
        from controller.commands.tools import run_tool  # noqa: PLC0415 - see there

        return run_tool(arguments, detected, _say, _complain)
    return _run(arguments, detected)


def _say(line: str) -> None:
    write(f"{line}\n")


def _complain(line: str) -> None:
    print(line, file=sys.stderr)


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
        from controller.commands.tools import add_tools  # noqa: PLC0415 - see there

        add_tools(commands)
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
