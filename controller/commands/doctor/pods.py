"""Checks that the operator's Pods run with the settings that its manifest has now."""

from controller.commands.doctor.findings import DoctorFindings
from controller.commands.plugin.reader import DiscoveryError, NotAllowedError
from controller.commands.plugin.rollout import Obstacle
from controller.commands.servers import Servers
from controller.commands.terminal.text import join_names

_SUBJECT = "settings"


def check_pods(servers: Servers, findings: DoctorFindings) -> Obstacle | None:
    """Report a forgotten restart, a stuck rollout, and settings that are unknown or overridden.

    Return the reason why a Pod of the operator is not ready, or None if no such reason is known.
    """
    try:
        running = servers.running_operator()
        if running is None:
            return None
        mismatches = running.mismatches()
        overridden = running.own_settings.overridden()
    except NotAllowedError as error:
        found = (
            "the Pods may run with older settings than the manifest has. To check that, doctor "
            f"needs to {error.permissions[0]}"
        )
        fix = "add that permission to the operator's Role, or run doctor with the kubectl plugin"
        findings.unknown(_SUBJECT, found, fix)
        return None
    except DiscoveryError as error:
        findings.unknown(_SUBJECT, str(error), "")
        return None
    for each in mismatches:
        report = findings.wrong if each.is_fault else findings.attention
        report(each.subject, each.found, each.fix)
    for source, names in overridden.items():
        found = (
            f"ConfigMap {running.own_settings.name} overrides the values of {join_names(names)} in "
            f"ConfigMap {source}"
        )
        fix = f"keep each setting only in {running.deployment.settings_file}"
        findings.note(_SUBJECT, found, fix)
    if not mismatches:
        findings.ok(_SUBJECT, f"no change of {running.deployment} waits for a restart or a rollout")
    return running.rollout.obstacle()
