"""Reads the lldap entries and cluster objects that the flags of `adopt` or `export` select."""

import argparse
import io
import sys
from dataclasses import replace
from typing import Final, NamedTuple

from controller.api import LLDAP_USER, PasswordPolicy
from controller.api.specs import find_violations
from controller.commands.exporting import export
from controller.commands.exporting.consequences import note_variables
from controller.commands.exporting.namespaces import can_lock_out, needs_invitation
from controller.commands.flags.migrate import add_adopt
from controller.commands.servers import Servers
from controller.commands.terminal.text import quoted
from controller.commands.writing import policies
from controller.commands.writing.existing import Existing
from controller.commands.writing.liveobjects import LiveObjects
from controller.commands.writing.manifest import Manifest
from controller.commands.writing.manifests import Content, Place, manifests
from controller.commands.writing.output import Folder
from controller.commands.writing.report import LEFT_OUT, Report, user_label
from controller.configuration.config import (
    ConfigError,
    mistaken,
    require_own_namespace,
)
from controller.configuration.values import namespace
from controller.ownership.formerowner import former_emails
from informers import ApiFailure
from lldap import User
from lldap.names import email_key

_PLACE: Final = ("lldap_instance", "lldap_virtual_group_namespace")


class AdoptedUser(NamedTuple):
    """A new LldapUser for an unmanaged account."""

    manifest: Manifest
    account: User
    can_lock_out: bool
    """Whether the object's namespace may disable the account, given the account's groups."""
    needs_invitation: bool


def adopted_user(
    servers: Servers, username: str, folder: Folder | None, namespace: str | None
) -> AdoptedUser | None:
    """Return the LldapUser that `adopt` would write for the account.

    Return None if `adopt` would write none, or if the account is in the recycle bin. Unlike
    `adopt`, replace an e-mail address that the API server would reject, because an invalid address
    must not prevent a lock-out. For the same reason, ignore an LldapUser that was not allowed to
    adopt the account. Can raise ConfigError and LldapError.
    """
    add_adopt(parser := argparse.ArgumentParser())
    given = argparse.Namespace(command="adopt", namespace=namespace)
    arguments = parser.parse_args(["--", username], given)
    silent = Report(said := io.StringIO())
    existing = folder.existing if folder else Existing()
    place = find_place(arguments, servers, existing)
    content = read_lldap(arguments, servers, place, existing, silent, to_disable=username)
    content = _with_valid_addresses(content, silent)
    made = manifests(_without_restored(content), place, silent, existing=existing)
    user = next((each for each in made if each.kind == LLDAP_USER.kind), None)
    account = next((each for each in content.as_read if isinstance(each, User)), None)
    # Keep only the messages that name this account. Other messages concern, for example, the
    # manifests of its groups, which the caller does not write.
    lines = [e for e in said.getvalue().splitlines(keepends=True) if user_label(username) in e]
    if user is None or account is None:
        sys.stderr.write("".join(each for each in lines if each.startswith(f"# {LEFT_OUT}")))
        return None
    adopted = AdoptedUser(
        user,
        account,
        can_lock_out=can_lock_out(account, user.namespace, content),
        needs_invitation=needs_invitation(account, user.namespace, content),
    )
    if adopted.can_lock_out:
        sys.stderr.write("".join(lines))
        note_variables([user], Report(sys.stderr))
    return adopted


def _without_restored(content: Content) -> Content:
    """Remove the accounts and groups that `adopt` would restore from the recycle bin.

    A username also selects a deleted group of the same name. That group must neither prevent the
    account's lock-out nor appear in the new LldapUser's spec.groups.
    """
    directory = content.directory
    users = [each for each in directory.users if each.uuid not in content.restored]
    groups = [each for each in directory.groups if each.uuid not in content.restored]
    return replace(content, directory=replace(directory, users=users, groups=groups))


def _with_valid_addresses(content: Content, report: Report) -> Content:
    """Replace e-mail addresses that are invalid in spec.email, since lldap accepts any text."""
    taken = {email_key(each.email) for each in content.source.users}
    noted = {each.uuid: former_emails(each) for each in content.as_read}
    users = []
    for user in content.directory.users:
        if not _is_valid_address(email := user.email):
            # Prefer the account's recorded former address. Without an invitation, an LldapUser
            # needs that address to adopt an account that an earlier LldapUser left behind with
            # deletionPolicy: Retain.
            visible = "".join(filter(_is_valid_address, email))
            usable = (
                each
                for each in (*noted.get(user.uuid, ()), visible)
                if each and _is_valid_address(each) and email_key(each) not in taken
            )
            email = next(usable, f"{user.uuid}@unknown.invalid")
            report.note(
                f"{user_label(user.id)} has the address {quoted(user.email)}, which spec.email "
                f"cannot hold. Its LldapUser gets {quoted(email)}: check that before you enable it"
            )
        users.append(replace(user, email=email))
    return replace(content, directory=replace(content.directory, users=users))


def _is_valid_address(email: str) -> bool:
    spec = {"username": "any", "email": email, "passwordPolicy": PasswordPolicy.IGNORE.value}
    return not any(find_violations(LLDAP_USER.spec, spec, "spec"))


def read_live_objects(servers: Servers, report: Report, *, attributes: bool = False) -> LiveObjects:
    """List the operator's objects in the cluster.

    If the cluster cannot be read, print a note and return an empty index, because an export also
    works without the cluster.
    """
    try:
        if (cluster := servers.cluster).value is not None:
            return LiveObjects.read(servers.rest, servers.settings, attributes=attributes)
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
    return LiveObjects()


def read_lldap(
    arguments: argparse.Namespace,
    servers: Servers,
    place: Place,
    existing: Existing,
    report: Report,
    *,
    to_disable: str | None = None,
) -> Content:
    """Read the accounts, groups and attributes that `arguments` select. Can raise LldapError.

    `to_disable` is the username for which `disable` needs a manifest. An LldapUser that may not
    adopt that account is ignored. The manifest lists all groups, so that they can be given back.
    """
    is_adopt = arguments.command == "adopt"
    names = arguments.names if is_adopt else ()
    selection = export.Selection(
        arguments.user,
        arguments.group,
        arguments.attribute,
        arguments.access_only,
        names,
        # An admin's LldapUser belongs in the operator's namespace. If a group such as `staff` went
        # there too, the LldapUsers of the other people could not join that group.
        leaves_groups=bool(names) and place.is_operators and to_disable is None,
    )

    def live_objects() -> LiveObjects:
        found = read_live_objects(servers, report, attributes=not arguments.undeclared)
        if to_disable is not None:
            found.ignore_refused_user(to_disable)
        return found

    content = export.read_content(
        servers.client,
        servers.config.lldap_admin_username,
        selection,
        place,
        report,
        secrets=arguments.secrets,
        read_live_objects=live_objects,
        undeclared=arguments.undeclared,
        existing=existing,
    )
    return replace(content, has_guards=policies.has_guards(servers.config) if is_adopt else None)


def find_place(arguments: argparse.Namespace, servers: Servers, existing: Existing) -> Place:
    """Return the instance and the namespaces for new manifests. Can raise ConfigError."""
    require_own_namespace(servers.environ, servers.flags)
    found = servers.read_settings("pod_namespace", *_PLACE)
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
