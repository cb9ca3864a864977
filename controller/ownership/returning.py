"""Checks and explains whether an object can get an lldap entry that a deleted object has left.

A username can be given to a new person, who must not inherit the old account's uuid, keys and
groups. The operator compares e-mail addresses to distinguish a returning person from a new one.
"""

from collections.abc import Sequence

from controller.api import LLDAP_GROUP, LLDAP_USER, Kind, webui
from controller.api.commands import command_line
from controller.api.names import SUCCESSOR_ANNOTATION
from controller.api.reasons import Reason
from controller.api.renaming import choose_another_name
from controller.configuration.settings import Settings
from controller.harness import ReasonedError, Resource, fail
from controller.ownership.entries import NAME_FREED_SECONDS, Entry, is_disabled_address, kind_of
from controller.ownership.formerowner import former_emails, former_owner, is_retained
from controller.ownership.losses import describe_loss
from controller.ownership.ownerattribute import OwnerAttribute
from controller.ownership.recyclestate import (
    RecycleState,
    describe_delay,
    describe_stay,
    describe_time,
    format_time,
    purge_command,
    recycle_state,
    recycled_groups,
)
from controller.ownership.transfer import has_left_invitation
from lldap import Mirror, User
from lldap.names import email_key

# An upper bound for an e-mail address. SMTP allows 64 bytes before the "@" and 255 after it.
_EMAIL_BYTES = 320


def real_addresses(*addresses: object) -> frozenset[str]:
    """Return the arguments that are e-mail addresses which can identify a person.

    This drops empty and overlong values, non-strings, and the placeholders of disabled accounts.
    """
    texts = (each for each in addresses if isinstance(each, str))
    return frozenset(
        each
        for each in texts
        if 0 < len(each.encode()) <= _EMAIL_BYTES and not is_disabled_address(each)
    )


def is_other_person(resource: Resource, entry: Entry) -> bool:
    """Return whether the LldapUser seems to be for another person than the leftover account.

    That is assumed if the account has known e-mail addresses and spec.email matches none of them.
    Only these accounts are checked:

    - An account that a deleted object has retained. An account with an invitation is checked only
      for the manifest that left the invitation behind.
    - An account in the recycle bin, unless the deleted object named this LldapUser as its
      successor.
    """
    if not isinstance(entry, User):
        return False
    if state := recycle_state(entry):
        if resource.key == state.successor:
            return False
    elif not (is_retained(entry) or has_left_invitation(resource, entry)):
        return False
    known = _known_addresses(entry)
    wanted = email_key(str(resource.spec.get("email", "")))
    return bool(known) and wanted not in map(email_key, (*known, entry.email))


def other_person_error(resource: Resource, user: Entry) -> ReasonedError:
    """Build the Conflict error for a leftover account that had another e-mail address.

    The message says what to do if the person is the same, and what to do for a new person.
    """
    assert isinstance(user, User)
    state = recycle_state(user)
    former = former_owner(resource, user)
    assert former is not None
    # Reveal the old address only if the former owner's namespace had the same name as this one.
    address = f" ({min(_known_addresses(user))})" if former.namespace == resource.namespace else ""
    where, remove = (
        (describe_stay(user, state), f"delete the account for good: {purge_command(user, state)}")
        if state
        else (f"user {user.id} was retained by {former.key}", webui.delete_entry("Users", "it"))
    )
    kept = ""
    if state and not (state.is_locked_out or is_disabled_address(user.email)):
        kept = f"The account keeps its password until {describe_time(state, state.lock_out_at)}. "
    return fail(
        Reason.CONFLICT,
        f"{where}, and had another e-mail address: {resource.key} changes nothing. {kept}For the "
        f"same person, apply the old address{address} first and the new one afterwards. For a new "
        f"person, {choose_another_name(LLDAP_USER)}, or {remove}",
    )


def namesake_error(resource: Resource, user: Entry) -> ReasonedError:
    """Build the Conflict error for an LldapUser whose username another person now has in lldap."""
    return fail(
        Reason.CONFLICT,
        f"the person of {resource.key} was deleted in lldap, and the new user {user.id} has "
        "another e-mail address: this object changes nothing. For a new person, delete this object "
        "and its file. For the same person, give the account the address of spec.email in lldap",
    )


def rebuild_advice(owner_attr: OwnerAttribute) -> str:
    """Return advice for an entry of another cluster, in case this cluster replaces that one.

    The advice refers to the command `doctor`, because a single entry does not show which cluster id
    the rebuilt cluster should use.
    """
    doctor = command_line("doctor", instance=owner_attr.instance)
    return f"If this cluster replaces that one, {doctor} says what to set"


def in_bin_error(
    settings: Settings, resource: Resource, entry: Entry, state: RecycleState
) -> ReasonedError:
    """Build the Conflict error for an entry in the recycle bin that this object may not restore.

    The message begins with another name, which a tenant can choose without help. It explains how to
    move the entry to this object before it offers any way to delete the entry.
    """
    owner_attr = state.owner_attr
    old = f"{kind_of(entry).kind} {state.owner_attr.key}"
    if state.is_of(settings):
        keep = (
            f"To move it here, apply {old} again with the annotation "
            f"{SUCCESSOR_ANNOTATION}={resource.key}, and delete that object once it is Ready"
        )
        there = ""
    else:
        keep = (
            f"To move it here, apply {old} again there with deletionPolicy: Retain, and delete "
            "that object once it is Ready"
        )
        if owner_attr.instance == settings.instance:
            message = f"{describe_stay(entry, state)}: {resource.key} changes nothing"
            is_freed = not isinstance(entry, User) and not state.is_locked_out
            after = NAME_FREED_SECONDS if is_freed else None
            return fail(
                Reason.CONFLICT, f"{message}. {rebuild_advice(owner_attr)}. {keep}", after=after
            )
        there = " there"
    where = describe_stay(entry, state)
    after = None
    new = f"For a new person, {choose_another_name(LLDAP_USER)}"
    if not isinstance(entry, User) and not state.is_locked_out:
        where = describe_delay(entry, "its name")
        after = NAME_FREED_SECONDS
        new = f"For a new group, {choose_another_name(LLDAP_GROUP)}, or wait"
    elif not isinstance(entry, User):
        new = f"For a new group, {choose_another_name(LLDAP_GROUP)}"
    elif state.is_of(settings) and not (state.is_locked_out or state.held):
        loss = describe_loss(entry, 0, f"at {format_time(state.lock_out_at)}")
        where = (
            f"user {entry.id} is in the recycle bin of namespace {owner_attr.namespace}, and {loss}"
        )
    purge = f"Or delete it for good{there}: {purge_command(entry, state)}"
    message = f"{where}: {resource.key} changes nothing. {new}. {keep}. {purge}"
    return fail(Reason.CONFLICT, message, after=after)


def restore_advice(mirror: Mirror, kind: Kind, name: str) -> str:
    """Return advice on restoring the named account or group, or "" if not in the recycle bin.

    The result is also empty if a group outside the recycle bin has taken the name.
    """
    named = mirror.user(name) if kind is LLDAP_USER else mirror.group_by_name(name)
    found: Sequence[Entry] = [named] if named else []
    if named is None and kind is not LLDAP_USER:
        found = recycled_groups(mirror, name)
    for entry in found:
        state = recycle_state(entry)
        if state is not None:
            again = f"apply {kind.kind} {state.owner_attr.key} again"
            return f"{describe_stay(entry, state)}. To restore it, {again}"
    return ""


def _known_addresses(user: User) -> frozenset[str]:
    state = recycle_state(user)
    return real_addresses(user.email, *(state.emails if state else former_emails(user)))
