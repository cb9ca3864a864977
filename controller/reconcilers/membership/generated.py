"""Maintains a generated LldapMembership for each name in an LldapUser's spec.groups.

The user joins the group only after the API server has admitted that object. So admission policies
for LldapMemberships also apply to spec.groups. No object is generated for a group if the
LldapUser's namespace has an active, explicit LldapMembership for the same user and group.
"""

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
from controller.dispatch.refusals import Cause, refusal_of
from controller.dispatch.uninstall import UninstallGuard
from controller.harness import Object, ReasonedError, Resource, StaleObject, fail
from controller.kubernetes.cache import pair
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import has_expired, instance_of
from controller.ownership.entries import lldap_name_of
from controller.reconcilers.common.changes import CreateMembership, DeleteMembership, OwnMembership
from controller.reconcilers.common.failures import DENIED, Failures
from informers import StatusError, StatusKind
from lldap.names import group_key

# This is the retry delay when another object has the name that a generated LldapMembership needs.
# A watch event does not always enqueue the LldapUser when that name becomes free.
_NAME_TAKEN_SECONDS = 10.0


def _survey(view: CacheView, user: Resource) -> tuple[dict[str, str], list[Resource]]:
    """Return the generated LldapMemberships that the LldapUser needs, and those that it has.

    The first result maps the name of each needed object to the name of its group. No object is
    needed for a group if the LldapUser's namespace has an active, explicit LldapMembership for that
    user and group.
    """
    groups = named_groups(user)
    generated = []
    for each in view.cache.memberships_of_user(lldap_name_of(user)):
        if each.namespace != user.namespace:
            continue
        if is_generated(each):
            generated.append(each)
        elif view.is_active(each) and not (each.deleting or has_expired(each, view.now)):
            groups.pop(group_key(group_name_of(each)), None)
    return {generated_name(user, group): group for group in groups.values()}, generated


def plan_missing_memberships(view: CacheView, user: Resource) -> list[CreateMembership]:
    """Return a change for each generated LldapMembership that spec.groups needs but lacks."""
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
    """Return the deletions and repairs that the user's generated LldapMemberships need.

    An object is deleted if spec.groups no longer needs it. It is repaired if its owner reference
    or its user label does not match the LldapUser.
    """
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
    """Return a view in which the user's missing generated LldapMemberships count as admitted.

    The caller can then see whether any membership may change, without a request to the API server.
    """
    generated = {
        pair(lldap_name_of(user), each.group): user for each in plan_missing_memberships(view, user)
    }
    return replace(view, admissions=generated)


@dataclass(frozen=True)
class GeneratedMemberships:
    """Creates, repairs and deletes the LldapMemberships for spec.groups. It is thread-safe."""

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
        """Create the LldapMemberships, and return a view that knows which of them were admitted.

        Errors are collected in `failures`, so that one refused group does not block the others.
        """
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
        """Submit the user's missing LldapMemberships to the API server as a server-side dry run.

        Return a view that knows which objects would be admitted, and the first refusal or None.
        """
        failures = Failures()
        missing = plan_missing_memberships(view, user)
        view = self.create(view, user, missing, failures, dry_run=True)
        if isinstance(failures.first, ReasonedError):
            return view, failures.first
        failures.raise_first()
        return view, None

    def update(self, user: Resource, changes: Sequence[OwnMembership | DeleteMembership]) -> None:
        """Repair each LldapMembership's owner reference and user label, or delete the object."""
        failures = Failures()
        for change in changes:
            with failures.deferred():
                if isinstance(change, OwnMembership):
                    self._own(user, change.membership)
                else:
                    self.delete(change.membership)
        failures.raise_first()

    def delete(self, membership: Resource) -> None:
        """Delete the LldapMembership, unless a newer object with the same name has replaced it."""
        try:
            self.kube.delete(membership)
        except StatusError as error:
            # NotFound and Conflict mean that the object is already gone or has been replaced.
            if error.kind not in {StatusKind.NOT_FOUND, StatusKind.CONFLICT}:
                raise

    def _create(self, user: Resource, group: str, *, dry_run: bool) -> Resource | None:
        """Create the generated LldapMembership for `group`, and return the new or existing object.

        If the request was only a server-side dry run, return the LldapUser as a stand-in. Return
        None if the request fails while the namespace is being deleted or during an uninstall.
        """
        kind = LLDAP_MEMBERSHIP.kind
        body = new_generated(user, group)
        try:
            # For an LldapUser that is being deleted, only check admission. Kubernetes' garbage
            # collector would delete the new LldapMembership together with its owner.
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
            refusal = refusal_of(error)
            if refusal is None or error.kind not in DENIED:
                raise
            remedy = ""
            if refusal.cause is Cause.ADMISSION:
                remedy = f"{refusal.remedy}, or remove the group from spec.groups"
            message = refusal.describe(f"create an LldapMembership for {group}", remedy)
            raise fail(Reason.FORBIDDEN, message) from error
        return user

    def _existing(self, user: Resource, group: str, *, dry_run: bool) -> Resource:
        """Read and return the LldapMembership that made a create request fail with AlreadyExists.

        Usually the operator has just created that object, and the informer cache lacks it. Raise
        ReasonedError if the object is for another user, group or operator instance.
        """
        there = Resource(
            self.kube.get(LLDAP_MEMBERSHIP.kind, user.namespace, generated_name(user, group))
        )
        if pair(user_id_of(there), group_name_of(there)) != pair(lldap_name_of(user), group):
            raise fail(
                Reason.CONFLICT,
                f"the operator cannot create an LldapMembership for {group} in spec.groups, "
                f"because LldapMembership {there.key} already has that object's name: delete it",
                after=_NAME_TAKEN_SECONDS,
            )
        if instance_of(there.raw) != instance_of(user.raw):
            if not dry_run:
                self.delete(there)
            raise fail(
                Reason.DEPENDENCY_NOT_READY,
                f"LldapMembership {there.key} was generated when {user.key} belonged to instance "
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
