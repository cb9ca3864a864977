"""Finds the accounts that should be locked out but still have access, and the coming expiries.

`check_lock_outs` looks at the accounts in lldap, because Ready=True does not prove a lock-out. An
operator that hangs, or whose clock is wrong, leaves an object Ready although its account should be
locked out by now.
"""

import datetime

from controller.access.lockout import is_being_locked_out, is_locked_out, reports_lock_out
from controller.api import LLDAP_USER, webui
from controller.api.reasons import Reason
from controller.commands.doctor.conditions import trouble_of
from controller.commands.doctor.findings import DoctorFindings
from controller.commands.doctor.inventory import Inventory
from controller.commands.terminal.text import join_names
from controller.configuration.settings import Settings
from controller.harness import Resource
from controller.kubernetes.resource import expiry_of, in_dry_run, instance_of, is_suspended
from controller.login.disabled import disabled_reason
from controller.login.keys import keys_to_switch
from controller.ownership.recyclestate import format_time, recycle_state
from lldap import User

_SUBJECT = "lock-outs"
_SOON = datetime.timedelta(days=14)
_RESUME = "remove their annotation paused or dry-run"
_FIND_CAUSE = (
    "fix the other findings first. If there are none and this one stays for a minute, check the "
    "clock of the operator's node, and restart the operator. If you cannot wait, "
    f"{webui.open_entry('Users', 'the account')}, click the red X beside each group, change its "
    'Mail and click "Save changes", and then click "Modify password"'
)
_REMOVE_KEYS = (
    "fix the other findings first. If this one stays for a minute, "
    f'{webui.open_entry("Users", "the account")}, remove its keys, and click "Save changes"'
)
_WAIT = (
    "wait, and run doctor again. The operator confirms these lock-outs one after another, which "
    "can take a slow lldap a few seconds each, and a restart would begin them again. If the "
    "list is no shorter after a minute, fix the other findings, and read the operator's log"
)
_BEING_DISABLED = f"{Reason.PROGRESSING}: .* is being disabled"


def check_lock_outs(site: Inventory, findings: DoctorFindings) -> None:
    """Report each account that should be locked out, but still has a login, group or key.

    This covers disabled and expired accounts, and accounts in this operator's recycle bin whose
    lock-out is due or has begun.
    """
    members = {member for group in site.directory.groups for member in group.members}
    names: dict[tuple[str, str], list[str]] = {}
    for user in sorted(site.directory.users, key=lambda each: each.id):
        has_keys = bool(keys_to_switch(user.attributes, off=True))
        if is_locked_out(user) and user.id not in members and not has_keys:
            continue
        state = recycle_state(user)
        owner = _object_of(site, user)
        access, fix = _describe_access(user, None if state else owner, is_member=user.id in members)
        if state:
            if state.is_of(site.settings) and (
                state.is_locked_out or state.lock_out_at <= site.now
            ):
                found = f"these are past their delay in the recycle bin, but {access}"
                names.setdefault((found, fix), []).append(user.id)
        elif owner and disabled_reason(owner, site.now, user):
            found = f"these are disabled or expired, but {access}"
            fix = _RESUME if is_suspended(owner) else fix
            names.setdefault((found, fix), []).append(user.id)
    for (found, fix), accounts in names.items():
        explains = _BEING_DISABLED if fix == _WAIT else ""
        findings.attention(_SUBJECT, f"{found}: {join_names(accounts)}", fix, explains=explains)


def _describe_access(user: User, owner: Resource | None, *, is_member: bool) -> tuple[str, str]:
    """Return the words for the access that remains to an account, and the remedy."""
    if not (is_locked_out(user) or is_being_locked_out(user)):
        return "can still log in", _FIND_CAUSE
    if is_member:
        return "are still in a group", _FIND_CAUSE
    if is_locked_out(user):
        return "still have a working SSH key in lldap", _REMOVE_KEYS
    # The objects are read after lldap, so an LldapUser may already report the end of its lock-out.
    is_progressing = owner is not None and trouble_of(owner).get("reason") == Reason.PROGRESSING
    if owner and not (is_progressing or reports_lock_out(owner)):
        # The lock-out has failed or was paused, so the present password may not be the operator's.
        return "their lock-out is not complete, so they may be able to log in", _FIND_CAUSE
    return "their lock-out is not complete yet", _WAIT


def _object_of(site: Inventory, user: User) -> Resource | None:
    """Return the LldapUser that owns the account, or else a Ready LldapUser with its username.

    The fallback covers an account that was deleted and created again in lldap without the operator
    noticing. The fallback skips an LldapUser whose Ready or GroupsReady condition shows a problem,
    such as a Conflict, since `check_conditions` reports that object.
    """
    ready = (each for each in site.competitors(LLDAP_USER, user.id) if not trouble_of(each))
    return site.owner(user) or next(ready, None)


def check_waiting_lock_outs(
    users: list[Resource], now: datetime.datetime, findings: DoctorFindings
) -> None:
    """Report the disabled or expired LldapUsers whose status does not confirm the lock-out.

    This replaces `check_lock_outs` when lldap cannot be read, as during an outage.
    """
    ending = (each for each in users if disabled_reason(each, now) and not in_dry_run(each))
    if keys := [each.key for each in ending if not reports_lock_out(each)]:
        findings.attention(
            _SUBJECT,
            "these LldapUsers are disabled or expired, but their lock-out is still waiting, so the "
            f"people may be able to log in: {join_names(keys)}",
            "fix the other findings. The operator locks these people out once it can reach lldap, "
            "unless their object is paused",
        )


def note_expiries(
    objects: list[Resource], now: datetime.datetime, findings: DoctorFindings
) -> None:
    """Note the LldapUsers and LldapMemberships that expire within two weeks, earliest first."""
    expiries = [
        (expiry, f"{each.kind} {each.key}")
        for each in objects
        if (expiry := expiry_of(each)) and now < expiry <= now + _SOON
        if not (each.deleting or each.spec.get("disabled"))
    ]
    for expiry, name in sorted(expiries):
        findings.note(
            "expiries of the next two weeks",
            f"{name} expires at {format_time(expiry)}",
            "if the access should last longer, set a later spec.expiresAt before that time",
        )


def check_unserved_lock_outs(
    objects: list[Resource], settings: Settings, now: datetime.datetime, findings: DoctorFindings
) -> None:
    """Report the disabled or expired LldapUsers that no operator seems to serve.

    Such an object has no status, and belongs to another instance or to a namespace that is not
    watched. For example, its instance label may be mistyped.
    """
    keys = [
        each.key
        for each in objects
        if each.kind == LLDAP_USER.kind and not each.recorded and disabled_reason(each, now)
        if instance_of(each.raw) != settings.instance or not settings.watches(each.namespace)
    ]
    if keys:
        findings.attention(
            _SUBJECT,
            "these LldapUsers are disabled or expired, but no operator serves them, so they lock "
            f"nobody out: {join_names(keys)}",
            "create them again with the right namespace or instance label, or run an operator for "
            "them",
        )
