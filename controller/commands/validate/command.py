"""The command: its flags, report and exit code."""

import argparse
from collections import defaultdict
from collections.abc import Callable, Mapping
from typing import BinaryIO

from controller.commands.validate.findings import Findings
from controller.commands.validate.loading import add_path_arguments, load_objects
from controller.commands.validate.objects import check_objects
from controller.commands.validate.references import References
from controller.commands.validate.secrets import check_secrets
from controller.commands.words import counted
from controller.configuration.config import load_some
from controller.kubernetes.resource import instance_of

_HOME = "lldap_virtual_group_namespace"


def add_validate(parser: argparse.ArgumentParser) -> None:
    """Add the arguments for `run_validate`."""
    add_path_arguments(parser)
    parser.add_argument(
        "--allow-external",
        action="store_true",
        help="Allow names of users, groups and attributes whose objects are kept elsewhere.",
    )
    parser.add_argument(
        "--lldap-virtual-group-namespace",
        metavar="NAME",
        help="Namespace of the built-in groups. Default: LLDAP_VIRTUAL_GROUP_NAMESPACE, else that "
        "of their manifests, else lldap-operator.",
    )


def run_validate(
    arguments: argparse.Namespace,
    environ: Mapping[str, str],
    stdin: BinaryIO,
    say: Callable[[str], None],
) -> int:
    """Run the command; the exit code. Raises ConfigError."""
    is_given = arguments.lldap_virtual_group_namespace or environ.get(_HOME.upper())
    home = load_some([_HOME], environ, vars(arguments), {})[_HOME] if is_given else None
    findings = Findings()
    loaded = load_objects(arguments.paths, arguments.namespace, stdin, findings)
    instances = defaultdict(list)
    for each in check_objects(loaded, findings):
        instances[instance_of(each.resource.raw)].append(each)
    allow_external = arguments.allow_external or not loaded.is_complete
    for objects in instances.values():
        References(objects, findings, home=home, allow_external=allow_external).check()
    check_secrets(loaded, findings)

    found, mistakes = findings.all(), findings.count_mistakes()
    counts = {"object": len(loaded.objects), "mistake": mistakes, "warning": len(found) - mistakes}
    summary = ", ".join(counted(number, thing) for thing, number in counts.items())
    say("\n".join([*map(str, found), summary]))
    return 1 if mistakes else 0
