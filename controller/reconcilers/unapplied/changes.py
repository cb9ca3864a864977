"""Finds the changes of an object that end access or replace a credential, but are not in lldap."""

import base64
import logging
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from controller.access.cacheview import CacheView
from controller.access.generated import is_generated
from controller.access.lockout import is_being_locked_out, is_locked_out
from controller.access.plan import decide_one, plan_access
from controller.access.specs import (
    ALLOWED_NAMESPACES,
    group_name_of,
    has_disabled_address,
    included_groups,
    is_exact,
    user_id_of,
)
from controller.access.verdict import Verdict
from controller.api import (
    LLDAP_ATTRIBUTE_SCHEMA,
    LLDAP_MEMBERSHIP,
    LLDAP_USER,
    GroupSpec,
    InvalidSpec,
    UserSpec,
)
from controller.api.names import RESET_PASSWORD_ANNOTATION
from controller.api.passwordsecret import password_secret_ref
from controller.api.reasons import Reason
from controller.harness import Resource, ready_of
from controller.kubernetes.resource import has_expired, in_dry_run
from controller.kubernetes.secrets import Secrets
from controller.login.facts import WITHOUT_PASSWORD
from controller.login.record import ENFORCING, SETTING_ONCE, ResetResult, policy_of, reset_digest
from controller.login.status import PasswordStatus, secret_version
from controller.ownership.entries import Entry, lldap_name_of
from controller.ownership.status import OwnershipStatus
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.reading import is_full_reconcile_requested
from controller.reconcilers.common.telemetry import Telemetry, list_names
from controller.reconcilers.entry.attributes import DesiredAttributes
from controller.reconcilers.entry.context import GroupContext, UserContext
from controller.reconcilers.entry.withdrawal import outdated_attributes
from controller.reconcilers.group.access import GRANTS_ACCESS
from controller.reconcilers.login.observer import LoginObserver
from controller.reconcilers.unapplied.note import add_note, without_note
from controller.watching.queues import Queues
from informers import ApiFailure
from lldap import Group, User

_LOG = logging.getLogger("controller.reconcilers.unapplied")

# The note uses this phrase if the operator cannot compare the object with lldap.
_ANY_CHANGE = "any change of this object"
_REFUSALS = {Reason.CONFLICT, Reason.NOT_ADOPTED, Reason.PROTECTED_ACCOUNT}
_SHOWN_NAMES = 3


