"""Finds the account and the group that a membership names, or explains which of them is missing.

It reads only the caches, and sends no request to lldap or the API server.
"""

import difflib

from controller.access.admins import what_allowing_gives
from controller.access.cacheview import CacheView
from controller.access.generated import is_generated
from controller.access.privileges import raise_if_own_account
from controller.access.specs import ALLOWED_NAMESPACES, allows
from controller.api import DEFAULT_INSTANCE, LLDAP_GROUP, LLDAP_USER, Kind
from controller.api.reasons import Reason
from controller.harness import ReasonedError, Resource, fail
from controller.kubernetes.cache import names_in
from controller.kubernetes.resource import instance_of
from controller.ownership.entries import is_built_in, lldap_name_of, name_of
from controller.ownership.recyclestate import recycle_state
from controller.ownership.returning import restore_advice
from controller.reconcilers.matcher import (
    GroupCandidate,
    GroupNotFound,
    MembershipReference,
    UserCandidate,
    UserNotFound,
    validate_membership_references,
)
from lldap import Group, User
from lldap.names import group_key, user_key

# To suggest a correction for a mistyped group name, consider this many of the most similar names.
# Several are needed, because the private groups of other namespaces are never suggested.
_COMPARED = 10


def resolve_references(
    view: CacheView, asker: Resource, user_name: str, group_name: str
) -> tuple[User, Group]:
    """Return the account and the group with these names, if the namespace of `asker` may use them.

    Raise ReasonedError with the reason ProtectedAccount for the operator's own account, or for a
    built-in group that does not allow the namespace. If the account or group is missing or
    unavailable, the reason is DependencyNotReady and `__cause__` is UserNotFound or GroupNotFound.
    """
    namespace = asker.namespace
    instance = view.settings.instance
    raise_if_own_account(view, user_key(user_name))
    user = view.mirror.user(user_name)
    group = view.mirror.group_by_name(group_name)
    may_join = group is not None and view.may_join(namespace, group)
    if is_built_in(group_name) and not (may_join or view.settings.grants_privileges(namespace)):
        advice = _closed_group_advice(view, namespace, group) or (
            f"leave the group out, or have its owner add {namespace} to spec.{ALLOWED_NAMESPACES} "
            f"of that object{what_allowing_gives(namespace, group_name)}"
        )
        raise fail(
            Reason.PROTECTED_ACCOUNT,
            f"{group_name} is a built-in group of lldap, whose LldapGroup is in the namespace "
            f"{view.settings.virtual_group_namespace}: {advice}",
        )
    reference = MembershipReference(namespace, instance, user_name, group_name)
    users = _owned_user(view, user) | _shared_user(view, reference, user)
    groups = _owned_group(view, group) | _shared_group(view, reference, group)
    try:
        matched_user, matched_group = validate_membership_references(reference, users, groups)
    except UserNotFound as error:
        raise _missing_dependency_error(view, asker, LLDAP_USER, user_name) from error
    except GroupNotFound as error:
        if advice := _closed_group_advice(view, namespace, group):
            message = f"{asker.key} waits for the group {group_name} of another namespace: {advice}"
            raise fail(Reason.DEPENDENCY_NOT_READY, message) from error
        raise _missing_dependency_error(view, asker, LLDAP_GROUP, group_name, user) from error
    return users[matched_user], groups[matched_group]


def _owned_user(view: CacheView, user: User | None) -> dict[UserCandidate, User]:
    """Return the account as a candidate in the namespace and instance of its LldapUser."""
    if user is None or (owner := view.owner(user)) is None:
        return {}
    return {UserCandidate(owner.namespace, instance_of(owner.raw), user.id): user}


def _owned_group(view: CacheView, group: Group | None) -> dict[GroupCandidate, Group]:
    """Return the group as a candidate in the namespace and instance of its LldapGroup.

    A group that is about to be renamed is no candidate, because its old name may be meant for
    another group.
    """
    if group is None or (owner := view.owner(group)) is None:
        return {}
    if view.is_active(owner) and lldap_name_of(owner) != name_of(group):
        return {}
    # Ignore the instance label on the LldapGroup of a built-in group. That object's name already
    # contains the operator instance, and the operator reverts edits of the label.
    instance = view.settings.instance if is_built_in(name_of(group)) else instance_of(owner.raw)
    return {GroupCandidate(owner.namespace, instance, group.display_name): group}


def _shared_user(
    view: CacheView, reference: MembershipReference, user: User | None
) -> dict[UserCandidate, User]:
    """Return the account as a candidate if no object manages it and any namespace may refer to it.

    That requires LLDAP_ALLOW_UNMANAGED_REFERENCES.
    """
    if user is None or view.owner(user) is not None or not view.is_open_to_all(user):
        return {}
    return {UserCandidate(reference.namespace, reference.instance, user.id): user}


def _shared_group(
    view: CacheView, reference: MembershipReference, group: Group | None
) -> dict[GroupCandidate, Group]:
    """Return the group as a candidate if it is shared with the membership's namespace.

    A group can be shared by spec.allowedNamespaces of its LldapGroup, or by
    LLDAP_ALLOW_UNMANAGED_REFERENCES if no object manages it.
    """
    if group is None or not view.may_join(reference.namespace, group):
        return {}
    owner = view.owner(group)
    if owner is not None and owner.namespace == reference.namespace:
        return {}
    return {GroupCandidate(reference.namespace, reference.instance, group.display_name): group}


def allow_namespace_advice(group: Resource, namespace: str) -> str:
    """Return advice on how to add `namespace` to the LldapGroup's spec.allowedNamespaces.

    For a built-in group, the advice also says which rights in lldap that gives to the namespace.
    """
    edit = f'add "{ALLOWED_NAMESPACES}: [{namespace}]" to the spec'
    if names_in(group.spec, ALLOWED_NAMESPACES):
        edit = f"add {namespace} to spec.{ALLOWED_NAMESPACES}"
    effect = what_allowing_gives(namespace, lldap_name_of(group))
    return f"{edit} of LldapGroup {group.key}{effect}"


