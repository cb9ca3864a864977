"""Provides the entry point of the `doctor` command, which runs the checks and prints the result."""

import argparse
import os
import sys
from collections.abc import Callable

from controller.commands.advice import with_context
from controller.commands.doctor.basedn import check_base_dn
from controller.commands.doctor.cluster import ClusterChecks
from controller.commands.doctor.conditions import wait_for_objects
from controller.commands.doctor.deployment import check_deployment
from controller.commands.doctor.findings import DoctorFindings
from controller.commands.doctor.pods import check_pods
from controller.commands.doctor.polling import check_polling
from controller.commands.doctor.server import (
    check_lldap,
    check_login_time,
    check_passwords,
    check_release,
)
from controller.commands.servers import Servers
from controller.commands.terminal import colour
from controller.commands.terminal.output import say
from controller.configuration.values import Adoption


def main(arguments: argparse.Namespace, servers: Servers) -> int:
    """Run `doctor`, print its findings to standard output, and return the exit code."""
    servers.use_operator()
    wait_for_objects(servers, arguments.timeout)
    painted = colour.coloured(say, colour.DOCTOR, sys.stdout, os.environ)
    return run_doctor(servers, lambda line: painted(with_context(line, vars(arguments))))


def run_doctor(servers: Servers, say: Callable[[str], None]) -> int:
    """Run all checks, pass each line of output to `say`, and return the exit code.

    The exit code is 1 if a finding is labelled WRONG, or with --strict also ACTION. Invalid
    settings raise ConfigError.
    """
    config = servers.config
    findings = DoctorFindings(servers.installed_operator, in_pod=servers.operator is None)
    if config.lldap_password_hash_key_file is None:
        found = "without it, the status of each LldapUser holds an unkeyed hash of its password"
        fix = "write 32 random bytes into a file and its path into this variable"
        findings.note("LLDAP_PASSWORD_HASH_KEY_FILE", found, fix)
    if config.lldap_adoption is Adoption.ALWAYS:
        found = "it is Always, so any LldapUser can take over an account without an owner"
        fix = "remove the setting; an object that then says NotAdopted names a command for it"
        findings.note("LLDAP_ADOPTION", found, fix)
    client = servers.client
    rest = servers.rest
    directory = check_lldap(config, client, findings, servers.operator)
    if directory is not None:
        check_polling(config, client, directory, findings, servers.clock)
        check_release(servers.session, findings)
        check_passwords(servers.session, servers.credentials, findings)
        check_login_time(servers.session, findings)
    check_base_dn(servers, findings)
    obstacle = check_pods(servers, findings)
    if servers.operator:
        check_deployment(
            servers.operator,
            config,
            rest,
            findings,
            obstacle,
            reaches_lldap=directory is not None,
        )
    ClusterChecks(servers, directory, findings).run()
    for line in findings.lines(verbose=bool(servers.flags.get("verbose"))):
        say(line)
    return int(findings.needs_attention if servers.flags.get("strict") else findings.wrongs > 0)