@dataclass(frozen=True, kw_only=True)
class UnappliedChanges:
    """Compares objects with the mirror and with their Secrets. It is thread-safe."""

    cache_view: Callable[[], CacheView]
    directory: LiveDirectory
    observer: LoginObserver
    secrets: Secrets
    queues: Queues
    telemetry: Telemetry

    def report(self, resource: Resource) -> None:
        """Add the note to the object's status, if the reconcile has set Ready to False.

        The messages of a pause and of a dry run already say that nothing is applied. An
        LldapAttributeSchema gives no access. Nothing waits for lldap if only the removal of the
        finalizer has failed.
        """
        ready = ready_of(resource.status)
        if ready.get("status") != "False" or ready.get("reason") == Reason.PAUSED:
            return
        has_note = without_note(ready["message"]) != ready["message"]
        if has_note or resource.is_finalized or resource.kind == LLDAP_ATTRIBUTE_SCHEMA.kind:
            return
        try:
            changes = list(self._changes(self.cache_view().of(resource), resource))
        except Exception:  # noqa: BLE001 - the status must be written even after a bug here
            _LOG.exception("%s %s was not compared with lldap", resource.kind, resource.key)
            changes = [_ANY_CHANGE]
        if resource.deleting:
            changes = ["the deletion", *(each for each in changes if each != _ANY_CHANGE)]
        add_note(resource, changes)

    def is_status_outdated(self, resource: Resource) -> bool:
        """Return whether a Ready object has changed in a way that its generation does not show.

        The caller leaves other Ready objects alone until lldap has been read. They get their timer
        for spec.expiresAt here, because no reconcile sets it in the meantime.
        """
        self.queues.set_expiry_timer(resource)
        reason = ready_of(resource.recorded).get("reason")
        if reason == Reason.DRY_RUN or in_dry_run(resource):
            return (reason == Reason.DRY_RUN) != in_dry_run(resource)
        if reason == Reason.PAUSED or is_full_reconcile_requested(resource):
            return True
        if reason != Reason.VERIFIED:
            return False
        view = self.cache_view()
        if has_expired(resource, view.now):
            return True
        is_user = resource.kind == LLDAP_USER.kind
        return is_user and (self._has_new_password(view, resource) or _has_new_reset(resource))

    def _changes(self, view: CacheView, resource: Resource) -> Iterator[str]:
        reason = ready_of(resource.status).get("reason")
        if reason == Reason.HELD_BY_OTHER_INSTANCE:
            yield _ANY_CHANGE
        elif resource.kind == LLDAP_MEMBERSHIP.kind:
            is_expired = has_expired(resource, view.now) and not is_generated(resource)
            if is_expired and (not view.mirror.loaded or _is_member(view, resource)):
                yield "the expiry"
        elif view.mirror.loaded:
            yield from self._of_entry(view, resource)
        else:
            if PasswordStatus(resource.status).hash and self._has_new_password(view, resource):
                yield _describe_password(resource)
            yield _ANY_CHANGE

    def _of_entry(self, view: CacheView, resource: Resource) -> Iterator[str]:
        named = self.directory.named_by(resource)
        found = view.ownership.entries(resource) + ([named] if named else [])
        owned = next((each for each in found if view.is_subject(view.owner(each))), None)
        if named and not owned:
            # An entry of another owner is not compared, because the note would then reveal its
            # groups and values to anyone who can create an object. If the object was refused the
            # entry, no change waits, and the message says that the object changes nothing.
            if ready_of(resource.status).get("reason") not in _REFUSALS:
                yield _ANY_CHANGE
        elif isinstance(owned, User):
            yield from self._of_account(view, resource, owned)
        elif isinstance(owned, Group):
            yield from self._of_group(view, resource, owned)

    # --- accounts --------------------------------------------------------------------------

    def _of_account(self, view: CacheView, resource: Resource, user: User) -> Iterator[str]:
        is_disabled = view.disabled_reason(resource, user) is not None
        # The message of Progressing already says which part of a lock-out is missing.
        is_progressing = ready_of(resource.status).get("reason") == Reason.PROGRESSING
        is_described = is_progressing and is_being_locked_out(user)
        if is_disabled and not (is_locked_out(user) or is_described):
            yield "the lock-out"
        if groups := plan_access(view, user).extra:
            yield f"the removal from {list_names(groups, _SHOWN_NAMES)}"
        try:
            ctx = UserContext(spec=UserSpec.parse(resource.raw), **self._fields(view, user))
        except InvalidSpec:
            yield "any change of the password, address or attributes"
            return
        if names := outdated_attributes(ctx):
            yield f"the change of {list_names(names, _SHOWN_NAMES)}"
        if not is_disabled:
            yield from self._of_login(ctx)

    def _of_login(self, ctx: UserContext) -> Iterator[str]:
        facts = self.observer.facts(ctx)
        # "Forgot password" still sends its link to the former address.
        if not facts.has_declared_address and not has_disabled_address(ctx.observed_user):
            yield "the new e-mail address"
        if facts.stage in WITHOUT_PASSWORD:
            return
        if facts.status.hash:
            is_password_due = self._has_new_password(ctx.cache_view, ctx.resource)
        else:
            # An adopted account gets its password even while its new address is refused, but the
            # status shows that password only afterwards.
            is_password_due = facts.enforces and facts.has_declared_address
        if is_password_due:
            yield _describe_password(ctx.resource)
        is_reset_due = facts.is_reset_requested or facts.reset_result is ResetResult.BEGUN
        if facts.sets_once and is_reset_due:
            yield "the password reset"

    def _has_new_password(self, view: CacheView, resource: Resource) -> bool:
        """Return whether the policy enforces a Secret that lacks the last verified password.

        The Secret is read only if its version has changed. The version alone is not enough, because
        tools such as External Secrets also update a Secret's annotations.
        """
        if policy_of(resource) not in ENFORCING:
            return False
        status = PasswordStatus(resource.status)
        reference = password_secret_ref(resource.raw)
        version = view.cache.secret_version(resource.namespace, reference.get("name", ""))
        if version is None:
            return True
        if status.secret == secret_version(*version):
            return False
        try:
            secret = self.secrets.read(resource.namespace, reference["name"]) or {}
        except ApiFailure:
            return True
        value = base64.b64decode((secret.get("data") or {}).get(reference.get("key"), ""))
        return view.signer.password_hash(resource.uid, value) != status.hash

    # --- groups ----------------------------------------------------------------------------

    def _of_group(self, view: CacheView, resource: Resource, group: Group) -> Iterator[str]:
        if leaving := _leaving_members(view, resource, group):
            yield f"the removal of {list_names(leaving, _SHOWN_NAMES)}"
        try:
            ctx = GroupContext(spec=GroupSpec.parse(resource.raw), **self._fields(view, group))
        except InvalidSpec:
            yield "any change of the name or attributes"
            return
        if names := outdated_attributes(ctx):
            yield f"the change of {list_names(names, _SHOWN_NAMES)}"

    def _fields(self, view: CacheView, entry: Entry) -> dict[str, Any]:
        """Return the fields of a context for comparing the view's object with its entry."""
        resource = view.subject
        assert resource is not None
        return {
            "resource": resource,
            "lldap_name": lldap_name_of(resource),
            "label": "",
            "desired": DesiredAttributes(),
            "drift": self.telemetry.drift(resource),
            "cache_view": view,
            "observed": entry,
            "before": frozenset(OwnershipStatus(resource.status).managed or ()),
        }


def _describe_password(user: Resource) -> str:
    return f"the password in Secret {password_secret_ref(user.raw).get('name')}"


def _has_new_reset(user: Resource) -> bool:
    """Return whether the annotation reset-password-at has a value that the status does not show."""
    value = user.annotations.get(RESET_PASSWORD_ANNOTATION)
    status = PasswordStatus(user.status)
    if not value or policy_of(user) not in SETTING_ONCE:
        return False
    return value != status.reset_at and reset_digest(value) != status.observed_reset


def _is_member(view: CacheView, membership: Resource) -> bool:
    named = view.mirror.group_by_name(group_name_of(membership))
    group_id = named.id if named else OwnershipStatus(membership.status).group_id
    return group_id in view.mirror.groups_of(user_id_of(membership))


def _leaving_members(view: CacheView, resource: Resource, group: Group) -> list[str]:
    """Return the members that allowedNamespaces, includeGroups or exactMembers must remove."""
    uses_fields = resource.spec.get(ALLOWED_NAMESPACES) or included_groups(resource)
    if not (uses_fields or is_exact(resource) or resource.status.get(GRANTS_ACCESS)):
        return []
    users = filter(None, map(view.mirror.user, view.mirror.members(group.id)))
    decisions = ((user, decide_one(view, view.account(user), group)) for user in users)
    return [
        user.id
        for user, decision in decisions
        if decision.verdict is Verdict.LEAVE or decision.leaves_soon
    ]
