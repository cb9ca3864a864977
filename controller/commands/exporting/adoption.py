"""Reads from lldap and the cluster what the flags of `adopt` or `export` select."""

import argparse
import io
import sys
from dataclasses import replace
from functools import partial
from typing import Final

from controller.api import LLDAP_USER
from controller.commands.exporting import export
from controller.commands.exporting.consequences import note_variables
from controller.commands.flags.migrate import add_adopt
from controller.commands.servers import Servers
from controller.commands.writing import policies
from controller.commands.writing.declared import Declared
from controller.commands.writing.existing import Existing
from controller.commands.writing.manifest import Manifest
from controller.commands.writing.manifests import Content, Place, manifests
from controller.commands.writing.output import Folder
from controller.commands.writing.report import Report, user_words
from controller.configuration.config import (
    ConfigError,
    mistaken,
    require_own_namespace,
)
from controller.configuration.values import namespace
from informers import ApiFailure

_PLACE: Final = ("lldap_instance", "lldap_virtual_group_namespace")


def adopted_user(
    servers: Servers, username: str, folder: Folder | None, namespace: str | None
) -> Manifest | None:
    """Return the LldapUser that `adopt` would write, unless the account is in the recycle bin.

    Raises ConfigError and LldapError.
    """
    add_adopt(parser := argparse.ArgumentParser())
    given = argparse.Namespace(command="adopt", namespace=namespace)
    arguments, silent = parser.parse_args(["--", username], given), Report(said := io.StringIO())
    existing = folder.existing if folder else Existing()
    place = find_place(arguments, servers, existing)
    content = read_lldap(arguments, servers, place, existing, silent)
    made = [] if content.restored else manifests(content, place, silent, existing=existing)
    if user := next((each for each in made if each.kind == LLDAP_USER.kind), None):
        # The other notes are about the files of groups, which the caller does not write.
        lines = said.getvalue().splitlines(keepends=True)
        sys.stderr.writelines(each for each in lines if user_words(username) in each)
        note_variables([user], Report(sys.stderr))
    return user


def read_declared(servers: Servers, report: Report, *, attributes: bool = False) -> Declared:
    """List the objects of the cluster. An export can do without them, and says so."""
    try:
        if (cluster := servers.cluster).value is not None:
            return Declared.read(servers.rest, servers.rules, attributes=attributes)
        why = str(cluster.mistake.mistakes[0] if cluster.mistake else cluster.check())
    except ConfigError as error:
        why = str(error.mistakes[0])
    except ApiFailure as error:
        why = str(error)
    report.note(
        f"the cluster cannot be read ({why}). So every owner that lldap names is taken to exist, "
        "and every attribute to have no object. Do not apply a new manifest of something that has "
        "an object: it lacks fields such as expiresAt"
    )
    return Declared()


def read_lldap(
    arguments: argparse.Namespace,
    servers: Servers,
    place: Place,
    existing: Existing,
    report: Report,
) -> Content:
    """Return the selected accounts, groups and attributes. Raises LldapError."""
    is_adopt = arguments.command == "adopt"
    names = arguments.names if is_adopt else ()
    selection = export.Selection(
        arguments.user, arguments.group, arguments.attribute, arguments.access_only, names
    )
    declared = partial(read_declared, servers, report, attributes=not arguments.undeclared)
    content = export.read_content(
        servers.client,
        servers.config.lldap_admin_username,
        selection,
        place,
        report,
        secrets=arguments.secrets,
        read_declared=declared,
        undeclared=arguments.undeclared,
        existing=existing,
    )
    return replace(content, has_guards=policies.has_guards(servers.config) if is_adopt else None)


def find_place(arguments: argparse.Namespace, servers: Servers, existing: Existing) -> Place:
    """Return the instance and the namespaces of the objects. Raises ConfigError."""
    require_own_namespace(servers.environ, servers.flags)
    found = servers.settings("pod_namespace", *_PLACE)
    if arguments.namespace is not None:
        try:
            namespace(arguments.namespace)
        except ValueError as error:
            raise mistaken("--namespace", str(error)) from None
    return Place(
        instance=found["lldap_instance"],
        namespace=arguments.namespace
        or existing.usual_namespace()
        or found["lldap_virtual_group_namespace"],
        virtual_namespace=found["lldap_virtual_group_namespace"],
        operator_namespace=found["pod_namespace"],
    )
