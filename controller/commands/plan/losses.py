"""Adds easily missed consequences to a plan: a lost password, group, last admin or Secret."""

from collections.abc import Iterable, Iterator

from controller.access.specs import group_name_of, has_disabled_address, user_id_of
from controller.api import LLDAP_MEMBERSHIP, LLDAP_USER, PasswordPolicy
from controller.api.names import PasswordState
from controller.api.passwordsecret import password_secret_ref
from controller.commands.plan.clustercopy import SECRET
from controller.commands.plan.lldapdiff import DISABLE, ENABLE
from controller.commands.plan.result import PlannedAction, PlannedChange
from controller.commands.plan.staging import Staging
from controller.commands.terminal.text import join_names
from controller.harness import Object, Resource
from controller.login.record import GENERATING, is_without_password, policy_of
from controller.login.status import LOST_GROUPS, PasswordStatus
from controller.ownership.entries import lldap_name_of, name_of
from controller.ownership.recyclestate import recycle_state
from controller.ownership.status import OwnershipStatus
from lldap.names import LLDAP_ADMIN, group_key
from lldap.snapshot import Snapshot

PASSWORD_LOST = "its password is destroyed, and enabling does not bring it back"  # noqa: S105


def mark_lost_passwords(changes: list[PlannedChange], staging: Staging, before: Snapshot) -> None:
    """Say which lock-outs destroy a password that enabling the account would not bring back.

    Only the policy Manage brings a password back, because it sets the password from a Secret.
    """
    objects = map(Resource, staging.cluster.objects[LLDAP_USER.kind].values())
    managed = {
        lldap_name_of(each)
        for each in objects
        if policy_of(each) == PasswordPolicy.MANAGE and OwnershipStatus(each.recorded).uuid
    }
    for entry in changes:
        user = before.users.get(entry.name) if DISABLE in entry.steps else None
        if user and not (user.id in managed or is_without_password(user)):
            entry.steps.insert(entry.steps.index(DISABLE) + 1, PASSWORD_LOST)


def mark_lost_groups(changes: list[PlannedChange], staging: Staging) -> None:
    """Name the groups that an account had before its lock-out, and does not get back."""
    objects = map(Resource, staging.cluster.objects[LLDAP_USER.kind].values())
    lost = {lldap_name_of(e): names for e in objects if (names := e.recorded.get(LOST_GROUPS))}
    for entry in changes:
        if ENABLE in entry.steps and (names := lost.get(entry.name)):
            step = f"it does not get back {join_names(names)}, which no manifest gives"
            entry.steps.insert(entry.steps.index(ENABLE) + 1, step)


def mark_last_admins(
    changes: list[PlannedChange], staging: Staging, before: Snapshot, after: Snapshot, own_user: str
) -> None:
    """Flag the changes that would leave the operator's own account as lldap's only admin.

    This includes the case where other admins remain for now, but all of them have an `expiresAt`.
    The plan entries of the affected admins become privileged, and get a step that explains why.
    """
    had, has = (_admins(each) - {own_user} for each in (before, after))
    step = "no admin is left but the operator"
    if has:
        objects = staging.cluster.objects
        had -= _expiring(staging.before.values())
        has -= _expiring(
            [*objects[LLDAP_USER.kind].values(), *objects[LLDAP_MEMBERSHIP.kind].values()]
        )
        step = "each admin but the operator expires"
    for entry in () if has else changes:
        if entry.type == "user" and entry.name in had:
            entry.privileged = True
            entry.steps.append(step)


def _admins(snapshot: Snapshot) -> set[str]:
    group_ids = {key for key, group in snapshot.groups.items() if name_of(group) == LLDAP_ADMIN}
    return {
        user.id
        for user in snapshot.users.values()
        if not group_ids.isdisjoint(snapshot.group_ids_by_user.get(user.id, ()))
        and not (has_disabled_address(user) or recycle_state(user))
    }


def _expiring(objects: Iterable[Object]) -> set[str]:
    return {
        lldap_name_of(each) if each.kind == LLDAP_USER.kind else user_id_of(each)
        for each in map(Resource, objects)
        if each.spec.get("expiresAt")
        and (each.kind == LLDAP_USER.kind or group_key(group_name_of(each)) == LLDAP_ADMIN)
    }


def add_deleted_secrets(changes: list[PlannedChange], staging: Staging) -> None:
    """Add the generated password Secrets that would be deleted to `changes`.

    If the account is deleted too, the Secret is mentioned in the account's plan entry. Otherwise
    the Secret gets a separate entry, unless it holds an initial password that the user has changed.
    """
    users = list(map(Resource, staging.cluster.objects[LLDAP_USER.kind].values()))
    # These users have changed their initial password, so their generated Secret is obsolete. The
    # operator deletes it regardless of the manifests, so it gets no separate entry in the plan.
    used = {
        lldap_name_of(e) for e in users if PasswordStatus(e.recorded).state == PasswordState.CHANGED
    }
    in_use = {
        lldap_name_of(each): f"{each.namespace}/{password_secret_ref(each.raw).get('name')}"
        for each in users
        if policy_of(each) in GENERATING and OwnershipStatus(each.recorded).uuid is not None
    }
    deleted = {e.name: e for e in changes if e.type == "user" and e.action is PlannedAction.DELETE}
    for key, user in (staging.secrets.deleted() | dict(_renamed_unseen(staging, in_use))).items():
        if user in deleted:
            deleted[user].steps.append(f"delete the Secret {key}")
        elif user not in used:
            new = in_use.get(user, key)
            moved = [f"Pods that mount it must switch to {new}"] if new != key else []
            changes.append(
                PlannedChange(SECRET, key, PlannedAction.DELETE, steps=["delete", *moved])
            )


def _renamed_unseen(staging: Staging, in_use: dict[str, str]) -> Iterator[tuple[str, str]]:
    """Yield the key and username of each unreadable generated Secret that would get a new name.

    The plan cannot observe the deletion of a Secret that it may not read. So compare the Secret's
    name in the LldapUser's old status with the name that is in use after the simulation.
    """
    for user in map(Resource, staging.before.values()):
        name = user.kind == LLDAP_USER.kind and PasswordStatus(user.recorded).generated_secret
        if name and staging.secrets.why_unknown(user):
            namespace, _, new = in_use.get(lldap_name_of(user), "").partition("/")
            if namespace == user.namespace and new != name:
                yield f"{namespace}/{name}", lldap_name_of(user)
