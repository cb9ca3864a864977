"""The command line of `lldap-operator`."""

import argparse
import gc
import io
import logging
import os
import signal
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NoReturn

from controller.commands.doctor import run_doctor
from controller.commands.migrate.commands import add_commands, run_migration
from controller.commands.plan.command import add_plan, connect_sources, run_plan
from controller.commands.release import add_release, run_release
from controller.commands.run import Assembly
from controller.commands.validate.command import add_validate, run_validate
from controller.configuration.config import (
    ConfigError,
    add_flags,
    detect,
    ignored_variables,
    load,
    require_own_namespace,
)
from controller.manager import Stop
from controller.telemetry.log import configure
from controller.version import VERSION

MISTAKE = 2  # exit code: the configuration, or the command line, cannot be used

# Every cached object is a tree of dicts that hold no cycles: by Python's own thresholds two thirds
# of the CPU time of reading a long list goes into collections that find nothing.
GC_THRESHOLDS = (50_000, 20, 100)


def main(argv: Sequence[str] | None = None) -> int:
    """Run a command; the exit code."""
    try:
        return _command(_parser().parse_args(argv))
    except ConfigError as error:
        _complain(str(error))
        return MISTAKE
    finally:
        _write("")


def _command(arguments: argparse.Namespace) -> int:
    gc.set_threshold(*GC_THRESHOLDS)
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")  # names in any script, in any locale
    detected = detect(os.environ, terminal=sys.stderr.isatty())
    match arguments.command:
        case "doctor":
            return run_doctor(arguments, os.environ, detected, _say)
        case "release":
            return run_release(arguments, os.environ, detected, _say)
        case "validate":
            return run_validate(arguments, os.environ, sys.stdin.buffer, _say)
        case "plan":
            config = load(os.environ, vars(arguments), detected)
            require_own_namespace(os.environ, vars(arguments))
            return run_plan(arguments, connect_sources(config), sys.stdin.buffer, _say, _complain)
        case "export" | "import-bootstrap":
            return run_migration(arguments, os.environ, sys.stdout, sys.stderr)
    return _run(arguments, detected)


def _say(line: str) -> None:
    _write(f"{line}\n")


def _complain(line: str) -> None:
    print(line, file=sys.stderr)


def _write(text: str) -> None:
    """Write it now. Without a reader, as of `head -1`, or room it is lost: the command goes on."""
    try:
        sys.stdout.write(text)
        sys.stdout.flush()
    except OSError:
        with Path(os.devnull).open("w") as null:  # for all that comes
            os.dup2(null.fileno(), sys.stdout.fileno())


class _Parser(argparse.ArgumentParser):
    """Says what is wrong in one line; the usage, which is a screenful, only when asked for it."""

    def error(self, message: str) -> NoReturn:
        self.exit(MISTAKE, f"{self.prog}: {message}; see {self.prog} --help\n")


def _parser() -> argparse.ArgumentParser:
    parser: argparse.ArgumentParser = _Parser(
        "lldap-operator",
        description="Manages users, groups, memberships and attributes of lldap as "
        "Kubernetes objects.",
        allow_abbrev=False,
    )
    parser.add_argument("--version", action="version", version=VERSION)
    commands = parser.add_subparsers(dest="command", required=True, metavar="COMMAND")
    run = commands.add_parser(
        "run",
        help="run the operator",
        description="Runs the operator for one lldap until it is stopped. Every flag is also "
        "an environment variable: --lldap-url is LLDAP_URL.",
        epilog="Exit codes: 0 after SIGTERM or Ctrl-C, 1 when the Lease was lost or a thread "
        "died, 2 when the configuration cannot be used.",
        allow_abbrev=False,
    )
    add_flags(run)
    doctor = commands.add_parser(
        "doctor",
        help="check lldap, the cluster and the configuration",
        description="Checks everything that the operator needs, with the operator's own "
        "configuration, and says what to do. Changes nothing.",
        epilog="Exit codes: 0 when nothing is wrong, 1 when something is, 2 when the configuration "
        "cannot be used.",
        allow_abbrev=False,
    )
    add_flags(doctor)
    release = commands.add_parser(
        "release",
        help="free objects and accounts from the operator; both stay",
        description="Removes the operator's finalizers and status from the objects of its "
        "instance, and its owner attributes from lldap if LLDAP_URL is set and lldap answers. "
        "Changes nothing else. An operator that still serves the objects takes them again.",
        epilog="Exit codes: 0 when all was released or nothing was to be, 1 when something was "
        "not, 2 when the configuration cannot be used or there is no such namespace.",
        allow_abbrev=False,
    )
    add_release(release)
    validate = commands.add_parser(
        "validate",
        help="find the mistakes in manifests",
        description="Reports all mistakes in manifests. Needs no cluster, lldap or settings.",
        epilog="Exit codes: 0 without mistakes, 1 with mistakes or without any object, 2 when the "
        "command line cannot be used.",
        allow_abbrev=False,
    )
    add_validate(validate)
    plan = commands.add_parser(
        "plan",
        help="say what applying manifests would do",
        description="Says what applying manifests would do to people and groups. Reads the cluster "
        "and lldap, and writes to neither. It needs the operator's settings, as in its Pod.",
        epilog="Exit codes: 0 nothing to do, 1 changes, 2 an error.",
        allow_abbrev=False,
    )
    add_plan(plan)
    add_commands(commands)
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
