"""Keeps an LldapMembership for each name in spec.groups. Creating it asks admission."""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from controller.access.cacheview import CacheView
from controller.access.generated import (
    generated_name,
    is_generated,
    is_owned_by,
    new_generated,
    user_label,
)
from controller.access.specs import group_name_of, named_groups, user_id_of
from controller.api import LLDAP_MEMBERSHIP
from controller.api.names import USER_LABEL
from controller.api.reasons import Reason
from controller.dispatch.uninstall import UninstallGuard
from controller.harness import Object, ReasonedError, Resource, StaleObject, fail, quoted
from controller.kubernetes.cache import pair
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import has_expired, instance_of
from controller.ownership.entries import lldap_name_of
from controller.reconcilers.common.changes import CreateMembership, DeleteMembership, OwnMembership
from controller.reconcilers.common.failures import DENIED, Failures
from informers import StatusError, StatusKind
from lldap.names import group_key

_NAME_TAKEN_SECONDS = 10.0  # no event tells when it is free


def _survey(view: CacheView, user: Resource) -> tuple[dict[str, str], list[Resource]]:
    """Return the groups that need a generated membership, by its name, and those that exist.

    A membership that a person wrote for the same user and group replaces the generated one.
    """
    groups, generated = named_groups(user), []
    for each in view.cache.memberships_of_user(lldap_name_of(user)):
        if each.namespace != user.namespace:
            continue
        if is_generated(each):
            generated.append(each)
        elif view.is_active(each) and not (each.deleting or has_expired(each, view.now)):
            groups.pop(group_key(group_name_of(each)), None)
    return {generated_name(user, group): group for group in groups.values()}, generated


def plan_missing_memberships(view: CacheView, user: Resource) -> list[CreateMembership]:
    """Return the generated memberships to create."""
    needed, generated = _survey(view, user)
    there = {membership.name for membership in generated}
    return [
        CreateMembership(f"create an LldapMembership for {group}", group)
        for name, group in needed.items()
        if name not in there
    ]


def plan_existing_memberships(
    view: CacheView, user: Resource
) -> list[OwnMembership | DeleteMembership]:
    """Return the generated memberships to own again or to delete."""
    needed, generated = _survey(view, user)
    changes: list[OwnMembership | DeleteMembership] = []
    for membership in (each for each in generated if not each.deleting):
        if membership.name not in needed:
            changes.append(
                DeleteMembership(f"delete LldapMembership {membership.name}", membership)
            )
        elif not is_owned_by(membership, user) or membership.labels.get(USER_LABEL) != user_label(
            user
        ):
            changes.append(OwnMembership("", membership))
    return changes


def assume_admitted(view: CacheView, user: Resource) -> CacheView:
    """Count all names as admitted, to tell without a request whether anything may change."""
    generated = {
        pair(lldap_name_of(user), each.group): user for each in plan_missing_memberships(view, user)
    }
    return replace(view, admissions=generated)


