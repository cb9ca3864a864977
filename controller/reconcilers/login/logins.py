"""The steps for a user's lock-out and password: gather the facts, decide, run one procedure."""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from controller.access.privileges import refuse_protected
from controller.access.specs import has_disabled_address
from controller.api.names import UndoneType
from controller.harness import Outcome
from controller.login.amendments import Amend, Notice
from controller.login.decision import (
    PASSWORD_DECISIONS,
    CheckGenerated,
    Enforce,
    FollowKey,
    KeepGenerated,
    PasswordAction,
    ReportUndone,
    SetFirst,
    TryOutSecret,
    decide_by_policy,
    describe,
    initial_record,
    plan_password,
)
from controller.login.facts import LoginFacts
from controller.login.lock import Enable, LockOut, after_enabling, decide_lock, what_was_set
from controller.login.record import PasswordRecord, may_be_locked_out
from controller.login.status import PasswordStatus
from controller.login.verdict import derive_status, why_not_set
from controller.reconcilers.common.changes import Change
from controller.reconcilers.login.changes import ChangeLock, ChangePassword
from controller.reconcilers.login.firstpassword import FirstPasswords
from controller.reconcilers.login.firstsecret import FirstSecrets
from controller.reconcilers.login.generatedsecrets import GeneratedSecrets
from controller.reconcilers.login.lockout import LockOuts
from controller.reconcilers.login.managedpassword import ManagedPasswords
from controller.reconcilers.login.observer import LoginObserver
from controller.reconcilers.login.passes import LoginPass
from controller.reconcilers.login.preview import LoginPreview, Preview
from controller.reconcilers.login.secretpassword import SecretPasswords
from controller.reconcilers.login.sessions import Sessions
from controller.telemetry.events import EventReason, EventRecorder


@dataclass(frozen=True, kw_only=True)
class Logins:
    """Owns the passwords, lock-outs and generated Secrets of all accounts.

    It is thread-safe as long as each object is reconciled by one thread at a time. The caller of an
    `apply` method holds the account's lock, and has read the account under it. These methods raise
    ReasonedError and the errors of lldap and of the API server.
    """

    observer: LoginObserver
    lock_outs: LockOuts
    sessions: Sessions
    secret: SecretPasswords
    first: FirstPasswords
    first_secret: FirstSecrets
    preview: LoginPreview
    managed: ManagedPasswords
    generated: GeneratedSecrets
    events: EventRecorder

    def forget(self, uid: str) -> None:
        """Drop what is kept in memory for an object that is gone."""
        self.observer.forget(uid)
        self.generated.forget(uid)

    def initial_record(self, task: LoginPass) -> PasswordRecord:
        """Return the record of an account that is created now."""
        key, now = self.observer.directory.server_key.current, task.declarations.now.timestamp()
        return initial_record(task.spec.password_policy, task.resource.uid, key, int(now))

    def foresee(self, task: LoginPass, changes: Sequence[Change]) -> Preview:
        """Complete the changes of a dry run by reading the Secret."""
        return self.preview.complete(task, self.observer.facts(task), changes)

    # --- the lock-out ------------------------------------------------------------------------

    def plan_lock_out(self, task: LoginPass) -> list[ChangeLock]:
        """Return the lock-out if one is needed. Raises ProtectedAccount if it is not allowed."""
        if not task.disabled or (action := decide_lock(self.observer.facts(task))) is None:
            return []
        refuse_protected(task.declarations, task.resource.namespace, task.user)
        words = f"disable {task.words}: replace its address and password, revoke its tokens"
        return [ChangeLock(words, action)]

    def plan_enabling(self, task: LoginPass) -> list[Change]:
        """Return what happens if the account is enabled and was not before."""
        if task.disabled or not (may_be_locked_out(task.user) or has_disabled_address(task.user)):
            return []
        facts = self.observer.facts(task)
        if (action := decide_lock(facts)) is None:
            return []
        if not isinstance(action, Enable):
            return [ChangeLock("", action)]
        changes: list[Change] = [ChangeLock(f"enable {task.words}", action)]
        enabled = replace(after_enabling(facts, action), reset_value=None)
        if isinstance(first := decide_by_policy(enabled), SetFirst):
            changes.append(ChangePassword(describe(enabled, first), first))
        return changes

    def apply_lock(self, task: LoginPass, changes: Sequence[Change]) -> Outcome | None:
        """Lock the account out or enable it, and return what to wait for, if anything."""
        (action,) = (each.action for each in changes if isinstance(each, ChangeLock))
        facts = self.observer.facts(task)
        match action:
            case LockOut():
                is_open = not (facts.is_revoked and facts.has_disabled_address)
                if is_open and facts.stored.revoked_date and not task.created:
                    task.drift.differs()
                    task.drift.undid(UndoneType.ENABLED, what_was_set(facts))
                return self.lock_outs.disable(task, facts)
            case Enable():
                self.lock_outs.enable(task, facts, action)
            case _:
                self.lock_outs.clear(task, facts)
        return None

    # --- the password ------------------------------------------------------------------------

    def plan_password(self, task: LoginPass) -> list[ChangePassword]:
        """Return what has to be done. Raises ProtectedAccount if it may not be done."""
        facts = self.observer.facts(task)
        if task.created and facts.record is None:  # A dry run only imagines the account.
            facts = facts.with_record(self.initial_record(task))
        actions, facts = plan_password(facts)
        if any(isinstance(each, SetFirst) for each in actions):
            refuse_protected(task.declarations, task.resource.namespace, task.user)
        if actions:
            return [ChangePassword(describe(facts, each), each) for each in actions]
        is_behind = derive_status(facts).fields != facts.status.fields
        return [ChangePassword("", None)] if is_behind or why_not_set(facts) else []

    def apply_password(self, task: LoginPass, _planned: Sequence[Change]) -> Outcome | None:
        """Make the password what the policy says, and return what to wait for, if anything.

        It decides anew after each action, because only lldap knows the result of FollowKey.
        """
        outcome, facts = None, self.observer.facts(task)
        try:
            for decide in PASSWORD_DECISIONS:
                if (action := decide(facts)) is not None:
                    try:
                        outcome = self._run(task, facts, action)
                    finally:
                        facts = self.observer.facts(task)
            if note := why_not_set(facts):
                self._warn(task, Notice(EventReason.PASSWORD_NOT_SET, note))
            return outcome
        finally:
            task.resource.status = derive_status(facts).fields

    def _warn(self, task: LoginPass, *notices: Notice) -> None:
        for reason, words in notices:
            self.events.warning(task.resource, reason, f"{task.words}: {words}")

    def _run(self, task: LoginPass, facts: LoginFacts, action: PasswordAction) -> Outcome | None:
        match action:
            case Amend():
                self._warn(task, *action.warnings)
                self.secret.write_record(task, action.record)
            case ReportUndone():
                self._warn(task, *action.warnings)
                status = PasswordStatus(task.resource.status)
                status.note_resets(observed=status.observed_reset, done=None)
            case FollowKey():
                self.secret.follow_key(task, facts, action)
            case Enforce():
                return self.managed.enforce(task, facts)
            case SetFirst():
                if action.begins_reset:
                    self.first.begin_reset(task, facts)
                return self.first.set(task)
            case CheckGenerated():
                return self.first_secret.check(task, facts)
            case KeepGenerated():
                self.first_secret.keep(task, facts)
            case TryOutSecret():
                self.first_secret.try_out(task)
        return None
