"""All commands but `run`, which starts sooner and stays smaller without importing them."""

import argparse
import os
import sys
from collections.abc import Callable, Mapping

from controller.commands.access.command import add_access, run_access
from controller.commands.doctor import run_doctor
from controller.commands.migrate.commands import add_commands, run_migration
from controller.commands.overview import SUMMARIES
from controller.commands.plan.command import add_plan, connect_sources, run_plan
from controller.commands.purge import add_purge, run_purge
from controller.commands.release import add_release, run_release
from controller.commands.validate.command import add_validate, run_validate
from controller.configuration.config import add_flags

_WITH_SETTINGS = {"doctor": run_doctor, "purge": run_purge, "release": run_release}


def add_tools(commands: "argparse._SubParsersAction[argparse.ArgumentParser]") -> None:
    """Add their parsers."""
    doctor = commands.add_parser(
        "doctor",
        help=SUMMARIES["doctor"],
        description="Checks everything that the operator needs, with the operator's own "
        "configuration, and says what to do. Changes nothing.",
        epilog="Exit codes: 0 when nothing is wrong, 1 when something is, 2 when the configuration "
        "cannot be used.",
        allow_abbrev=False,
    )
    add_flags(doctor)
    release = commands.add_parser(
        "release",
        help=SUMMARIES["release"],
        description=(
            "Removes the operator's finalizers and status from the objects of its "
            "instance, and its owner attributes from lldap if LLDAP_URL is set and lldap "
            "answers. Accounts and groups in the recycle bin are taken out of it, and "
            "stay disabled or renamed. Nothing is deleted. Stop the operator first, or "
            "it adopts the accounts again."
        ),
        epilog="Exit codes: 0 when everything was released, 1 when something could not be "
        "released, 2 when the configuration cannot be used or there is no such "
        "namespace.",
        allow_abbrev=False,
    )
    add_release(release)
    purge = commands.add_parser(
        "purge",
        help=SUMMARIES["purge"],
        description="Deletes one account, with its generated Secret, or one group that is in the "
        "recycle bin. This cannot be undone. It needs the operator's settings, as in its Pod.",
        epilog="Exit codes: 0 when it was deleted, 1 when it is not in the recycle bin or "
        "something failed, 2 when the configuration cannot be used.",
        allow_abbrev=False,
    )
    add_purge(purge)
    validate = commands.add_parser(
        "validate",
        help=SUMMARIES["validate"],
        description="Reports all mistakes in manifests. Needs no cluster, lldap or settings.",
        epilog="Exit codes: 0 without mistakes, 1 with mistakes or without any object, 2 when the "
        "command line cannot be used.",
        allow_abbrev=False,
    )
    add_validate(validate)
    plan = commands.add_parser(
        "plan",
        help=SUMMARIES["plan"],
        description="Says what applying manifests would do to people and groups. Reads the cluster "
        "and lldap, and writes to neither. It needs the operator's settings, as in its Pod.",
        epilog="Exit codes: 0 nothing to do, 1 changes, 2 an error.",
        allow_abbrev=False,
    )
    add_plan(plan)
    access = commands.add_parser(
        "access",
        help=SUMMARIES["access"],
        description="Lists who is in which group, why, and until when. Reads the cluster and "
        "lldap, and writes to neither. It needs the operator's settings, as in its Pod.",
        epilog="Exit codes: 0 when it has listed, 1 for an unknown user or group, 2 for an error.",
        allow_abbrev=False,
    )
    add_access(access)
    add_commands(commands)


def run_tool(
    arguments: argparse.Namespace,
    detected: Mapping[str, str],
    say: Callable[[str], None],
    complain: Callable[[str], None],
) -> int:
    """Run the one that `arguments` names; the exit code."""
    command = arguments.command
    if command in _WITH_SETTINGS:
        return _WITH_SETTINGS[command](arguments, os.environ, detected, say)
    if command == "validate":
        return run_validate(arguments, os.environ, sys.stdin.buffer, say)
    if command not in {"access", "plan"}:
        return run_migration(arguments, os.environ, sys.stdout, sys.stderr)
    sources = connect_sources(os.environ, vars(arguments), detected)
    if command == "access":
        return run_access(arguments, sources, say, complain)
    return run_plan(arguments, sources, sys.stdin.buffer, say, complain)
