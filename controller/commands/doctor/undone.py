"""Reports the changes made directly in lldap that the operator has recently undone.

The changes come from each object's status.undoneChanges. They are grouped by their likely cause: a
second operator, a restore of lldap's database from a backup, or an edit by a person.
"""

import datetime
from typing import NamedTuple

from controller.access.lockout import seems_locked_out
from controller.api import LLDAP_USER
from controller.api.commands import command_line
from controller.api.names import OWNER_ATTRIBUTE, RESET_PASSWORD_ANNOTATION, UndoneType
from controller.api.shared import UNDONE_CHANGES, parse_expiry
from controller.commands.doctor.findings import DoctorFindings
from controller.commands.doctor.inventory import SHOWN_FOR, Inventory
from controller.commands.doctor.podadvice import disable_command
from controller.commands.refusals import command_for
from controller.commands.terminal.text import counted, join_names, name_or_placeholder
from controller.harness import Resource
from controller.login.disabled import disabled_reason
from controller.login.record import ResetResult, password_date, read_record
from controller.ownership.entries import lldap_name_of, name_of
from controller.ownership.ownerstate import OwnerState
from controller.ownership.recyclestate import format_time, recycle_state
from controller.reconcilers.common.drift import (
    SHARED_ID_COUNT,
    advise_on_reopened_account,
    describe_undone,
)
from lldap import User
from lldap.names import group_key

# Some undone changes suggest that lldap's database was restored from a backup, such as a disabled
# account that was enabled again. Other changes that the operator undid within this time of such a
# change are normally attributed to the same restore.
_ONE_RESTORE = datetime.timedelta(minutes=2)
# Two operators that overwrite each other's owner attribute back off for up to one resync period.
# Their conflict therefore counts as over only after this much time without an overwrite.
_LONGEST_TRUCE = datetime.timedelta(minutes=30)
_LOCKED_OUT_AGAIN = UndoneType.ENABLED, ""
_RETURNED = UndoneType.DELETED, "restored"
_OWNER_CHANGED = UndoneType.EDITED, OWNER_ATTRIBUTE


class _Undone(NamedTuple):
    resource: Resource
    change: tuple[str, str]
    """The fields `type` and `name` of the item in status.undoneChanges, such as (Edited, email)."""
    at: datetime.datetime
    times: int
    is_edited_since: bool


def check_undone_changes(site: Inventory, findings: DoctorFindings) -> list[User]:
    """Report the changes in lldap that the operator has undone during the last seven days.

    Return the accounts that can log in again because lldap's database seems to have been restored
    from a backup, so that later checks do not report them a second time.
    """
    items = [
        _Undone(
            each,
            (item["type"], item.get("name", "")),
            at,
            item["count"],
            item.get("observedGeneration") != each.generation,
        )
        for each in site.objects
        for item in each.recorded.get(UNDONE_CHANGES.name) or ()
        if (at := parse_expiry(item["lastTime"])) and at >= site.now - SHOWN_FOR
    ]
    if fights := [e for e in items if e.change == _OWNER_CHANGED and e.times >= SHARED_ID_COUNT]:
        last = max(each.at for each in fights)
        found = (
            f"a second operator with the id {site.settings.cluster} took these over again and "
            f"again, last at {format_time(last)}: {_list_claims(fights)}"
        )
        if site.now - last < _LONGEST_TRUCE:
            fix = "stop the operator of the old cluster. This finding ends 30 minutes later"
            findings.attention("two operators", found, fix, explains="Drifted")
        else:
            findings.note("two operators", found)
        items = [each for each in items if abs(each.at - last) > _LONGEST_TRUCE]
    signs = {e.at for e in items if e.change in {_LOCKED_OUT_AGAIN, _RETURNED, _OWNER_CHANGED}}
    members = {name_of(each): each.members for each in site.directory.groups}
    repairs = []
    for each in items:
        if each.change[0] == UndoneType.ENABLED and each.change[1]:
            _report_session(each, site, findings)
        elif any(abs(each.at - at) < _ONE_RESTORE for at in signs):
            repairs.append(each)
        else:
            _report_change(each, site, findings, is_settled=_is_settled(each, members))
    return _report_restore(site, repairs, findings)


def _report_session(item: _Undone, site: Inventory, findings: DoctorFindings) -> None:
    name = lldap_name_of(item.resource)
    if disabled_reason(item.resource, site.now) and any(e.id == name for e in site.directory.users):
        found = f"somebody set the {item.change[1]} of {name} in lldap; {_describe_undoing(item)}"
        advice = advise_on_reopened_account(item.resource, site.now)
        findings.attention("disabled accounts", found, advice)


