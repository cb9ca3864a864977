"""`deletions` lists the deletions that the guard holds, and confirms all or some of them."""

import argparse
from collections.abc import Sequence
from typing import Final

from controller.api import LLDAP_GROUP, RECONCILE_AT_ANNOTATION
from controller.api.commands import command_line
from controller.api.names import RECYCLE_BIN_ATTRIBUTE
from controller.commands.access.formats import table
from controller.commands.output import complain, say
from controller.commands.servers import Servers
from controller.commands.words import printable, quoted
from controller.configuration.config import CredentialsError
from controller.dispatch.errors import explain_probe
from controller.kubernetes.client import Kube
from controller.ownership.binned import Binned, binned_entries, describe_binned, format_time
from controller.ownership.entries import Entry, admin_group_key, name_of
from informers import ApiFailure, PatchType
from lldap import Directory, LldapError, User
from lldap.names import LLDAP_ADMIN, group_key

NOT_HELD: Final = 1
ERROR: Final = 2

Held = tuple[Entry, Binned]


class NotHeldError(Exception):
    """A name means no held entry, or two."""


def main(arguments: argparse.Namespace, servers: Servers) -> int:
    """Run the command and return its exit code. Raises ConfigError."""
    servers.use_operator()
    if (cluster := servers.cluster).value is None:
        complain(f"the held deletions cannot be read: {cluster.mistake or cluster.check()}")
        return ERROR
    try:
        directory = servers.client.read_directory()
        entries = binned_entries([*directory.users, *directory.groups], servers.rules)
        held = sorted((each for each in entries if each[1].held), key=_full_name)
        if arguments.confirm:
            chosen = (_find(held, name) for name in arguments.confirm)
            _confirm(servers, list({_full_name(each): each for each in chosen}.values()))
        elif not held:
            say("no deletion is held")
        elif arguments.confirm_all:
            _confirm(servers, held)
        else:
            _list(held, directory, servers.rules.instance)
    except NotHeldError as error:
        complain(printable(f"nothing was confirmed: {error}"))
        return NOT_HELD
    except (LldapError, CredentialsError) as error:
        complain(explain_probe(error).message)
        return ERROR
    return 0


def _full_name(held: Held) -> str:
    return describe_binned(*held).replace(" ", "/", 1)


def _find(held: Sequence[Held], name: str) -> Held:
    key = group_key(name)
    found = [each for each in held if group_key(_full_name(each)) == key]
    found = found or [each for each in held if group_key(each[1].name) == key]
    if not found:
        raise NotHeldError(
            f"{quoted(name)} is not held. Without --confirm, the command lists what is"
        )
    if len(found) > 1:
        raise NotHeldError(f"write {' or '.join(map(_full_name, found))}")
    return found[0]


def _list(held: Sequence[Held], directory: Directory, instance: str) -> None:
    admins = {m for each in directory.groups if name_of(each) == LLDAP_ADMIN for m in each.members}
    rows = [("NAME", "OBJECT", "DELETED", "STATE")]
    for entry, state in held:
        words = "can still log in" if isinstance(entry, User) else "keeps its members"
        words += ", as an admin" if entry.id in admins else ""
        rows.append(
            (_full_name((entry, state)), state.mark.key, format_time(state.deleted_at), words)
        )
    for line in table(rows):
        say(line)
    confirm = command_line("deletions", "--confirm-all", instance=instance)
    complain(
        f"To keep them, apply their objects again. To destroy the passwords and empty the groups, "
        f"run {confirm}, or name some with --confirm."
    )


def _confirm(servers: Servers, held: Sequence[Held]) -> None:
    """Write only the bin's attribute, which means nothing if the entry was restored meanwhile."""
    complain(servers.describe())
    for entry, state in held:
        confirmed = state.confirm(servers.clock.now())
        values = {RECYCLE_BIN_ATTRIBUTE: confirmed.values()}
        if isinstance(entry, User):
            servers.client.update_user(entry.id, insert=values)
        else:
            servers.client.update_group(entry.id, insert=values)
        say(
            printable(
                f"{describe_binned(entry, state)} is to be "
                f"{'disabled' if isinstance(entry, User) else 'emptied'} at "
                f"{format_time(confirmed.lock_out_at)}, and deleted at "
                f"{format_time(confirmed.delete_at)}"
            )
        )
    _wake_operator(servers)


def _wake_operator(servers: Servers) -> None:
    """Have all of lldap read now, since a poll skips the attributes of accounts with photos."""
    path = Kube(servers.rest).path(LLDAP_GROUP.kind, *admin_group_key(servers.rules).split("/"))
    body = {"metadata": {"annotations": {RECONCILE_AT_ANNOTATION: servers.clock.now().isoformat()}}}
    try:
        servers.rest.patch(path, body, content_type=PatchType.MERGE, field_manager="kubectl-lldap")
    except ApiFailure:
        complain("The operator notices that at a poll, or at the latest at its next resync.")
