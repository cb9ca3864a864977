"""Finds in lldap what a manifest needs to restore an entry of the recycle bin."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from controller.access.grants import ENDED, Source, parse_record, stored_values
from controller.access.specs import has_disabled_address
from controller.api import PasswordPolicy
from controller.api.passwordsecret import DEFAULT_KEY, default_secret_name
from controller.commands.checks.owners import describe_coming_loss
from controller.commands.writing import policies
from controller.commands.writing.existing import Existing
from controller.commands.writing.liveobjects import LiveObjects
from controller.commands.writing.manifests import Restored
from controller.commands.writing.objectnames import ObjectNames
from controller.commands.writing.report import Report, entry_label
from controller.login.record import Stage, read_record
from controller.ownership.entries import Entry, kind_of, name_of
from controller.ownership.recyclestate import (
    RecycleState,
    describe_stay,
    format_time,
    recycle_state,
)
from lldap import Directory, User
from lldap.names import group_key


def with_former_names(directory: Directory) -> Directory:
    """Give each group name that is free to the group in the bin that had it last."""
    taken = {name_of(each) for each in directory.groups}
    found = sorted(
        (s.deleted_at, g.id, s.name) for g in directory.groups if (s := recycle_state(g))
    )
    last = {group_key(name): (key, name) for _, key, name in found if group_key(name) not in taken}
    names = dict(last.values())
    groups = [replace(g, display_name=names.get(g.id, g.display_name)) for g in directory.groups]
    return replace(directory, groups=groups)


def find_restored(
    named: Directory,
    whole: Directory,
    live_objects: LiveObjects,
    existing: Existing,
    report: Report,
) -> Iterator[tuple[str, Restored]]:
    """Yield the uuid and the object of each entry that needs a new file. Report on all entries."""
    ids = {each.id for each in named.groups}  # Only `whole` has the members that are in the bin.
    entries: list[Entry] = [*named.users, *(each for each in whole.groups if each.id in ids)]
    for entry, state in ((e, s) for e in entries if (s := recycle_state(e))):
        stay, owner_attr, kind = describe_stay(entry, state), state.owner_attr, kind_of(entry)
        if not state.is_locked_out:
            stay += f"; {describe_coming_loss(entry, state)}"
        if other := live_objects.find_by_lldap_name(kind, name_of(entry)):
            why = f"{other.kind} {other.key} names it: see that object's condition Ready"
            report.left_out(entry_label(entry), f"{stay}, and {why}")
        elif live_objects.has_object(entry):
            why = "only an operator that watches that namespace restores it: run adopt there"
            report.left_out(entry_label(entry), f"{stay}, and {why}")
        elif written := existing.find_entry(entry):
            report.note(f"{stay}. To restore it, apply {written.file.path}")
        else:
            taken = live_objects.taken_names(owner_attr.namespace, ()).get(kind.kind)
            name = ObjectNames("restored", reserved=taken).give([owner_attr.name])[owner_attr.name]
            spec = _user_spec(entry, state, name, whole) if isinstance(entry, User) else {}
            report.note(f"{stay}. Applying the new file restores it. {_unknown(entry, state)}")
            if isinstance(entry, User) and (why := _why_disabled(entry, state, live_objects)):
                spec["disabled"] = True
                report.note(f"{entry_label(entry)} {why}, so the file says disabled: true")
            yield entry.uuid, Restored(owner_attr.namespace, name, spec)


def _user_spec(user: User, state: RecycleState, name: str, whole: Directory) -> dict[str, Any]:
    spec: dict[str, Any] = {"email": min(state.emails or [user.email])}
    grants, record = parse_record(stored_values(user)), read_record(user)
    # The operator gives back the groups that were added in lldap, and they stay undeclared.
    if groups := {
        group.display_name
        for group in whole.groups
        for reason in grants.grants_for(group)
        if user.id in group.members and reason.source is Source.GROUPS and reason.owner_uid != ENDED
    }:
        spec["groups"] = sorted(groups)
    if state.expires_at:
        spec["expiresAt"] = format_time(state.expires_at)
    if state.secret not in {"", default_secret_name(name)}:
        spec["passwordSecretRef"] = {"name": state.secret, "key": DEFAULT_KEY}
    # A lock-out overwrites the record, and only the username still hints at an application.
    is_hinted = has_disabled_address(user) and user.id.startswith(policies.APPLICATION_PREFIX)
    if state.secret and (is_hinted or (record and record.stage is Stage.MANAGED)):
        spec["passwordPolicy"] = PasswordPolicy.GENERATE.value
        spec[policies.POLICY] = policies.RETAIN_APPLICATION
    return spec


def _why_disabled(user: User, state: RecycleState, live_objects: LiveObjects) -> str:
    """Say why a lock-out has to outlast the restore, or return an empty text."""
    if not has_disabled_address(user):
        return ""
    record = read_record(user)
    if not state.is_locked_out or (record and record.disabled_by):
        return "was disabled before its deletion"
    is_known = (
        record and live_objects.settings and not live_objects.settings.recreate_deleted_accounts
    )
    return "" if is_known else "may have been disabled before its deletion"


def _unknown(entry: Entry, state: RecycleState) -> str:
    check = "lldap does not remember all of the former file, so check"
    if not isinstance(entry, User):
        # The members' records of grants show includeGroups until the group is emptied.
        return (
            f"{check} allowedNamespaces{', includeGroups' * state.is_locked_out} and exactMembers"
        )
    text = f"{check} {'the address, ' * (len(state.emails) != 1)}the policies and the Secret"
    lost = ". The password is destroyed, and spec.groups is not known: add the groups again"
    return text + lost * has_disabled_address(entry)
