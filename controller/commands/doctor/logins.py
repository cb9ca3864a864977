"""Finds the people and applications whose access is not what their Ready objects suggest."""

import datetime
from collections.abc import Sequence

from controller.access.admins import NO_ADMIN_LEFT, WAY_BACK
from controller.access.privileges import gives_rights
from controller.access.specs import disabled_reason, has_disabled_address, named_groups
from controller.api import LLDAP_USER, Origin, PasswordPolicy
from controller.api.commands import command_line
from controller.commands.doctor.findings import Findings
from controller.commands.words import list_names
from controller.configuration.rules import Rules
from controller.harness import Resource
from controller.kubernetes.resource import is_suspended
from controller.login.record import ENFORCING, Stage, password_date, policy_of, read_record
from controller.login.status import PasswordStatus
from controller.ownership.entries import name_of
from lldap import Directory, User
from lldap.names import LLDAP_ADMIN

_WITH_THE_ACCOUNT = datetime.timedelta(minutes=1)  # A later first password has replaced one.


def check_logins(
    directory: Directory,
    objects: Sequence[Resource],
    rules: Rules,
    now: datetime.datetime,
    findings: Findings,
) -> None:
    """Check the admins, the lock-outs, the applications' groups and the people's passwords."""
    owners = {each.recorded.get("uuid"): each for each in objects if each.kind == LLDAP_USER.kind}
    enabled = {each.id: each for each in directory.users if not has_disabled_address(each)}
    admins = {m for each in directory.groups if name_of(each) == LLDAP_ADMIN for m in each.members}
    if not admins.intersection(enabled) - {rules.own_user}:
        # Whoever gives the operator lldap's own admin knows that password, and uses it too.
        report = findings.note if rules.own_user == "admin" else findings.attention
        report(
            "admins",
            NO_ADMIN_LEFT,
            f"add {LLDAP_ADMIN} to a person's spec.groups, or see {WAY_BACK}",
        )
    accounts = [(user, owners.get(user.uuid)) for _, user in sorted(enabled.items())]
    if held_up := [u.id for u, o in accounts if o and is_suspended(o) and disabled_reason(o, now)]:
        found = f"these are disabled or expired, but can still log in: {list_names(held_up)}"
        findings.attention("lock-outs", found, "remove their annotation paused or dry-run")
    _check_applications(directory, accounts, findings)
    _check_passwords(accounts, rules, findings)


def _check_applications(
    directory: Directory, accounts: list[tuple[User, Resource | None]], findings: Findings
) -> None:
    built_in = {name_of(each): each.members for each in directory.groups if gives_rights(each)}
    members = {member for each in directory.groups for member in each.members}
    found = []
    for user, owner in accounts:
        if owner is None or policy_of(owner) not in ENFORCING:
            continue
        lost = [n for n in named_groups(owner) if n in built_in and user.id not in built_in[n]]
        needs_group = policy_of(owner) == PasswordPolicy.GENERATE and owner.spec.get("groups") != []
        if lost or (needs_group and user.id not in members):
            found.append(f"{user.id} ({f'not in {lost[0]}' if lost else 'in no group'})")
    if found:
        findings.attention(
            "applications",
            f"without its group, an account finds nobody else: {list_names(found)}",
            "name the group in spec.groups, and the account's namespace in allowedNamespaces of "
            "the group's object. For an account that needs no group, write `groups: []`",
        )


def _check_passwords(
    accounts: list[tuple[User, Resource | None]], rules: Rules, findings: Findings
) -> None:
    lost, replaced = [], []
    for user, owner in accounts:
        record = read_record(user)
        if record is None or record.is_outdated(user):
            continue
        if record.stage is Stage.LOST:
            lost.append(user)
        elif record.stage is Stage.FIRST and owner and _has_new_first_password(user, owner):
            replaced.append(user.id)
    if lost:
        # Before 0.6.3 lldap does not show whether somebody has set a password since.
        is_sure = lost[0].password_modified_date is not None
        (findings.attention if is_sure else findings.note)(
            "destroyed passwords",
            "a lock-out took them from accounts that are enabled again: "
            + list_names([each.id for each in lost]),
            'set new ones in lldap\'s web UI, or let the people use "Forgot password"',
        )
    if replaced:
        findings.attention(
            "destroyed passwords",
            f"only a new first password opens these, as after they were enabled again: "
            f"{list_names(replaced)}",
            "for a person who has left, commit `disabled: true`. Give the others what "
            f"{command_line('password', 'NAME', instance=rules.instance)} prints",
        )


def _has_new_first_password(user: User, owner: Resource) -> bool:
    """Tell whether the account got a generated password late, although nobody asked for a reset."""
    status = PasswordStatus(owner.recorded)
    if status.reset_at or status.done_reset or not status.generated_secret:
        return False
    created, changed = map(
        datetime.datetime.fromisoformat, (user.creation_date, password_date(user))
    )
    return owner.recorded.get("origin") == Origin.ADOPTED or changed > created + _WITH_THE_ACCOUNT