def _report_change(
    item: _Undone, site: Inventory, findings: DoctorFindings, *, is_settled: bool
) -> None:
    """Report one change in lldap that the operator has undone.

    The finding is labelled ACTION only if undoing the change may have given back access that an
    admin meant to revoke. That applies to a removed member, a deletion and a changed email address.
    """
    resource = item.resource
    change, edit = describe_undone(resource, *item.change)
    found = f"{resource.kind} {resource.key}: {change} in lldap; {_describe_undoing(item)}"
    # A restore that only loses newer accounts, groups and values looks like a person's edits.
    may_be_restore = (
        "if lldap's database was restored from an older backup at that time, nobody made these "
        f"changes. In that case, {_advise_on_former_groups(site)}. This finding ends after "
        "seven days"
    )
    if is_settled or not edit or disabled_reason(resource, site.now):
        findings.note("undone changes", found, may_be_restore)
        return
    was_revoked = item.change[0] in {UndoneType.MEMBER_REMOVED, UndoneType.DELETED}
    is_grave = was_revoked or item.change == (UndoneType.EDITED, "email")
    report = findings.attention if is_grave else findings.note
    report("undone changes", f"{found}; to make the change stay, {edit}", may_be_restore)


def _report_restore(
    site: Inventory, repairs: list[_Undone], findings: DoctorFindings
) -> list[User]:
    enabled = [e for e in site.directory.users if not seems_locked_out(e) and not recycle_state(e)]
    resets = {
        e.id: owner for e in enabled if (owner := site.owner(e)) and _has_lost_reset(e, owner)
    }
    if not (repairs or resets):
        return []
    names = {lldap_name_of(each.resource) for each in repairs if each.change == _RETURNED}
    returned = [e for e in enabled if e.id in names or site.state(e) is OwnerState.ABANDONED]
    lines = ["it looks restored from an older copy"]
    fixes = []
    instance = site.settings.instance
    if returned:
        lines.append(f"these can log in again: {join_names(sorted(e.id for e in returned))}")
        name = name_or_placeholder([each.id for each in returned])
        fixes.append(f"lock leavers out with {disable_command(name, instance, findings.pod)}")
    if resets:
        lines.append(
            f"a reset was undone, so the former password works: {join_names(sorted(resets))}"
        )
        fixes.append(f"run {command_for('reset-password', *resets.values())} again")
    if locked := [each for each in repairs if each.change == _LOCKED_OUT_AGAIN]:
        lines.append(f"the operator has locked these out again: {_list_claims(locked)}")
    names |= {lldap_name_of(each.resource) for each in locked}
    if others := [each for each in repairs if lldap_name_of(each.resource) not in names]:
        lines.append(f"the operator has repaired these: {_list_claims(others)}")
    report = findings.attention if fixes else findings.note
    for line in lines:
        report("lldap's database", line, "; ".join([*fixes, _advise_on_former_groups(site)]))
    return returned


def _advise_on_former_groups(site: Inventory) -> str:
    """Return how to find the memberships that a restore has brought back.

    The operator cannot end a membership for which the restored database has no grant, such as one
    from before the account's adoption.
    """
    access = command_line("access", instance=site.settings.instance)
    return (
        f'people may be back in former groups: look for "added in lldap" in the output of {access}'
        ", and remove former members in the web UI"
    )


def _has_lost_reset(user: User, owner: Resource) -> bool:
    """Return whether a restore of lldap's database brought back the password from before a reset.

    The result is False if lldap shows that the password was set after the time in the annotation
    reset-password-at, because the old password then no longer works. That time is known only if the
    annotation has the format that the `reset-password` command writes.
    """
    record = read_record(user)
    if record is None or record.result is not ResetResult.UNDONE:
        return False
    # The `reset-password` command sets this annotation to "<time>-<random suffix>".
    asked = parse_expiry(owner.annotations.get(RESET_PASSWORD_ANNOTATION, "").rpartition("-")[0])
    return asked is None or datetime.datetime.fromisoformat(password_date(user)) < asked


def _describe_undoing(item: _Undone) -> str:
    return f"the operator undid that {counted(item.times, 'time')}, last at {format_time(item.at)}"


def _list_claims(items: list[_Undone]) -> str:
    return join_names(sorted({lldap_name_of(each.resource) for each in items}))


def _is_settled(item: _Undone, members: dict[str, frozenset[str]]) -> bool:
    """Return whether the change that the operator undid seems to have been dealt with since.

    An added or removed member is settled if the group in lldap now reflects that change. For other
    changes, status.undoneChanges stores no value to compare, so any later edit of the spec counts.
    """
    what, name = item.change
    if what not in {UndoneType.MEMBER_ADDED, UndoneType.MEMBER_REMOVED}:
        return item.is_edited_since
    own = lldap_name_of(item.resource)
    user, group = (own, group_key(name)) if item.resource.kind == LLDAP_USER.kind else (name, own)
    return (user in members.get(group, ())) == (what == UndoneType.MEMBER_ADDED)
