"""Runs the checks of `validate`, prints the report and chooses the exit code."""

import argparse
import datetime
import sys
from collections import defaultdict
from collections.abc import Callable, Mapping
from typing import BinaryIO

from controller.api import INSTANCE_LABEL
from controller.commands.checks.objects import check_objects
from controller.commands.checks.secrets import check_secrets, warn_of_shared_passwords
from controller.commands.reading.arguments import Inputs
from controller.commands.reading.findings import Level, ManifestFindings
from controller.commands.reading.loading import load_objects
from controller.commands.servers import Servers
from controller.commands.terminal.output import say
from controller.commands.terminal.text import counted
from controller.commands.validate.references import References
from controller.configuration.config import load_some
from controller.kubernetes.resource import instance_of

_HOME = "lldap_virtual_group_namespace"


def main(arguments: argparse.Namespace, servers: Servers) -> int:
    """Run `validate` with the process's standard input and output, and return the exit code."""
    return run_validate(arguments, servers.environ, sys.stdin.buffer, say, servers.clock.now())


def run_validate(
    arguments: argparse.Namespace,
    environ: Mapping[str, str],
    stdin: BinaryIO,
    say: Callable[[str], None],
    now: datetime.datetime,
) -> int:
    """Check the manifests, print the report with `say`, and return the exit code.

    The exit code is 1 if the report has a mistake, such as an invalid manifest or a missing file,
    and 0 otherwise. Raises ConfigError if the arguments or settings are invalid.
    """
    is_given = arguments.lldap_virtual_group_namespace or environ.get(_HOME.upper())
    home = load_some([_HOME], environ, vars(arguments), {})[_HOME] if is_given else None
    findings = ManifestFindings()
    loaded = load_objects(Inputs.of(arguments), stdin, findings)
    instances = defaultdict(list)
    unread = list(loaded.unread)
    for each in check_objects(loaded, findings):
        instances[instance_of(each.resource.raw)].append(each)
        if each.unknown.get(f"metadata.labels.{INSTANCE_LABEL}"):
            # The instance label contains a variable, so this object may belong to any instance.
            # Treat its file as unread, so that references to the object are not called mistakes.
            unread.append(each.file)
    for objects in instances.values():
        References(
            objects, findings, home=home, allow_external=arguments.allow_external, unread=unread
        ).check(now)
    check_secrets(loaded, findings)
    warn_of_shared_passwords(loaded, findings)

    found = findings.all()
    mistakes = findings.count()
    warnings = findings.count(Level.WARNING)
    counts = {"object": len(loaded.objects), "mistake": mistakes, "warning": warnings}
    summary = ", ".join(counted(number, thing) for thing, number in counts.items())
    say("\n".join([*map(str, found), summary]))
    return 1 if mistakes else 0
