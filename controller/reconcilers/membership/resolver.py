"""Finds the user and the group that a membership names, or says what is missing. No calls."""

import difflib

from controller.access.declarations import Declarations
from controller.access.generated import is_generated
from controller.access.privileges import refuse_own_account
from controller.access.specs import ALLOWED_NAMESPACES, allows
from controller.api import DEFAULT_INSTANCE, LLDAP_GROUP, LLDAP_USER, Kind
from controller.api.reasons import Reason
from controller.harness import ReasonedError, Resource, fail
from controller.kubernetes.cache import names_in
from controller.kubernetes.resource import instance_of
from controller.ownership.entries import claim_of, is_built_in, name_of
from controller.ownership.returning import restore_advice
from controller.reconcilers.matcher import (
    GroupCandidate,
    GroupNotFound,
    MembershipReference,
    MembershipValidationError,
    UserCandidate,
    UserNotFound,
    validate_membership_references,
)
from lldap import Group, User
from lldap.names import group_key, user_key

__all__ = [
    "GroupCandidate",
    "GroupNotFound",
    "MembershipReference",
    "MembershipValidationError",
    "UserCandidate",
    "UserNotFound",
    "allow_namespace_advice",
    "resolve",
    "validate_membership_references",
]

_COMPARED = 10  # of the most similar names, for one that the namespace may know


def resolve(
    declared: Declarations, asker: Resource, user_name: str, group_name: str
) -> tuple[User, Group]:
    """Return the user and group that the names mean in the namespace of `asker`.

    Raises ReasonedError: ProtectedAccount, or DependencyNotReady with the matcher's error as cause.
    """
    namespace, instance = asker.namespace, declared.rules.instance
    refuse_own_account(declared, user_key(user_name))
    user, group = declared.mirror.user(user_name), declared.mirror.group_by_name(group_name)
    may_join = group is not None and declared.may_join(namespace, group)
    if is_built_in(group_name) and not (may_join or declared.rules.hands_out_rights(namespace)):
        advice = _closed_group_advice(declared, namespace, group) or "create the membership there"
        raise fail(
            Reason.PROTECTED_ACCOUNT,
            f"{group_name} is a built-in group of lldap, of the namespace "
            f"{declared.rules.virtual_group_namespace}: {advice}",
        )
    reference = MembershipReference(namespace, instance, user_name, group_name)
    users = _owned_user(declared, user) | _shared_user(declared, reference, user)
    groups = _owned_group(declared, group) | _shared_group(declared, reference, group)
    try:
        matched_user, matched_group = validate_membership_references(reference, users, groups)
    except UserNotFound as error:
        raise _missing_dependency_error(declared, asker, LLDAP_USER, user_name) from error
    except GroupNotFound as error:
        if advice := _closed_group_advice(declared, namespace, group):
            words = f"{asker.key} waits for the group {group_name} of another namespace: {advice}"
            raise fail(Reason.DEPENDENCY_NOT_READY, words) from error
        raise _missing_dependency_error(declared, asker, LLDAP_GROUP, group_name) from error
    return users[matched_user], groups[matched_group]


def _owned_user(declared: Declarations, user: User | None) -> dict[UserCandidate, User]:
    """Return the account as a candidate in the namespace and instance of its LldapUser."""
    if user is None or (owner := declared.owner(user)) is None:
        return {}
    return {UserCandidate(owner.namespace, instance_of(owner.raw), user.id): user}


def _owned_group(declared: Declarations, group: Group | None) -> dict[GroupCandidate, Group]:
    """Return the group as a candidate in the namespace and instance of its LldapGroup.

    A group that is about to be renamed is no candidate, because its old name may be meant for
    another group.
    """
    if group is None or (owner := declared.owner(group)) is None:
        return {}
    if declared.is_active(owner) and claim_of(owner) != name_of(group):
        return {}
    # The object of a built-in group belongs to an instance by its name. Edits of its label are
    # undone.
    instance = declared.rules.instance if is_built_in(name_of(group)) else instance_of(owner.raw)
    return {GroupCandidate(owner.namespace, instance, group.display_name): group}


def _shared_user(
    declared: Declarations, reference: MembershipReference, user: User | None
) -> dict[UserCandidate, User]:
    """Offer an unmanaged account to the membership, if LLDAP_ALLOW_UNMANAGED_REFERENCES is set."""
    if user is None or declared.owner(user) is not None or not declared.is_open_to_all(user):
        return {}
    return {UserCandidate(reference.namespace, reference.instance, user.id): user}