def _closed_group_advice(view: CacheView, namespace: str, group: Group | None) -> str:
    owner = view.owner(group) if group else None
    if owner is None or owner.namespace == namespace:
        return ""
    if not allows(owner, namespace):
        return f"leave the group out, or have its owner {allow_namespace_advice(owner, namespace)}"
    return f"wait until LldapGroup {owner.key} is no longer paused, in dry-run or being renamed"


def _missing_dependency_error(
    view: CacheView, asker: Resource, kind: Kind, name: str, member: User | None = None
) -> ReasonedError:
    field = "username" if kind is LLDAP_USER else "displayName"
    declaring = view.cache.by_lldap_name(kind, _key(kind, name))
    beside = [each for each in declaring if each.namespace == asker.namespace]
    namesake = view.cache.get(kind, asker.namespace, name)
    called = name if namesake is None else str(namesake.spec.get(field, name))
    group = view.mirror.group_by_name(name) if kind is LLDAP_GROUP else None
    owner = view.owner(group) if group else None
    how = " in a new LldapMembership and delete this one"
    if asker.kind == LLDAP_USER.kind or is_generated(asker):
        how = " in spec.groups of the LldapUser"
    if beside:
        advice = f"wait, or see what {kind.kind} {min(each.name for each in beside)} says"
    elif namesake is not None and instance_of(namesake.raw) != view.settings.instance:
        advice = (
            f"{kind.kind} {name} belongs to the instance {instance_of(namesake.raw)}, but this "
            f"object belongs to {view.settings.instance}. Create both with the same instance label"
        )
    elif called.casefold() != name.casefold():
        # The membership uses the object's metadata.name instead of its username or displayName.
        advice = f'{kind.kind} {name} has the {field} "{called}": write that{how}'
    elif owner is not None and owner.namespace == asker.namespace:
        new_name = owner.spec.get(field)
        advice = f'{kind.kind} {owner.name} is renaming the group to "{new_name}": write that{how}'
    elif member and (renamed := _renamed_group(view, asker.namespace, member, name)):
        advice = f'the group is now called "{renamed.display_name}": write that{how}'
    else:
        advice = _describe_absence(view, asker.namespace, kind, name, how)
    return fail(
        Reason.DEPENDENCY_NOT_READY,
        f'{asker.key} waits for the {kind.kind} with {field} "{name}": {advice}',
    )


def _renamed_group(view: CacheView, namespace: str, member: User, name: str) -> Group | None:
    """Return the group that `namespace` granted to the account as `name`, if it was renamed since.

    A group in the recycle bin is not returned, although it has another name there too.
    """
    record = view.account(member).record
    for group in view.groups(view.mirror.groups_of(member.id)):
        direct = (each for each in record.grants_for(group) if each.is_direct)
        granted_as = {group_key(each.name) for each in direct if each.namespace == namespace}
        if group_key(name) in granted_as - {name_of(group)} and not recycle_state(group):
            return group
    return None


def _describe_absence(view: CacheView, namespace: str, kind: Kind, name: str, how: str) -> str:
    """Return advice for a username or group name that no object in the namespace declares.

    The advice depends on whether lldap has the account or group, and on who manages it. `how` says
    where to write another name, because the names in an LldapMembership cannot be changed.
    """
    mirror = view.mirror
    settings = view.settings
    thing = "user" if kind is LLDAP_USER else "group"
    entry = mirror.user(name) if kind is LLDAP_USER else mirror.group_by_name(name)
    instance = (
        "" if settings.instance == DEFAULT_INSTANCE else f" for the instance {settings.instance}"
    )
    create = f"an {kind.kind} in the namespace {namespace}{instance}"
    if advice := restore_advice(mirror, kind, name):
        return advice
    declared = view.cache.active_by_lldap_name(kind, _key(kind, name))
    if declared or (entry is not None and not view.ownership.is_unowned(entry)):
        state = f"lldap has that {thing}, but" if entry else f"lldap has no such {thing} yet, and"
        return (
            f"{state} an object elsewhere manages it or is invited to adopt it. Choose another "
            f"name{how}, or have the membership declared in that object's namespace"
        )
    if entry is None:
        nearest = _nearest_group(view, namespace, name) if kind is LLDAP_GROUP else None
        if nearest is not None:
            return (
                f'lldap has no such group. If you mean "{nearest}", write that{how}. Otherwise '
                f"create {create}"
            )
        return f"lldap has no such {thing}. Correct the name{how}, or create {create}"
    advice = f"lldap has that {thing}, but no object manages it. Create {create} to adopt it"
    if not settings.allow_unmanaged_references:
        advice += (
            ", or have an admin set LLDAP_ALLOW_UNMANAGED_REFERENCES=true, which opens all such "
            "users and groups to every namespace"
        )
    return advice


def _key(kind: Kind, name: str) -> str:
    return user_key(name) if kind is LLDAP_USER else group_key(name)


def _nearest_group(view: CacheView, namespace: str, name: str) -> str | None:
    """Return the group name that is most similar to `name`, or None if no name is similar.

    Groups that another namespace owns and does not share are skipped, so that their names do not
    leak into this namespace's status messages. lldap's built-in groups may still be suggested.
    """
    groups = {name_of(each): each for each in view.mirror.groups()}
    for key in difflib.get_close_matches(group_key(name), groups, n=_COMPARED):
        group = groups[key]
        if view.may_join(namespace, group) or view.ownership.is_unowned(group):
            return group.display_name
    return None