@dataclass(frozen=True)
class GeneratedMemberships:
    """Creates, repairs and deletes generated memberships. It is thread-safe."""

    kube: Kube
    guard: UninstallGuard

    def create(
        self,
        view: CacheView,
        user: Resource,
        changes: Sequence[CreateMembership],
        failures: Failures,
        *,
        dry_run: bool = False,
    ) -> CacheView:
        """Create the memberships, and return the declarations with admission's answers."""
        admissions = dict(view.admissions)
        for change in changes:
            pair_key = pair(lldap_name_of(user), change.group)
            with failures.deferred():
                try:
                    membership = self._create(user, change.group, dry_run=dry_run)
                    if membership is not None:
                        admissions[pair_key] = membership
                except ReasonedError:
                    admissions[pair_key] = None
                    raise
        return replace(view, admissions=admissions)

    def ask_admission(
        self, view: CacheView, user: Resource
    ) -> tuple[CacheView, ReasonedError | None]:
        """Return admission's answers for a dry run, and its first refusal. Nothing is stored."""
        failures, missing = Failures(), plan_missing_memberships(view, user)
        view = self.create(view, user, missing, failures, dry_run=True)
        if isinstance(failures.first, ReasonedError):
            return view, failures.first
        failures.raise_first()
        return view, None

    def update(self, user: Resource, changes: Sequence[OwnMembership | DeleteMembership]) -> None:
        """Give each membership its owner reference back, or delete it."""
        failures = Failures()
        for change in changes:
            with failures.deferred():
                if isinstance(change, OwnMembership):
                    self._own(user, change.membership)
                else:
                    self.delete(change.membership)
        failures.raise_first()

    def delete(self, membership: Resource) -> None:
        """Delete this very membership, and not a later one of the same name."""
        try:
            self.kube.delete(membership)
        except StatusError as error:
            if error.kind not in {StatusKind.NOT_FOUND, StatusKind.CONFLICT}:  # gone, or another
                raise

    def _create(self, user: Resource, group: str, *, dry_run: bool) -> Resource | None:
        """Return what stands for the admitted name, or None if nothing can be created any more."""
        kind, body = LLDAP_MEMBERSHIP.kind, new_generated(user, group)
        try:
            # The garbage collector would delete the membership of a user that is being deleted.
            if not (dry_run or user.deleting):
                return Resource(self.kube.create(kind, user.namespace, body))
            self.kube.admit(kind, user.namespace, body)
        except StatusError as error:
            if error.kind is StatusKind.ALREADY_EXISTS:
                return self._existing(user, group, dry_run=dry_run)
            if error.kind is StatusKind.NAMESPACE_TERMINATING or self.guard.seems_uninstalling(
                LLDAP_MEMBERSHIP
            ):
                return None
            if error.kind not in DENIED:
                raise
            raise fail(
                Reason.FORBIDDEN,
                f"the API server does not let the operator create an LldapMembership for {group}: "
                f"{quoted(error.message)}. Remove the group from spec.groups, or check the "
                "operator's Roles and your admission policies",
            ) from error
        return user

    def _existing(self, user: Resource, group: str, *, dry_run: bool) -> Resource:
        """Return the existing membership. Mostly it is so new that the cache lacks it."""
        there = Resource(
            self.kube.get(LLDAP_MEMBERSHIP.kind, user.namespace, generated_name(user, group))
        )
        if pair(user_id_of(there), group_name_of(there)) != pair(lldap_name_of(user), group):
            raise fail(
                Reason.CONFLICT,
                f"LldapMembership {there.key} has the name of the one that spec.groups needs "
                f"for {group}: delete it",
                after=_NAME_TAKEN_SECONDS,
            )
        if instance_of(there.raw) != instance_of(user.raw):
            if not dry_run:
                self.delete(there)
            raise fail(
                Reason.DEPENDENCY_NOT_READY,
                f"LldapMembership {there.key} is from when {user.key} was of instance "
                f"{instance_of(there.raw)}: a new one is created once that instance has deleted it",
                after=_NAME_TAKEN_SECONDS,
            )
        return there

    def _own(self, user: Resource, membership: Resource) -> None:
        owners = [
            *(each for each in membership.owners if not each.get("controller")),
            user.as_owner,
        ]
        labels = {**membership.labels, USER_LABEL: user_label(user)}
        operations: list[Object] = [
            {
                "op": "replace",
                "path": "/metadata/resourceVersion",
                "value": membership.resource_version,
            },
            {"op": "add", "path": "/metadata/ownerReferences", "value": owners},
            {"op": "add", "path": "/metadata/labels", "value": labels},
        ]
        try:
            self.kube.json_patch(membership, operations)
        except StatusError as error:
            if error.kind in {StatusKind.NOT_FOUND, StatusKind.CONFLICT}:
                raise StaleObject from None
            raise
