"""The step that takes the login from a disabled or expired account, after its groups."""

from collections.abc import Sequence
from dataclasses import dataclass, field

from controller.access.privileges import refuse_protected
from controller.access.specs import disabled_address, has_disabled_address
from controller.api import PasswordPolicy
from controller.api.reasons import Reason
from controller.harness import Outcome, progressing, ready_false
from controller.kubernetes.updates import StatusWriter
from controller.reconcilers.common.changes import Disable, Update
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.failures import Failures
from controller.reconcilers.common.reading import full_pass_asked
from controller.reconcilers.entry.passes import UserPass
from controller.reconcilers.membership.confirmation import Confirmation
from controller.reconcilers.user.binding import strong_password
from controller.reconcilers.user.generatedsecrets import GeneratedSecrets
from controller.reconcilers.user.password import DATE, HASH, SECOND, password_date, record_date_only
from controller.reconcilers.user.sessions import Sessions
from controller.telemetry.events import EventReason, EventRecorder
from lldap import ConstraintViolation, Unclassified

REVOKED = "passwordRevokedDate"


@dataclass(frozen=True, kw_only=True)
class Disabling:
    """Any thread, one thread an object."""

    directory: LiveDirectory
    confirmation: Confirmation
    sessions: Sessions
    generated: GeneratedSecrets
    status: StatusWriter
    events: EventRecorder
    _locked_at: dict[str, int] = field(default_factory=dict)  # the mirror's generation, by uid

    def plan(self, task: UserPass) -> list[Disable]:
        """See Step."""
        if not task.disabled or self._is_confirmed(task):
            return []
        return [
            Disable(f"disable {task.words}: replace its address and password, end its sessions")
        ]

    def apply(self, task: UserPass, _changes: Sequence[Disable]) -> Outcome | None:
        """See Step. The address goes first: "Forgot password" would undo the rest."""
        resource = task.resource
        refuse_protected(task.declarations, resource.namespace, task.user)
        self.confirmation.refuse_if_changed(resource)  # nothing brings a person's password back
        keeps_first_password = _awaits_first_password(task)
        if not keeps_first_password:
            self._forget_password(task)
        failures = Failures()
        with failures.deferred():
            self.generated.revoke_password(resource)
        with failures.deferred():
            self._replace_address(task)
        if not keeps_first_password:
            task.observe(self.sessions.lock_out(task.user))
        date = password_date(task.user)
        # A session may have changed something before it was ended.
        task.observe(self.directory.read_user(task.claim))
        failures.raise_first()
        if not keeps_first_password:
            resource.status[REVOKED] = date
            self._locked_at[resource.uid] = self.directory.mirror.generation
        self.events.normal(resource, EventReason.DISABLED, f"{task.words} was disabled in lldap")
        changed = password_date(task.user) != date or not has_disabled_address(task.user)
        if changed or self.directory.mirror.groups_of(task.claim):
            words = f"{task.words} was changed meanwhile; it is disabled once more"
            return progressing(Reason.PROGRESSING, words).after(SECOND)
        return None

    def forget(self, uid: str) -> None:
        """The object is gone."""
        self._locked_at.pop(uid, None)

    def _is_confirmed(self, task: UserPass) -> bool:
        user, resource = task.user, task.resource
        if not has_disabled_address(user) or full_pass_asked(resource):
            return False
        # Before 0.6.3 lldap does not tell of a new password: each resync replaces it.
        generation = self.directory.mirror.generation
        if user.password_modified_date is None and generation > self._locked_at.get(
            resource.uid, 1
        ):
            return False
        return _awaits_first_password(task) or resource.status.get(REVOKED) == password_date(user)

    def _forget_password(self, task: UserPass) -> None:
        """After a crash, no status may vouch for the old password, or for an earlier lock-out."""
        resource = task.resource
        revoked = resource.status.pop(REVOKED, None)
        if task.spec.password_policy is not PasswordPolicy.IGNORE:
            record_date_only(resource.status, password_date(task.user))
        is_precaution = revoked == password_date(task.user) and has_disabled_address(task.user)
        if HASH in resource.recorded or (REVOKED in resource.recorded and not is_precaution):
            words = f"{task.words} is being disabled"
            ready_false(resource, Reason.PROGRESSING, words, now=lambda: task.declarations.now)
            self.status.persist(resource)

    def _replace_address(self, task: UserPass) -> None:
        if has_disabled_address(task.user):
            return
        try:
            self.directory.update(task.user, Update({"email": disabled_address(task.claim)}))
        except (ConstraintViolation, Unclassified):  # anybody can take an address that is foreseen
            self.directory.update(task.user, Update({"email": disabled_address(strong_password())}))


def _awaits_first_password(task: UserPass) -> bool:
    """An account that is declared before its first day has no password to take away."""
    user = task.user
    return (
        task.spec.password_policy is PasswordPolicy.INITIAL_ONLY
        and DATE not in task.resource.status
        and user.password_modified_date == user.creation_date
    )
