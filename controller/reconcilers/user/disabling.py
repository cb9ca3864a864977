"""Takes the password, the e-mail address and the sessions from a disabled or expired account."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from controller.access.privileges import refuse_protected
from controller.access.specs import disabled_address, has_disabled_address
from controller.api import PasswordPolicy
from controller.api.reasons import Reason
from controller.harness import Outcome, Resource, StatusWriter, progressing, ready_false
from controller.login.record import (
    PasswordRecord,
    Stage,
    is_locked_out,
    may_be_locked_out,
    password_date,
    read_record,
)
from controller.login.status import PasswordStatus
from controller.login.verdict import (
    awaited_first_password,
    is_revoked,
    known_stage,
)
from controller.process.clock import Clock
from controller.reconcilers.common.changes import Disable, Update
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.failures import Failures
from controller.reconcilers.common.reading import full_pass_asked
from controller.reconcilers.entry.passes import UserPass
from controller.reconcilers.membership.confirmation import Confirmation
from controller.reconcilers.user.binding import strong_password
from controller.reconcilers.user.generatedsecrets import GeneratedSecrets
from controller.reconcilers.user.recordwriter import next_record, write_record
from controller.reconcilers.user.secretpassword import SECOND, has_whole_seconds
from controller.reconcilers.user.sessions import Sessions
from controller.telemetry.events import EventReason, EventRecorder
from lldap import ConstraintViolation, Unclassified, User

_ABANDONED_SECONDS = 3600.0  # Its account was deleted or enabled before the confirmation.


class _Unconfirmed(NamedTuple):
    """A lock-out that waits for the end of its second."""

    password: bytes
    date: str
    confirm_at: float

    def __repr__(self) -> str:
        return f"_Unconfirmed(date={self.date})"


@dataclass(frozen=True, kw_only=True)
class Disabling:
    """Locks accounts out. It is thread-safe, and the caller holds the account's lock."""

    directory: LiveDirectory
    confirmation: Confirmation
    sessions: Sessions
    generated: GeneratedSecrets
    status: StatusWriter
    events: EventRecorder
    clock: Clock
    _locked_at: dict[str, int] = field(default_factory=dict)  # The cache's generation, by uid.
    _unconfirmed: dict[str, _Unconfirmed] = field(default_factory=dict)  # By the account's uuid.

    def plan(self, task: UserPass) -> list[Disable]:
        """Return the lock-out if one is needed. Raises ProtectedAccount if it is not allowed."""
        if not task.disabled or self._is_confirmed(task):
            return []
        refuse_protected(task.declarations, task.resource.namespace, task.user)
        return [
            Disable(f"disable {task.words}: replace its address and password, end its sessions")
        ]

    def apply(self, task: UserPass, _changes: Sequence[Disable]) -> Outcome | None:
        """Lock the account of an object out, and return what to wait for, if anything."""
        resource = task.resource
        self.confirmation.refuse_if_changed(resource)  # Nothing brings a person's password back.
        record = replace(_revoking(task.user, resource), by=resource.uid)
        self._forget_password(task, record)
        failures = Failures()
        with failures.deferred():
            self.generated.revoke_password(resource)
        try:
            is_done = self._lock_out(task.user, record)
        finally:
            task.observe(self.directory.mirror.user(task.claim))
        failures.raise_first()
        if is_done:
            PasswordStatus(resource.status).revoked_date = password_date(task.user)
            self._locked_at[resource.uid] = self.directory.mirror.generation
            words = f"{task.words} was disabled in lldap"
            self.events.normal(resource, EventReason.DISABLED, words)
        if not is_done or self.directory.mirror.groups_of(task.claim):
            words = f"{task.words} is being disabled; it is checked once more"
            return progressing(Reason.PROGRESSING, words).after(SECOND)
        return None

    def lock_out(self, user: User) -> bool:
        """Lock out an account that has no object. Its groups are the caller's business.

        Return whether lldap has confirmed it; if not, call again after a second with the account
        as it is then. The cache shows the result. Raises ReasonedError and the errors of lldap.
        """
        return self._lock_out(user, _revoking(user, None))

    def forget(self, uid: str) -> None:
        """Drop what is kept in memory for an object that is gone."""
        self._locked_at.pop(uid, None)

    def _lock_out(self, user: User, record: PasswordRecord) -> bool:
        waiting = self._unconfirmed.get(user.uuid)
        if waiting is not None and self.clock.monotonic() < waiting.confirm_at:
            return False
        self._unconfirmed.pop(user.uuid, None)
        if (
            waiting is not None
            and _is_as_left(user, waiting.date)
            and self.sessions.passwords.has_password(user.id, waiting.password)
        ):
            return self._record_revoked(user, record)
        # No failure keeps the password alive. The address goes before the password, because
        # "Forgot password" would undo the rest.
        failures, password = Failures(), strong_password().encode()
        with failures.deferred():
            user = self._record_revoking(user, record)
        with failures.deferred():
            self._replace_address(user)
        locked = self.sessions.lock_out(user, password)
        with failures.deferred():  # Without the record, this password would pass for the person's.
            self._record_revoking(user, record)
        now = self.directory.read_user(user.id)  # A session may have acted before it was ended.
        failures.raise_first()
        if locked is None or now is None or not _is_as_left(now, password_date(locked)):
            return False
        if now.password_modified_date and has_whole_seconds(self.directory.mirror, now):
            # A password that a session sets within this second would have the same date.
            confirm_at = self.clock.monotonic() + 1.0
            for uuid, each in list(self._unconfirmed.items()):
                if each.confirm_at < confirm_at - _ABANDONED_SECONDS:
                    self._unconfirmed.pop(uuid, None)
            self._unconfirmed[user.uuid] = _Unconfirmed(password, password_date(now), confirm_at)
            return False
        return self._record_revoked(now, record)

    def _record_revoking(self, user: User, record: PasswordRecord) -> User:
        is_repeated = is_locked_out(user) and has_disabled_address(user)
        return user if is_repeated else write_record(self.directory, user, record)

    def _record_revoked(self, user: User, record: PasswordRecord) -> bool:
        revoked = replace(record, stage=Stage.REVOKED, date=password_date(user))
        write_record(self.directory, user, revoked)
        return True

    def _is_confirmed(self, task: UserPass) -> bool:
        user, resource = task.user, task.resource
        if not has_disabled_address(user) or full_pass_asked(resource):
            return False
        # Before 0.6.3 lldap does not show a new password, so each resync replaces it.
        is_recent = self.directory.mirror.generation <= self._locked_at.get(resource.uid, 1)
        is_seen = is_recent or user.password_modified_date is not None
        return is_seen and is_revoked(resource.status, user)

    def _forget_password(self, task: UserPass, record: PasswordRecord) -> None:
        """Make sure that after a crash no status vouches for the old password or lock-out."""
        resource = task.resource
        is_precaution = is_revoked(resource.status, task.user) and has_disabled_address(task.user)
        status, stored = PasswordStatus(resource.status), PasswordStatus(resource.recorded)
        status.forget_proof()
        status.revoked_date = status.date = None
        if task.spec.password_policy is not PasswordPolicy.IGNORE and not record.was:
            status.date = password_date(task.user)
        if stored.hash or (stored.revoked_date and not is_precaution):
            words = f"{task.words} is being disabled"
            ready_false(resource, Reason.PROGRESSING, words, now=lambda: task.declarations.now)
            self.status.persist(resource)

    def _replace_address(self, user: User) -> None:
        if has_disabled_address(user):
            return
        try:
            self.directory.update(user, Update({"email": disabled_address(user.id)}))
        except (ConstraintViolation, Unclassified):  # Anybody can take an address that is foreseen.
            self.directory.update(user, Update({"email": disabled_address(strong_password())}))


def _is_as_left(user: User, date: str) -> bool:
    return password_date(user) == date and has_disabled_address(user)


def _revoking(user: User, owner: Resource | None) -> PasswordRecord:
    """Return the record of a lock-out. It remembers if the account never had a password."""
    record, status = read_record(user), owner.status if owner else {}
    stage = known_stage(status, user)
    if record is not None and may_be_locked_out(user):
        was = record.was
    elif record is None and owner is not None and awaited_first_password(owner, user):
        was = Stage.DUE
    else:
        was = stage if stage in {Stage.NONE, Stage.DUE} else ""
    return next_record(user, Stage.REVOKING, date=password_date(user), was=was)
