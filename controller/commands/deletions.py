"""The `deletions` command, which lists the recycle bin and confirms deletions.

In the recycle bin, an account keeps its password and a group its members during the deletion delay,
and for as long as the deletion is held. Confirming a deletion ends both at once.
"""

import argparse
from collections.abc import Sequence
from contextlib import suppress
from typing import Final, NoReturn

from controller.access.cacheview import CacheView
from controller.access.lockout import is_locked_out, seems_locked_out
from controller.api import LLDAP_GROUP, LLDAP_USER, RECONCILE_AT_ANNOTATION
from controller.api.commands import command_line, folder_command, purge_command
from controller.api.names import RECYCLE_BIN_ATTRIBUTE
from controller.api.reasons import Reason
from controller.commands.checks.owners import describe_coming_loss
from controller.commands.checks.views import ViewBuilder
from controller.commands.cluster.connections import admins_of, listed
from controller.commands.cluster.installers import how_to_replace
from controller.commands.cluster.owners import read_owner
from controller.commands.refusals import describe_waiting_deletion
from controller.commands.servers import Servers
from controller.commands.terminal.output import complain, say
from controller.commands.terminal.text import name_or_placeholder, printable, quoted, table
from controller.configuration.config import CredentialsError
from controller.configuration.settings import Settings
from controller.dispatch.errors import explain_probe
from controller.harness import ready_of
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import is_paused
from controller.ownership.entries import Entry, admin_group_key, kind_of, name_of
from controller.ownership.formerowner import noted_owner
from controller.ownership.recyclestate import (
    RecycleState,
    describe_recycled,
    format_time,
    listed_name,
    recycle_state,
)
from controller.reconcilers.recyclebin.candidates import cached_candidate
from controller.reconcilers.recyclebin.holdthreshold import deleted_near, is_kept_by_hold
from informers import ApiFailure, PatchType
from lldap import Directory, GroupWithMembers, LldapError, NotFound, User
from lldap.names import group_key

NOT_CONFIRMED: Final = 1
ERROR: Final = 2

Recycled = tuple[Entry, RecycleState]


class NoMatchError(Exception):
    """A name given with --confirm matches no deletion that can be confirmed, or more than one."""


def main(arguments: argparse.Namespace, servers: Servers) -> int:
    """Run the command and return its exit code. Raises ConfigError."""
    servers.use_operator()
    if (cluster := servers.cluster).value is None:
        complain(f"the recycle bin cannot be read: {cluster.mistake or cluster.check()}")
        return ERROR
    try:
        return _run(arguments, servers, servers.client.read_directory())
    except NoMatchError as error:
        complain(printable(f"nothing was confirmed: {error}"))
        return NOT_CONFIRMED
    except (LldapError, CredentialsError) as error:
        complain(explain_probe(error).message)
        return ERROR


def _run(arguments: argparse.Namespace, servers: Servers, directory: Directory) -> int:
    settings = servers.settings
    entries: list[Entry] = [*directory.users, *directory.groups]
    found = sorted(((e, s) for e in entries if (s := recycle_state(e))), key=_full_name)
    own = [each for each in found if each[1].is_of(settings)]
    foreign = [each for each in found if not each[1].is_of(settings)]
    held = [each for each in own if each[1].held]
    retained = _retained_with(held, directory, settings)
    names = [n for n in arguments.confirm or () if n.lower().removeprefix("user/") not in retained]
    waiting = [each for each in own if each[1].can_be_confirmed]
    matches = (_find(waiting, name) or _refuse(servers, entries, name) for name in names)
    chosen = {_full_name(each): each for each in matches}
    if confirmed := waiting if arguments.confirm_all else [*chosen.values()]:
        _confirm(servers, confirmed, _read_paused(servers, confirmed, directory))
        if held and chosen:
            _warn_of_coming_losses([each for each in waiting if _full_name(each) not in chosen])
    else:
        if own:
            _list(own, directory, settings)
        if not held:
            say(f"no deletion is held{' by this operator' if foreign else ''}")
        if not found:
            say("the recycle bin is empty")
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
    return 0 if names == (arguments.confirm or []) else NOT_CONFIRMED


