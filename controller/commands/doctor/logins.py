"""Finds problems with passwords, groups and admin access that the Ready condition does not show."""

import datetime

from controller.access.admins import NO_ADMIN_LEFT, how_to_make_admin
from controller.access.grants import parse_record, stored_values
from controller.access.privileges import gives_privileges
from controller.access.specs import has_disabled_address, is_blank, named_groups
from controller.api import LLDAP_GROUP, Origin, PasswordPolicy, webui
from controller.api.commands import folder_command
from controller.api.shared import parse_expiry
from controller.commands.appliers.applied import how_to_settle, is_unapplied_lock_out
from controller.commands.appliers.managers import find_appliers
from controller.commands.cluster.connections import admins_of
from controller.commands.doctor.conditions import trouble_of
from controller.commands.doctor.findings import DoctorFindings
from controller.commands.doctor.inventory import SHOWN_FOR, Inventory
from controller.commands.refusals import command_for
from controller.commands.terminal.text import join_names, name_or_placeholder
from controller.configuration.settings import Settings
from controller.harness import Resource
from controller.login.disabled import inherited_lock_out
from controller.login.record import (
    ENFORCING,
    SETTING_ONCE,
    Stage,
    password_date,
    policy_of,
    read_record,
)
from controller.login.status import PasswordStatus
from controller.ownership.entries import lldap_name_of, name_of, virtual_groups
from controller.ownership.status import OwnershipStatus
from lldap import Directory, Group, User
from lldap.names import LLDAP_ADMIN

# A generated password that is set within this time after an account's creation counts as the
# account's original password, unless the account was adopted. If it is set later, it is assumed to
# have replaced another password.
_WITH_THE_ACCOUNT = datetime.timedelta(minutes=1)
_HOW_TO_JOIN = (
    "name the group in spec.groups, and the account's namespace in allowedNamespaces of the "
    "group's object. Anyone who may write lldap objects in that namespace then gets the group's "
    "rights in lldap. For an account that needs no group, write `groups: []`"
)


def check_logins(site: Inventory, findings: DoctorFindings) -> None:
    """Check the admins, the lock-outs, the applications' groups and the people's passwords."""
    directory = site.directory
    settings = site.settings
    enabled = {each.id: each for each in directory.users if not has_disabled_address(each)}
    admins = admins_of(directory)
    if not admins.intersection(enabled) - {settings.own_user}:
        # A new lldap has only the admin that its configuration names, whose password the person who
        # installed lldap knows. If the operator uses that account, this state is only worth a note.
        report = findings.note if _is_first_admin(directory, settings) else findings.attention
        report("admins", NO_ADMIN_LEFT, how_to_make_admin(settings.virtual_group_namespace))
    accounts = [(user, site.owner(user)) for _, user in sorted(enabled.items())]
    _check_unapplied_lock_outs(site, findings)
    _check_applications(directory, accounts, findings)
    _check_guarded_members(site, findings)
    _check_passwords(accounts, settings, findings)
    _check_lost_secrets(site, findings)


def _is_first_admin(directory: Directory, settings: Settings) -> bool:
    """Return whether the operator uses the account that lldap created at its first start.

    That account is called `admin` by default. Under any other name, it is the oldest account, and
    about as old as lldap_admin. The second condition matters if the first account was deleted.
    """
    if settings.own_user == "admin":
        return True
    oldest = min(directory.users, key=_created, default=None)
    if oldest is None or oldest.id != settings.own_user:
        return False
    return any(
        _created(oldest) - _created(each) < datetime.timedelta(minutes=1)
        for each in directory.groups
        if each.display_name == LLDAP_ADMIN
    )


def _created(entry: User | Group) -> datetime.datetime:
    return datetime.datetime.fromisoformat(entry.creation_date)


def _check_unapplied_lock_outs(site: Inventory, findings: DoctorFindings) -> None:
    unapplied = (each for each in site.users if is_unapplied_lock_out(each, site.now))
    # Skip an LldapUser that no tool has applied, such as one from `kubectl create`, because no
    # applied file contradicts its spec.disabled. Still report it if its lock-out is inherited from
    # an earlier LldapUser.
    users = [each for each in unapplied if find_appliers(each.raw) or inherited_lock_out(each)]
    for each in users:
        by = "an earlier object" if inherited_lock_out(each) else "a command"
        findings.attention(
            "lock-outs",
            f"{lldap_name_of(each)} was disabled by {by}, but the manifest of LldapUser {each.key} "
            "seems to lack disabled: true",
            how_to_settle(
                name_or_placeholder([*map(lldap_name_of, users)]),
                instance=site.settings.instance,
                has_folder=findings.pod is None,
            ),
        )


