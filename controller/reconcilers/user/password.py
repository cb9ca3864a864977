"""The step that makes a user's password what its passwordPolicy says."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace

from controller.access.privileges import protecting_groups, refuse_protected
from controller.api import PasswordPolicy
from controller.api.names import RESET_PASSWORD_ANNOTATION
from controller.harness import Object, Outcome, ReasonedError, Resource
from controller.kubernetes.cache import Cache
from controller.login.record import (
    ENFORCING,
    GENERATING,
    SETTING_ONCE,
    PasswordRecord,
    Stage,
    awaits_new_password,
    password_date,
    read_record,
)
from controller.login.status import PasswordStatus
from controller.login.verdict import (
    DATE,
    HASH,
    INVALID,
    KEY,
    RESET_AT,
    REVOKED,
    SECRET,
    STATE,
    WITHOUT_PASSWORD,
    is_created,
    is_first_password_due,
    judge_password,
    key_changed_note,
    known_stage,
    password_state,
)
from controller.ownership.entries import name_of
from controller.reconcilers.common.changes import Change, Join, SetPassword, report_of
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.reading import full_pass_asked
from controller.reconcilers.entry.passes import UserPass
from controller.reconcilers.user.firstpassword import FirstPasswords, is_reset_asked
from controller.reconcilers.user.generatedsecrets import GeneratedSecrets
from controller.reconcilers.user.recordwriter import next_record
from controller.reconcilers.user.secretpassword import SecretPasswords
from controller.telemetry.events import EventReason, EventRecorder
from controller.watching.queues import PRIORITY_CHANGED, Queues

_AWAITING_FIRST = frozenset({Stage.NONE, Stage.DUE, Stage.RESET, Stage.SETTING, Stage.LOST})


def read_again_if_changed(resource: Resource) -> None:
    """Have the Secret read again after a change of the spec, which may name another key."""
    if resource.recorded.get("observedGeneration") != resource.generation:
        PasswordStatus(resource.status).secret = None


def keep_by_policy(status: PasswordStatus, policy: PasswordPolicy) -> None:
    """Drop the proof that the policy does not keep up, so that Manage never relies on it."""
    if policy is PasswordPolicy.IGNORE:
        status.date = None
    is_done = policy is PasswordPolicy.INITIAL_ONLY and status.date is not None
    if policy is PasswordPolicy.IGNORE or is_done:
        status.forget_proof()


@dataclass(frozen=True, kw_only=True)
class UserPasswords:
    """Sets and proves passwords, and keeps the status of the password up to date.

    It is thread-safe as long as each object is reconciled by one thread at a time.
    """

    secret: SecretPasswords
    first: FirstPasswords
    generated: GeneratedSecrets
    directory: LiveDirectory
    cache: Cache
    queues: Queues
    events: EventRecorder

    def plan(self, task: UserPass) -> list[SetPassword]:
        """Return what has to be done. A change without words only updates records."""
        policy = task.spec.password_policy
        if policy in SETTING_ONCE and not task.disabled and (changes := self.first.plan(task)):
            return changes
        if policy in ENFORCING and not task.disabled and not self._is_enforced(task):
            words = "compare the password with the Secret and set it if it differs"
            if policy is PasswordPolicy.GENERATE:
                words = "make a password and its Secret if there is none, and set it if it differs"
            return [SetPassword(words)]
        status = task.resource.status
        is_outdated = any(status.get(name) != value for name, value in _status_of(task).items())
        has_news = self._has_key_news(task) or _record_under_ignore(task) or _why_not_set(task)
        return [SetPassword("")] if is_outdated or has_news else []

    def apply(self, task: UserPass, _changes: Sequence[SetPassword]) -> Outcome | None:
        """Make the password what the policy says, and return what to wait for, if anything.

        The caller holds the account's lock, and has read the account under it. Raises
        ReasonedError and the errors of lldap and of the API server.
        """
        is_setting_once = task.spec.password_policy in SETTING_ONCE and not task.disabled
        if not is_setting_once and is_reset_asked(task):
            self._warn_of_ignored_reset(task)
        try:
            self._follow_key(task)
            if is_setting_once:
                outcome = self.first.apply(task)
                if words := _why_not_set(task):
                    self.events.warning(task.resource, EventReason.PASSWORD_NOT_SET, words)
                return outcome
            if task.spec.password_policy in ENFORCING and not task.disabled:
                return None if self._is_enforced(task) else self._enforce(task)
            if record := _record_under_ignore(task):
                self.secret.write_record(task, record)
            return None
        finally:
            drafted = task.resource.status | _status_of(task)
            task.resource.status = {name: v for name, v in drafted.items() if v is not None}

    def foresee(self, task: UserPass, changes: Sequence[Change]) -> list[Change]:
        """Read the Secret for a dry run, and name the failure that the password would end in."""
        planned = [each for each in changes if isinstance(each, SetPassword) and each.words]
        try:
            if planned and task.spec.password_policy in GENERATING:
                self.generated.refuse_if_foreign(task.resource)
            elif planned:
                self.secret.read(task)
            if planned and task.spec.password_policy in ENFORCING and not task.created:
                self._refuse_if_protected(task)
        except ReasonedError as error:
            report = report_of(error)
            is_held = not task.created and awaits_new_password(task.resource, task.user)
            joins = [each for each in changes if is_held and isinstance(each, Join)]
            return [*(each for each in changes if each not in (*planned, *joins)), report]
        return list(changes)

    # --- Manage and Generate -----------------------------------------------------------------

    def _refuse_if_protected(self, task: UserPass) -> None:
        """Raise ProtectedAccount if the password differs from the Secret and may not be set."""
        namespace = task.resource.namespace
        if protecting_groups(task.declarations, namespace, task.user):
            with suppress(ReasonedError):
                if self.secret.works(task, self.secret.read(task).value):
                    return
            refuse_protected(task.declarations, namespace, task.user)

    def _is_enforced(self, task: UserPass) -> bool:
        return self.secret.is_up_to_date(task) and self.generated.settled(task)

    def _enforce(self, task: UserPass) -> Outcome | None:
        resource = task.resource
        if task.spec.password_policy is PasswordPolicy.GENERATE:
            self.generated.ensure(task)
        secret, was_waiting = self.secret.read(task), awaits_new_password(resource, task.user)
        is_proved = self.secret.is_already_proved(task, secret) or (
            not task.created and self.secret.prove(task, secret)
        )
        if not is_proved:
            if secret.digest == resource.status.get(HASH):
                task.drift.differs()
            if known_stage(resource.status, task.user) in _AWAITING_FIRST:
                refuse_protected(task.declarations, resource.namespace, task.user)
                self.secret.write_record(task, next_record(task.user, Stage.MANAGED))
            self.secret.register(task, secret)
        if was_waiting and task.user.email != task.spec.email:
            return None  # "Forgot password" still reaches the former holder, so the wait goes on.
        if was_waiting or read_record(task.user) is not None:
            record = replace(next_record(task.user, Stage.MANAGED), by=resource.uid)
            self.secret.write_record(task, record)
        if was_waiting:
            self._wake_waiting(task)
        return self.secret.note_proof(task, secret, registered=not is_proved)

    def _wake_waiting(self, task: UserPass) -> None:
        """Queue the objects that may have waited for the new password to add the account."""
        groups = task.declarations.groups(self.directory.mirror.groups_of(task.claim))
        including = self.cache.groups_above(map(name_of, groups))
        for each in (*self.cache.memberships_of_user(task.claim), *including):
            self.queues.add(each.kind, each.key, PRIORITY_CHANGED, overtake=False)

    # --- lldap's key -------------------------------------------------------------------------

    def _has_key_news(self, task: UserPass) -> bool:
        """Return whether a password that the operator cannot prove is under another key now."""
        status, key = task.resource.status, self.directory.server_key.current
        if key is None or (task.spec.password_policy in ENFORCING and not task.disabled):
            return False
        if INVALID in status:
            return key == status.get(KEY) or _has_left_old_key(task)
        return key != status.get(KEY)

    def _follow_key(self, task: UserPass) -> None:
        if not self._has_key_news(task):
            return
        status = task.resource.status
        is_new = KEY not in status or _has_left_old_key(task)
        if is_new or self.directory.server_key.accepts(status[KEY]):
            self.secret.note_key(task)
            return
        PasswordStatus(status).invalid_date = password_date(task.user)
        words = f"{task.words}: {key_changed_note(task.resource)}"
        self.events.warning(task.resource, EventReason.KEY_CHANGED, words)

    # --- warnings ----------------------------------------------------------------------------

    def _warn_of_ignored_reset(self, task: UserPass) -> None:
        why = {
            PasswordPolicy.MANAGE: "with passwordPolicy Manage, change the Secret instead",
            PasswordPolicy.GENERATE: "with passwordPolicy Generate, delete the Secret instead",
        }.get(task.spec.password_policy, "it needs passwordPolicy GenerateOnce or InitialOnly")
        self.events.warning(
            task.resource,
            EventReason.RESET_IGNORED,
            f"the annotation {RESET_PASSWORD_ANNOTATION} does nothing for {task.words}: "
            + ("the account is disabled" if task.disabled else why),
        )


def _why_not_set(task: UserPass) -> str:
    """Return a Warning if a new spec asks for a first password that the operator dare not set."""
    resource, user = task.resource, task.user
    is_new = resource.recorded.get("observedGeneration") != resource.generation
    if task.disabled or task.spec.password_policy not in SETTING_ONCE or not is_new:
        return ""
    stage = known_stage(resource.status, user)
    is_older = read_record(user) is None and is_created(user) and DATE not in resource.recorded
    if stage not in {Stage.NONE, Stage.DUE} and not is_older:
        return ""
    note = judge_password(resource, user, disabled=False).note
    return note and f"{task.words}: {note}"


def _has_left_old_key(task: UserPass) -> bool:
    """Return whether the account has no password that could be from before the key changed."""
    status, user = task.resource.status, task.user
    if task.disabled:
        return True
    if user.password_modified_date is None:  # Only a person can say that it works again.
        return INVALID in status and full_pass_asked(task.resource)
    is_newer = status.get(INVALID) not in {None, password_date(user)}
    return is_newer or known_stage(status, user) in WITHOUT_PASSWORD


def _record_under_ignore(task: UserPass) -> PasswordRecord | None:
    """Return the record that withdraws a password that is due, or None if there is none."""
    if task.disabled or task.spec.password_policy is not PasswordPolicy.IGNORE:
        return None
    record = read_record(task.user)
    if record is None or record.stage not in {Stage.DUE, Stage.RESET}:
        return None
    return replace(record, stage=Stage.NONE if record.stage is Stage.DUE else Stage.UNKNOWN)


def _status_of(task: UserPass) -> Object:
    """Return the fields of the status that follow from the record. None removes a field."""
    resource, user, policy = task.resource, task.user, task.spec.password_policy
    status, stage = resource.status, known_stage(resource.status, user)
    fields: Object = {STATE: password_state(resource, user, disabled=bool(task.disabled)).value}
    is_setting_once = policy in SETTING_ONCE and not task.disabled
    if not (is_setting_once and is_reset_asked(task)):
        value = resource.annotations.get(RESET_PASSWORD_ANNOTATION)
        fields[RESET_AT] = value or status.get(RESET_AT)
    if not task.disabled and (stage not in {Stage.LOST, Stage.REVOKED} or HASH in status):
        fields[REVOKED] = None
    is_open = is_first_password_due(resource, user) or stage in {Stage.NONE, Stage.DUE}
    if is_setting_once and policy is PasswordPolicy.INITIAL_ONLY and not is_open:
        # By this date an earlier release knows, after a rollback, that it has nothing to set.
        fields |= {DATE: password_date(user), HASH: None, SECRET: None}
    return fields