def _warn_of_coming_losses(unconfirmed: Sequence[Recycled]) -> None:
    """Name the deletions that are not held, because an admin may expect them to wait as well."""
    for entry, state in unconfirmed:
        if not state.held:
            complain(
                printable(
                    f"The deletion of {describe_recycled(entry, state)} goes ahead without a "
                    f"confirmation: {describe_coming_loss(entry, state)}. To keep it, apply "
                    f"{kind_of(entry).kind} {state.owner_attr.key} again before then."
                )
            )


def _retained_with(held: Sequence[Recycled], directory: Directory, settings: Settings) -> list[str]:
    """Return the retained accounts whose LldapUsers were deleted along with the held deletions.

    A retained account stays in lldap after its LldapUser is deleted. It can still log in even if
    the held deletions are confirmed. Accounts that are already locked out are not returned.
    """
    users = [each for each in directory.users if noted_owner(each) and not seems_locked_out(each)]
    deletions = {(state.deleted_at, state.owner_attr.namespace) for _, state in held}
    near = (deleted_near(settings, users, moment, namespace) for moment, namespace in deletions)
    return sorted({name_of(user) for found in near for _, user in found})


def _list_foreign(foreign: Sequence[Recycled], servers: Servers) -> None:
    holders: dict[tuple[str, str], list[Recycled]] = {}
    for entry, state in foreign:
        holders.setdefault((state.owner_attr.cluster, state.owner_attr.instance), []).append(
            (entry, state)
        )
    for (cluster, instance), recycled in holders.items():
        names = ", ".join(
            _full_name(each) + (" (held)" if each[1].held else "") for each in recycled
        )
        is_same = instance == servers.settings.instance
        advice = f" {how_to_replace(servers.installed_operator, cluster)}." if is_same else ""
        where = f"The recycle bin of cluster {cluster}, instance {instance}"
        complain(printable(f"{where}, has {names}.{advice}"))


def _full_name(recycled: Recycled) -> str:
    return listed_name(*recycled)


def _find(waiting: Sequence[Recycled], name: str) -> Recycled | None:
    key = group_key(name)
    found = [each for each in waiting if group_key(_full_name(each)) == key]
    found = found or [each for each in waiting if group_key(each[1].name) == key]
    if len(found) > 1:
        choices = " or ".join(map(_full_name, found))
        raise NoMatchError(f"{quoted(name)} matches several deletions: write {choices}")
    return found[0] if found else None


def _refuse(servers: Servers, entries: Sequence[Entry], name: str) -> NoReturn:
    """Raise NoMatchError for a name that matches no deletion which can be confirmed.

    A deletion can also wait outside the recycle bin, as it does if only the deletion delay is set.
    Its object is then still Terminating, and its status says what the deletion waits for.
    """
    for entry in entries:
        prefix = "user" if isinstance(entry, User) else "group"
        is_named = group_key(name) in {name_of(entry), f"{prefix}/{name_of(entry)}"}
        owner = read_owner(servers.rest, entry) if is_named and not recycle_state(entry) else None
        if owner and ready_of(owner.recorded).get("reason") == Reason.DELETING:
            raise NoMatchError(
                f"{quoted(name)} is not in the recycle bin. {describe_waiting_deletion(owner)}"
            )
    raise NoMatchError(
        f"{quoted(name)} is neither held nor in its deletion delay. Run the command without "
        "--confirm to list the recycle bin"
    )


