"""The command `doctor`, which runs the checks in order."""

import argparse
from collections.abc import Callable, Mapping

from controller.commands.connections import ROUTE, api_server, lldap_server
from controller.commands.doctor.basedn import check_base_dn
from controller.commands.doctor.cluster import ClusterChecks
from controller.commands.doctor.deployment import check_deployment
from controller.commands.doctor.findings import Findings
from controller.commands.doctor.polling import check_polling
from controller.commands.doctor.server import check_lldap, check_passwords
from controller.configuration.config import load
from controller.configuration.values import Adoption
from controller.process.clock import SystemClock
from lldap import Client
from lldap.serverkey import ServerKey


def run_doctor(
    arguments: argparse.Namespace,
    environ: Mapping[str, str],
    detected: Mapping[str, str],
    say: Callable[[str], None],
) -> int:
    """Run all checks and return the exit code, 1 for a fault. Raises ConfigError."""
    config, findings = load(environ, vars(arguments), detected), Findings(say)
    if config.lldap_password_hash_key_file is None:
        found = "without it, the status of each LldapUser holds an unkeyed hash of its password"
        fix = "write 32 random bytes into a file and its path into this variable"
        findings.note("LLDAP_PASSWORD_HASH_KEY_FILE", found, fix)
    if config.lldap_adoption is Adoption.ALWAYS:
        found = "it is Always, so any LldapUser can take over an account without an owner"
        fix = "remove the setting; an object that then says NotAdopted names a command for it"
        findings.note("LLDAP_ADOPTION", found, fix)
    clock = SystemClock()
    with (
        lldap_server(config, clock) as (session, own),
        api_server(config.kubeconfig, config.call_seconds, clock) as rest,
    ):
        client = Client(session, ids_first=True)
        directory = check_lldap(config, client, findings)
        if directory is not None:
            check_polling(config, client, directory, findings, clock)
            check_passwords(session, own, findings)
        check_base_dn(config, findings)
        if operator := ROUTE.get().operator:
            check_deployment(operator, config, rest, findings)
        ClusterChecks(config, rest, directory, findings, ServerKey(session)).run()
    say(findings.summary)
    return 1 if findings.wrongs else 0