def _shared_group(
    declared: Declarations, reference: MembershipReference, group: Group | None
) -> dict[GroupCandidate, Group]:
    """Offer a group from outside the membership's namespace, if the group is shared with it.

    A group is shared by spec.allowedNamespaces of its LldapGroup, or by
    LLDAP_ALLOW_UNMANAGED_REFERENCES if no object manages it.
    """
    if group is None or not declared.may_join(reference.namespace, group):
        return {}
    owner = declared.owner(group)
    if owner is not None and owner.namespace == reference.namespace:
        return {}
    return {GroupCandidate(reference.namespace, reference.instance, group.display_name): group}


def allow_namespace_advice(group: Resource, namespace: str) -> str:
    """Say which line to add to which object."""
    if names_in(group.spec, ALLOWED_NAMESPACES):
        return f"add {namespace} to spec.{ALLOWED_NAMESPACES} of LldapGroup {group.key}"
    return f'add "{ALLOWED_NAMESPACES}: [{namespace}]" to the spec of LldapGroup {group.key}'


def _closed_group_advice(declared: Declarations, namespace: str, group: Group | None) -> str:
    owner = declared.owner(group) if group else None
    if owner is None or owner.namespace == namespace:
        return ""
    if not allows(owner, namespace):
        return allow_namespace_advice(owner, namespace)
    return f"wait until LldapGroup {owner.key} is no longer paused, in dry-run or being renamed"


def _missing_dependency_error(
    declared: Declarations, asker: Resource, kind: Kind, name: str
) -> ReasonedError:
    field, claim = (
        ("username", user_key(name)) if kind is LLDAP_USER else ("displayName", group_key(name))
    )
    beside = [r for r in declared.cache.rivals(kind, claim) if r.namespace == asker.namespace]
    namesake = declared.cache.get(kind, asker.namespace, name)
    called = name if namesake is None else str(namesake.spec.get(field, name))
    group = declared.mirror.group_by_name(name) if kind is LLDAP_GROUP else None
    owner = declared.owner(group) if group else None
    how = " in a new LldapMembership and delete this one"
    if asker.kind == LLDAP_USER.kind or is_generated(asker):
        how = " in spec.groups of the LldapUser"
    if beside:
        advice = f"wait, or see what {kind.kind} {min(each.name for each in beside)} says"
    elif called.casefold() != name.casefold():  # it was named as Kubernetes does
        advice = f'{kind.kind} {name} has the {field} "{called}": write that{how}'
    elif owner is not None and owner.namespace == asker.namespace:
        new_name = owner.spec.get(field)
        advice = f'{kind.kind} {owner.name} is renaming the group to "{new_name}": write that{how}'
    else:
        advice = _describe_absence(declared, asker.namespace, kind, name)
    return fail(
        Reason.DEPENDENCY_NOT_READY,
        f'{asker.key} waits for the {kind.kind} with {field} "{name}": {advice}',
    )


def _describe_absence(declared: Declarations, namespace: str, kind: Kind, name: str) -> str:
    """Say what lldap has of a name for which the namespace has no object, and what to do."""
    mirror, rules = declared.mirror, declared.rules
    thing = "user" if kind is LLDAP_USER else "group"
    entry = mirror.user(name) if kind is LLDAP_USER else mirror.group_by_name(name)
    instance = "" if rules.instance == DEFAULT_INSTANCE else f" for the instance {rules.instance}"
    create = f"an {kind.kind} in the namespace {namespace}{instance}"
    if advice := restore_advice(mirror, kind, name):
        return advice
    if entry is None:
        nearest = _nearest_group(declared, namespace, name) if kind is LLDAP_GROUP else None
        if nearest is not None:
            return (
                f'lldap has no such group. Write "{nearest}" if you mean that, or create {create}'
            )
        return f"lldap has no such {thing}. Correct the name, or create {create}"
    if not declared.ownership.is_unowned(entry) or declared.cache.claimants(kind, name_of(entry)):
        return (
            f"lldap has that {thing}, but an object elsewhere has it or is invited to. Declare the "
            "membership beside that object, or choose another name"
        )
    advice = f"lldap has that {thing}, but no object manages it. Create {create} to adopt it"
    if not rules.allow_unmanaged_references:
        advice += ", or set LLDAP_ALLOW_UNMANAGED_REFERENCES=true"
    return advice


def _nearest_group(declared: Declarations, namespace: str, name: str) -> str | None:
    """Return the most similar name. Groups that other namespaces keep to themselves stay secret."""
    groups = {name_of(each): each for each in declared.mirror.groups()}
    for key in difflib.get_close_matches(group_key(name), groups, n=_COMPARED):
        group = groups[key]
        if declared.may_join(namespace, group) or declared.ownership.is_unowned(group):
            return group.display_name
    return None
