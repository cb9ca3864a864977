"""Finds the accounts and groups in lldap that no object manages and that an admin should review.

An example is an account that can still log in although its LldapUser was deleted.
"""

from collections import defaultdict

from controller.access.cacheview import CacheView
from controller.access.lockout import seems_locked_out
from controller.access.privileges import gives_privileges
from controller.access.undeclared import undeclared_built_in_groups
from controller.api import webui
from controller.api.commands import adopt_privileged_command, command_line
from controller.api.names import FORMER_OWNER_ATTRIBUTE, OWNER_ATTRIBUTE, RECYCLE_BIN_ATTRIBUTE
from controller.commands.checks.owners import invited, label_of
from controller.commands.doctor.findings import DoctorFindings
from controller.commands.doctor.inventory import Inventory
from controller.commands.doctor.podadvice import disable_command
from controller.commands.terminal.text import join_names, name_or_placeholder
from controller.harness import Resource
from controller.ownership.adoption import last_owner
from controller.ownership.copiedowner import describe_copied_owner
from controller.ownership.entries import Entry, name_of
from controller.ownership.ownerattribute import Invitation, owner_uid, parse_owner
from controller.ownership.ownerstate import OwnerState
from controller.ownership.recyclestate import recycle_state
from lldap import User

_DELETED = "accounts whose object was deleted"
_WITHOUT_OBJECT = {OwnerState.FREE, OwnerState.ABANDONED, OwnerState.UNREADABLE}


def check_owners(site: Inventory, findings: DoctorFindings, *, reported: list[User]) -> None:
    """Report the accounts and groups that have lost their object, and unmanaged privileged users.

    An entry that stayed in lldap because of deletionPolicy: Retain counts as having lost its object
    only if it is an account that can still log in.

    Each account or group appears in at most one of these findings. The accounts in `reported` are
    skipped, because another check has already reported them.
    """
    built_in = [each for each in site.directory.groups if gives_privileges(each)]
    left = {}
    dead = []
    privileged = {}
    instance = site.settings.instance
    dropped: list[Entry] = []
    reported = [*reported, *_report_copied_owners(site, findings)]
    for entry in (
        each for each in site.entries if not recycle_state(each) and each not in reported
    ):
        state = site.state(entry)
        former = last_owner(entry)
        permissions = sorted(each.display_name for each in built_in if entry.id in each.members)
        is_open = isinstance(entry, User) and not seems_locked_out(entry)
        if state in _WITHOUT_OBJECT and _has_lost_owner_in_bin(entry):
            dropped.append(entry)
        elif former and is_open and state is OwnerState.NAMED:
            fix = "see what the new object for that name says: `disable` needs one that is Ready"
            findings.attention(
                _DELETED, f"this one can still log in: {entry.id} ({former.key})", fix
            )
        elif former and is_open and state in _WITHOUT_OBJECT:
            left[name_of(entry)] = f"{entry.id} ({', '.join([former.key, *permissions])})"
        elif former and state is OwnerState.ABANDONED:
            dead.append(f"{label_of(entry)} ({former.key})")
        elif permissions and state in _WITHOUT_OBJECT and entry.id != site.settings.own_user:
            privileged[name_of(entry)] = f"{entry.id} ({', '.join(permissions)})"
    _report_dropped_from_bin(site, findings, dropped)
    if left:
        disable = disable_command(name_or_placeholder([*left]), instance, findings.pod)
        findings.attention(
            _DELETED,
            f"they can still log in: {join_names([*left.values()])}",
            f"apply their files, or lock one out with {disable}. To keep one without an "
            f"object, {webui.remove_rows('Users', 'it', FORMER_OWNER_ATTRIBUTE)}. If its field "
            f"{OWNER_ATTRIBUTE.capitalize()} has a value, empty that field too",
        )
    if dead:
        clear = webui.clear_field("Users or Groups", "each", OWNER_ATTRIBUTE)
        fix = f"apply their files. To keep them without objects, {clear}"
        findings.note("owners", f"owned by objects that no longer exist: {join_names(dead)}", fix)
    if privileged:
        trusted = site.settings.virtual_group_namespace
        adopt = adopt_privileged_command(privileged, trusted, instance)
        findings.note(
            "privileged accounts",
            f"no object for {join_names([*privileged.values()])}",
            f"run {adopt} and apply the manifests. If an account should not be in the group, "
            f"{webui.remove_from_group('the account')}",
        )
    else:
        findings.ok("privileged accounts", "no other member of a built-in group lacks an LldapUser")


