"""The `deletions` command, which lists held deletions and confirms all or some of them.

If the guard against mass deletion is on, it holds the deletions when many objects are deleted at
once. The accounts keep their passwords, and the groups their members, until an administrator
confirms. An account's hold also ends at its spec.expiresAt.
"""

import argparse
from collections.abc import Sequence
from typing import Final

from controller.access.lockout import seems_locked_out
from controller.api import LLDAP_GROUP, RECONCILE_AT_ANNOTATION
from controller.api.commands import command_line, folder_command
from controller.api.names import RECYCLE_BIN_ATTRIBUTE
from controller.commands.checks.owners import describe_coming_loss
from controller.commands.cluster.connections import admins_of
from controller.commands.cluster.installers import how_to_replace
from controller.commands.servers import Servers
from controller.commands.terminal.output import complain, say
from controller.commands.terminal.text import name_or_placeholder, printable, quoted, table
from controller.configuration.config import CredentialsError
from controller.configuration.settings import Settings
from controller.dispatch.errors import explain_probe
from controller.kubernetes.client import Kube
from controller.ownership.entries import Entry, admin_group_key, kind_of, name_of
from controller.ownership.formerowner import noted_owner
from controller.ownership.recyclestate import (
    RecycleState,
    describe_recycled,
    format_time,
    recycle_state,
    recycled_entries,
)
from controller.reconcilers.recyclebin.massdeletion import deleted_near
from informers import ApiFailure, PatchType
from lldap import Directory, LldapError, User
from lldap.names import group_key

NOT_HELD: Final = 1
ERROR: Final = 2

Held = tuple[Entry, RecycleState]


class NotHeldError(Exception):
    """A name given with --confirm matches no held deletion, or more than one."""


def main(arguments: argparse.Namespace, servers: Servers) -> int:
    """Run the command and return its exit code. Raises ConfigError."""
    servers.use_operator()
    if (cluster := servers.cluster).value is None:
        complain(f"the held deletions cannot be read: {cluster.mistake or cluster.check()}")
        return ERROR
    try:
        return _run(arguments, servers, servers.client.read_directory())
    except NotHeldError as error:
        complain(printable(f"nothing was confirmed: {error}"))
        return NOT_HELD
    except (LldapError, CredentialsError) as error:
        complain(explain_probe(error).message)
        return ERROR


def _run(arguments: argparse.Namespace, servers: Servers, directory: Directory) -> int:
    settings = servers.settings
    entries: list[Entry] = [*directory.users, *directory.groups]
    found = sorted(((e, s) for e in entries if (s := recycle_state(e)) and s.held), key=_full_name)
    held = [each for each in found if each[1].is_of(settings)]
    foreign = [each for each in found if not each[1].is_of(settings)]
    retained = _retained_with(held, directory, settings)
    names = [n for n in arguments.confirm or () if n.lower().removeprefix("user/") not in retained]
    if chosen := {_full_name(each): each for each in (_find(held, name) for name in names)}:
        _confirm(servers, list(chosen.values()))
    elif not held:
        say(f"no deletion is held{' by this operator' if foreign else ''}")
    elif arguments.confirm_all:
        _confirm(servers, held)
    else:
        _list(held, directory, settings.instance)
    for entry, state in recycled_entries(entries, settings):
        if not (state.held or state.is_locked_out):
            loss = describe_coming_loss(entry, state)
            complain(
                printable(
                    f"The deletion of {describe_recycled(entry, state)} goes ahead without a "
                    f"confirmation: {loss}. To keep it, apply {kind_of(entry).kind} "
                    f"{state.owner_attr.key} again before then."
                )
            )
    if retained:
        disable = folder_command(
            "disable", name_or_placeholder(retained), instance=settings.instance
        )
        complain(
            printable(
                f"Deleted with them, but retained: {', '.join(retained)}. These accounts keep "
                f"their passwords whether or not you confirm. To lock one out, run {disable}."
            )
        )
    _list_foreign(foreign, servers)
    return 0 if names == (arguments.confirm or []) else NOT_HELD


