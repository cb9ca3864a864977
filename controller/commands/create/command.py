"""The command `create`.

An application's file has only its LldapUser. The built-in group's list of namespaces is shared, so
it stays in a file of its own, where a copy of an application's file cannot replace it.
"""

import argparse
import sys
from typing import Final

from controller.access.specs import ALLOWED_NAMESPACES, allows
from controller.api import (
    LLDAP_GROUP,
)
from controller.api.reasons import Reason
from controller.commands.connections import pages
from controller.commands.create.folder import ExportFolder
from controller.commands.create.manifests import manifest_of, new_manifest
from controller.commands.migrate.existing import Written
from controller.commands.migrate.output import OutputError, print_documents
from controller.commands.migrate.report import Report
from controller.commands.output import OUTPUT_LOST
from controller.commands.people.users import RefusedError, reporting
from controller.commands.servers import Servers
from controller.commands.validate.findings import nearest
from controller.commands.words import quoted
from controller.configuration.config import ConfigError
from controller.harness import Resource, ready_of
from controller.kubernetes.client import GROUP_PATH
from controller.ownership.entries import is_built_in, virtual_name
from informers import ApiFailure, ListWatch
from lldap.names import group_key

_PEOPLE: Final = "people"
_POWERS: Final = {
    "lldap_strict_readonly": "read all accounts",
    "lldap_password_manager": "set the password of everybody who is not an admin",
}
# The operator makes a deleted object again without its list, and the applications leave the group.
_NEVER_PRUNED: Final = {
    "argocd.argoproj.io/sync-options": "Delete=false,Prune=false",
    "kustomize.toolkit.fluxcd.io/prune": "disabled",
}


@reporting
def main(arguments: argparse.Namespace, servers: Servers) -> int:
    """Run the command and return its exit code."""
    report = Report(sys.stderr)
    try:
        (_write if arguments.output else _print)(arguments, servers, report)
    except OSError as error:
        raise RefusedError(f"{error.filename or arguments.output}: {error.strerror}") from None
    except OutputError as error:
        report.say(str(error))
        return OUTPUT_LOST
    return 0


def _print(arguments: argparse.Namespace, servers: Servers, report: Report) -> None:
    instance = servers.setting("lldap_instance")
    manifest = manifest_of(arguments, arguments.namespace or _PEOPLE, instance)
    print_documents([manifest], sys.stdout)
    if arguments.kind == "application":
        for group in manifest.body["spec"]["groups"]:
            report.note(_how_to_allow(group, manifest.namespace, instance))


def _write(arguments: argparse.Namespace, servers: Servers, report: Report) -> None:
    instance = servers.setting("lldap_instance")
    folder = ExportFolder(arguments.output, instance, report)
    home = folder.usual_namespace() or _PEOPLE
    namespace = arguments.namespace or home
    manifest = manifest_of(arguments, namespace, instance)
    folder.add(manifest)
    for group in map(group_key, manifest.body["spec"].get("groups", ())):
        written = folder.groups().get(group)
        if written is None and not is_built_in(group):
            meant = nearest(group, folder.groups())
            hint = f"; the nearest is {quoted(meant)}" if meant else ""
            report.note(f"{arguments.output} has no group {quoted(group)}{hint}")
        elif written and _allows(written, namespace, home):
            continue
        elif arguments.kind == "application" and group in _POWERS:
            if _allow(folder, group, namespace, servers):
                who = f"whoever may write lldap objects or read Secrets in {namespace}"
                report.note(f"{who} can {_POWERS[group]}")
            else:
                report.note(_how_to_allow(group, namespace, instance))
        elif written or namespace != home:
            report.note(_how_to_allow(group, namespace, instance))


def _allows(group: Written, namespace: str, home: str) -> bool:
    metadata = {"name": "", "namespace": group.namespace or home}
    return allows(Resource({**group.body, "metadata": metadata}), namespace)


def _allow(folder: ExportFolder, group: str, namespace: str, servers: Servers) -> bool:
    """Open a built-in group to the namespace, unless that could close it to another."""
    if written := folder.groups().get(group):
        return folder.allow(written, namespace)
    instance = servers.setting("lldap_instance")
    live = _read_built_in(servers, virtual_name(instance, group))
    if live is None:
        return False
    # A list in the cluster comes from a file elsewhere, and two files would replace each other's.
    if live.namespace == namespace or live.spec.get(ALLOWED_NAMESPACES):
        return allows(live, namespace)
    spec = {"displayName": group, ALLOWED_NAMESPACES: [namespace]}
    manifest = new_manifest(LLDAP_GROUP, live.key, spec, instance)
    manifest.body["metadata"]["annotations"] = dict(_NEVER_PRUNED)
    folder.add(manifest)
    return True


def _read_built_in(servers: Servers, name: str) -> Resource | None:
    try:
        source = ListWatch(servers.rest, f"{GROUP_PATH}/{LLDAP_GROUP.plural}")
        groups = [Resource(each) for page in pages(source) for each in page.items]
    except (ConfigError, ApiFailure):
        return None
    served = (each for each in groups if ready_of(each.recorded).get("reason") == Reason.BUILT_IN)
    return next((each for each in served if each.name == name), None)


def _how_to_allow(group: str, namespace: str, instance: str) -> str:
    name = virtual_name(instance, group_key(group)) if is_built_in(group) else quoted(group)
    return (
        f"to do: add {namespace} to spec.allowedNamespaces of the LldapGroup {name}, unless it is "
        "in that namespace. Keep the other entries, and keep that object in one file of its own"
    )