def _list(recycled: Sequence[Recycled], directory: Directory, settings: Settings) -> None:
    admins = admins_of(directory)
    held = [state for _, state in recycled if state.held]
    rows = [("NAME", "OBJECT", "DELETED", "KEPT UNTIL", "STATE")]
    for entry, state in recycled:
        access = _describe_access(entry, state, is_admin=entry.id in admins)
        if not state.held and is_kept_by_hold(settings, state, held):
            access += "; kept longer while the deletion that it was part of is held"
        until = "held" if state.held else format_time(state.delete_at)
        deleted = format_time(state.deleted_at)
        rows.append((_full_name((entry, state)), state.owner_attr.key, deleted, until, access))
    for line in table(rows):
        say(line)
    instance = settings.instance
    adopt = folder_command("adopt", "NAME", instance=instance)
    complain(f"To restore one, apply its file, or the one that {adopt} writes.")
    if any(state.can_be_confirmed for _, state in recycled):
        confirm = command_line("deletions", "--confirm-all", instance=instance)
        complain(
            f"To destroy all these passwords and empty all these groups now, run {confirm}, or "
            "name some with --confirm."
        )
    if not held:
        purge = purge_command(LLDAP_USER, "NAME", instance)
        complain(f"To delete accounts for good now, run {purge}. For groups, write --group.")


def _describe_access(entry: Entry, state: RecycleState, *, is_admin: bool) -> str:
    """Return what access an entry in the recycle bin still gives, and until when."""
    is_user = isinstance(entry, User)
    if isinstance(entry, User) and is_locked_out(entry):
        return "disabled"
    if state.is_locked_out and not state.held:
        is_done = isinstance(entry, GroupWithMembers) and not entry.members
        return "emptied" if is_done else f"is being {'disabled' if is_user else 'emptied'}"
    access = "can still log in" if is_user else "keeps its members"
    return f"{access}{', as an admin' if is_admin else ''}; {describe_coming_loss(entry, state)}"


def _read_paused(servers: Servers, chosen: Sequence[Recycled], directory: Directory) -> CacheView:
    """Return a view of lldap and of the paused objects that could restore the chosen entries.

    The view also has the LldapGroups, because those of the built-in groups can forbid a restore. A
    namespace that cannot be listed is skipped, so that it does not prevent the confirmation.
    """
    settings = servers.settings
    builder = ViewBuilder(settings, servers.rest, servers.hash_key, servers.clock.now())
    builder.view.mirror.fill(directory)
    keys = {key for _, state in chosen for key in (state.owner_attr.key, state.successor) if key}
    for namespace in {settings.virtual_group_namespace, *(key.split("/")[0] for key in keys)}:
        with suppress(ApiFailure):
            found = listed(servers.rest, namespace, (LLDAP_USER, LLDAP_GROUP))
            builder.add(each for kind, each in found if kind is LLDAP_GROUP or is_paused(each))
    return builder.view


def _describe_confirmed(view: CacheView, entry: Entry, state: RecycleState) -> str:
    """Return a sentence that says what the operator does with an entry that was just confirmed."""
    label = describe_recycled(entry, state)
    done = "disabled" if isinstance(entry, User) else "emptied"
    candidate = cached_candidate(view, entry, state, for_deletion=False)
    if candidate and is_paused(candidate):
        return (
            f"{label} is NOT {done} yet, because the paused {candidate.kind} {candidate.key} would "
            "restore it. To let the deletion go on, delete that object"
        )
    return f"{label} is being {done} now, and is deleted at {format_time(state.delete_at)}"


def _confirm(servers: Servers, chosen: Sequence[Recycled], view: CacheView) -> None:
    """Confirm the deletions, by updating the recycle bin attribute of each account or group.

    The operator carries out the deletions later. Each entry is read again just before the write,
    because its delay may have ended meanwhile. The lock-out stores the entry's memberships in the
    same attribute, and writing the older state would lose them.
    """
    complain(servers.describe())
    client = servers.client
    for known, former in chosen:
        state = None
        with suppress(NotFound):
            entry = client.user(known.id) if isinstance(known, User) else client.group(known.id)
            state = recycle_state(entry)
        if not (state and state.can_be_confirmed and state.owner_attr == former.owner_attr):
            label = describe_recycled(known, former)
            say(
                printable(
                    f"{label} was locked out, restored or deleted meanwhile, so it is skipped"
                )
            )
            continue
        confirmed = state.confirm(servers.clock.now())
        values = {RECYCLE_BIN_ATTRIBUTE: confirmed.values()}
        if isinstance(entry, User):
            client.update_user(entry.id, insert=values)
        else:
            client.update_group(entry.id, insert=values)
        say(printable(_describe_confirmed(view, entry, confirmed)))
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