def _check_guarded_members(site: Inventory, findings: DoctorFindings) -> None:
    """Report the members of a built-in group whose LldapGroup has lost spec.allowedNamespaces.

    When that LldapGroup is deleted, for example by a GitOps prune, the operator creates it again
    without the field. If the hold is on, it keeps the members from other namespaces in the group.
    If the hold is off, this check reports nothing.
    """
    groups = {name_of(each): each for each in site.directory.groups}
    built_in = virtual_groups(site.settings) if site.settings.mass_deletion_threshold else {}
    for each in site.objects:
        group = groups.get(built_in.get(each.key, ""))
        if group is None or each.kind != LLDAP_GROUP.kind or not is_blank(each):
            continue
        kept = {
            user.id: reason.namespace
            for user in site.directory.users
            if user.id in group.members and site.owner(user)
            for reason in parse_record(stored_values(user)).grants_for(group)
            if reason.namespace != each.namespace
        }
        if kept:
            findings.attention(
                f"{each.kind} {each.key}",
                f"it has lost its allowedNamespaces, so only the hold keeps "
                f"{join_names(sorted(kept))} in {group.display_name}",
                "apply its file again, with "
                f"`allowedNamespaces: [{', '.join(sorted(set(kept.values())))}]`",
            )


def _check_lost_secrets(site: Inventory, findings: DoctorFindings) -> None:
    times = ((e, parse_expiry(e.recorded.get("passwordReplacedAt"))) for e in site.users)
    if users := [each for each, at in times if at and at > site.now - SHOWN_FOR]:
        names = [*map(lldap_name_of, users)]
        findings.note(
            "new passwords",
            "these applications got a new password, because their Secret was lost: "
            + join_names(names),
            "if an application does not read the Secret, give it what "
            f"{command_for('password', *users)} prints",
        )


def _check_applications(
    directory: Directory, accounts: list[tuple[User, Resource | None]], findings: DoctorFindings
) -> None:
    built_in = {name_of(each): each.members for each in directory.groups if gives_privileges(each)}
    members = {member for each in directory.groups for member in each.members}
    refused = []
    groupless = []
    for user, owner in accounts:
        if owner is None or policy_of(owner) not in ENFORCING or trouble_of(owner):
            continue
        lost = [n for n in named_groups(owner) if n in built_in and user.id not in built_in[n]]
        needs_group = policy_of(owner) == PasswordPolicy.GENERATE and owner.spec.get("groups") != []
        if lost:
            refused.append(f"{user.id} (not in {lost[0]})")
        elif needs_group and user.id not in members:
            groupless.append(f"{user.id} (in no group)")
    # An account that names no group is as its manifest says, and may need none.
    for report, found in ((findings.attention, refused), (findings.note, groupless)):
        if found:
            report(
                "applications",
                "these accounts lack a group, so their LDAP searches may find no other users: "
                + join_names(found),
                _HOW_TO_JOIN,
            )


def _check_passwords(
    accounts: list[tuple[User, Resource | None]], settings: Settings, findings: DoctorFindings
) -> None:
    lost = []
    resettable = []
    replaced = []
    for user, owner in accounts:
        record = read_record(user)
        if record is None or record.is_outdated(user):
            continue
        if record.stage is Stage.LOST:
            lost.append(user)
            if owner and policy_of(owner) in SETTING_ONCE:
                resettable.append(user.id)
        elif record.stage is Stage.FIRST and owner and _has_new_first_password(user, owner):
            replaced.append(owner)
    if lost:
        # lldap before 0.6.3 does not report when a password was changed. These accounts may then
        # have a new password already, so the finding is only a note.
        is_sure = lost[0].password_modified_date is not None
        fix = f"{webui.set_password('each account')}. The people can also {webui.FORGOT_PASSWORD}"
        if resettable:
            # The status knows the password policy, so its advice is not repeated here.
            reset = f"for {join_names(resettable)}, do what the LldapUser's Ready message says"
            fix = reset if len(resettable) == len(lost) else f"{reset}. For the others, {fix}"
        (findings.attention if is_sure else findings.note)(
            "destroyed passwords",
            "these accounts are enabled again, but a lock-out destroyed their passwords: "
            + join_names([each.id for each in lost]),
            fix,
        )
    if names := [*map(lldap_name_of, replaced)]:
        disable = folder_command("disable", name_or_placeholder(names), instance=settings.instance)
        findings.note(
            "destroyed passwords",
            "these have only a new first password, as a person who was enabled again does: "
            f"{join_names(names)}",
            f"give the person what {command_for('password', *replaced)} prints. This finding ends "
            f"when they choose their own password. For a person who has left, run {disable}",
        )


def _has_new_first_password(user: User, owner: Resource) -> bool:
    """Return whether a generated password replaced the account's password without a reset request.

    This happens when a disabled account is enabled again. A replacement is assumed if the account
    was adopted, or if the password was set more than a minute after the account was created.
    """
    status = PasswordStatus(owner.recorded)
    if status.reset_at or status.done_reset or not status.generated_secret:
        return False
    created, changed = map(
        datetime.datetime.fromisoformat, (user.creation_date, password_date(user))
    )
    is_adopted = OwnershipStatus(owner.recorded).origin == Origin.ADOPTED
    return is_adopted or changed > created + _WITH_THE_ACCOUNT