def _retained_with(held: Sequence[Held], directory: Directory, settings: Settings) -> list[str]:
    """Return the retained accounts whose LldapUsers were deleted along with the held deletions.

    A retained account stays in lldap after its LldapUser is deleted. It can still log in even if
    the held deletions are confirmed. Accounts that are already locked out are not returned.
    """
    users = [each for each in directory.users if noted_owner(each) and not seems_locked_out(each)]
    deletions = {(state.deleted_at, state.owner_attr.namespace) for _, state in held}
    near = (deleted_near(settings, users, moment, namespace) for moment, namespace in deletions)
    return sorted({name_of(user) for found in near for _, user in found})


def _list_foreign(foreign: Sequence[Held], servers: Servers) -> None:
    holders: dict[tuple[str, str], list[Held]] = {}
    for entry, state in foreign:
        holders.setdefault((state.owner_attr.cluster, state.owner_attr.instance), []).append(
            (entry, state)
        )
    for (cluster, instance), held in holders.items():
        names = ", ".join(map(_full_name, held))
        is_same = instance == servers.settings.instance
        advice = f" {how_to_replace(servers.installed_operator, cluster)}." if is_same else ""
        complain(printable(f"Cluster {cluster}, instance {instance}, holds {names}.{advice}"))


def _full_name(held: Held) -> str:
    return describe_recycled(*held).replace(" ", "/", 1)


def _find(held: Sequence[Held], name: str) -> Held:
    key = group_key(name)
    found = [each for each in held if group_key(_full_name(each)) == key]
    found = found or [each for each in held if group_key(each[1].name) == key]
    if not found:
        raise NotHeldError(
            f"{quoted(name)} is not held. Run the command without --confirm to list the held "
            "deletions"
        )
    if len(found) > 1:
        choices = " or ".join(map(_full_name, found))
        raise NotHeldError(f"{quoted(name)} matches several held deletions: write {choices}")
    return found[0]


def _list(held: Sequence[Held], directory: Directory, instance: str) -> None:
    admins = admins_of(directory)
    rows = [("NAME", "OBJECT", "DELETED", "STATE")]
    for entry, state in held:
        message = "can still log in" if isinstance(entry, User) else "keeps its members"
        message += ", as an admin" if entry.id in admins else ""
        message += f"; {describe_coming_loss(entry, state)}"
        rows.append(
            (
                _full_name((entry, state)),
                state.owner_attr.key,
                format_time(state.deleted_at),
                message,
            )
        )
    for line in table(rows):
        say(line)
    confirm = command_line("deletions", "--confirm-all", instance=instance)
    complain(
        f"To keep them, apply their objects again. To destroy the passwords and empty the groups, "
        f"run {confirm}, or name some with --confirm."
    )


def _confirm(servers: Servers, held: Sequence[Held]) -> None:
    """Confirm the held deletions, by updating the recycle bin attribute of each account or group.

    The operator carries out the deletions later. If a new object has restored an entry meanwhile,
    the operator ignores the attribute, because the uid in the attribute is not the new owner's uid.
    """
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
                f"{describe_recycled(entry, state)} is being "
                f"{'disabled' if isinstance(entry, User) else 'emptied'} now, and is deleted at "
                f"{format_time(confirmed.delete_at)}"
            )
        )
    _request_full_refresh(servers)


def _request_full_refresh(servers: Servers) -> None:
    """Make the operator read all of lldap now, by annotating the LldapGroup of lldap_admin.

    The operator's polls may read the attributes of accounts with photos less often than other data,
    so the operator could otherwise notice a confirmation late.
    """
    path = Kube(servers.rest).path(LLDAP_GROUP.kind, *admin_group_key(servers.settings).split("/"))
    body = {"metadata": {"annotations": {RECONCILE_AT_ANNOTATION: servers.clock.now().isoformat()}}}
    try:
        servers.rest.patch(path, body, content_type=PatchType.MERGE, field_manager="kubectl-lldap")
    except ApiFailure:
        complain(
            "The confirmation is saved, but the operator could not be notified. It will act when "
            "it next polls lldap, or at the latest at its next resync."
        )