def check_undeclared_privileges(view: CacheView, findings: DoctorFindings) -> None:
    """Report the people who have an LldapUser, and were put into a built-in group by hand."""
    found = [
        f"{user.id} ({', '.join(sorted(each.display_name for each in groups))})"
        for user in sorted(view.mirror.users(), key=name_of)
        if view.owner(user) and (groups := undeclared_built_in_groups(view, user))
    ]
    if found:
        findings.note(
            "privileged accounts",
            "these have an LldapUser, but no object declares their built-in group: "
            + join_names(found),
            "declare the membership, as docs/guides/admins.md describes. If an account should not "
            f"be in the group, {webui.remove_from_group('the account')}",
        )


def _report_copied_owners(site: Inventory, findings: DoctorFindings) -> list[User]:
    """Report and return the accounts whose owner attribute names another account's LldapUser."""
    by_uid: dict[str | None, Resource] = {each.uid: each for each in site.users}
    found = []
    for user in sorted(site.directory.users, key=name_of):
        if copied := describe_copied_owner(user, by_uid.get(owner_uid(user.attributes))):
            problem, remedy = copied
            findings.attention("owners", f"no object can adopt user {user.id}: {problem}", remedy)
            found.append(user)
    return found


def _has_lost_owner_in_bin(entry: Entry) -> bool:
    """Return whether the account or group still has the recycle bin's attribute, but no owner.

    This happens, for example, when an admin deletes the owner attribute from lldap's schema. The
    running operator repairs that only for an account that still has its password. Any other entry
    leaves the recycle bin, because an entry looks the same after the `release` command, and must
    then never be deleted.
    """
    return (
        RECYCLE_BIN_ATTRIBUTE in entry.attributes
        and last_owner(entry) is None
        and not isinstance(parse_owner(entry.attributes), Invitation)
    )


def _report_dropped_from_bin(
    site: Inventory, findings: DoctorFindings, entries: list[Entry]
) -> None:
    fix = (
        f"to delete one, {webui.delete_entry('Users or Groups', 'it')}. To keep one, "
        f"{webui.remove_rows('Users or Groups', 'it', RECYCLE_BIN_ATTRIBUTE)}"
    )
    members = {each.uuid: each.members for each in site.directory.groups}
    for entry in entries:
        found = (
            f"{label_of(entry)} was in the recycle bin and has lost its {OWNER_ATTRIBUTE}, so the "
            "operator will never delete it"
        )
        if isinstance(entry, User) and not seems_locked_out(entry):
            found += ". It can still log in"
        elif members.get(entry.uuid):
            found += ". It still has members"
        findings.attention("recycle bin", found, fix)


def check_invitations(site: Inventory, findings: DoctorFindings) -> None:
    """Report the accounts and groups that have an unused invitation.

    An invitation is a value of the owner attribute that lets one specific object adopt the account
    or group. No other object can adopt the entry until the invitation is withdrawn.
    """
    by_namespace = defaultdict(list)
    instance = site.settings.instance
    for entry, invitation in invited(site.directory, instance):
        by_namespace[invitation.namespace].append(f"{label_of(entry)} ({invitation.key})")
    for namespace, names in sorted(by_namespace.items()):
        findings.note(
            "unused invitations",
            f"no other object can adopt {join_names(names)}",
            "apply the invited objects, or withdraw the invitations with "
            + command_line("release", "--namespace", namespace, "--invitations", instance=instance),
        )
