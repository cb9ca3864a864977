"""The steps for a user's lock-out and password: gather the facts, decide, run one procedure."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace

from controller.access.privileges import protecting_groups, refuse_protected
from controller.harness import Outcome, ReasonedError
from controller.login.decision import (
    CheckGenerated,
    Enforce,
    FollowKey,
    PasswordAction,
    SetFirst,
    Withdraw,
    decide_by_policy,
    decide_password,
    describe,
    initial_record,
)
from controller.login.facts import LoginFacts
from controller.login.lock import Enable, LockAction, LockOut, after_enabling, decide_lock
from controller.login.record import GENERATING, awaits_new_password
from controller.login.status import PasswordStatus
from controller.login.verdict import derive_status, key_changed_note, why_ignored, why_not_set
from controller.reconcilers.common.changes import Change, Join, report_of
from controller.reconcilers.login.firstpassword import FirstPasswords
from controller.reconcilers.login.generatedsecrets import GeneratedSecrets
from controller.reconcilers.login.lockout import LockOuts
from controller.reconcilers.login.managedpassword import ManagedPasswords
from controller.reconcilers.login.observer import LoginObserver
from controller.reconcilers.login.passes import LoginPass
from controller.reconcilers.login.secretpassword import SecretPasswords
from controller.reconcilers.login.sessions import Sessions
from controller.telemetry.events import EventReason, EventRecorder


@dataclass(frozen=True, slots=True)
class ChangeLock(Change):
    """Lock the account out or enable it."""

    action: LockAction


@dataclass(frozen=True, slots=True)
class ChangePassword(Change):
    """Make the password what the policy says. Without an action only the status is behind."""

    action: PasswordAction | None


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
    managed: ManagedPasswords
    generated: GeneratedSecrets
    events: EventRecorder

    def forget(self, uid: str) -> None:
        """Drop what is kept in memory for an object that is gone."""
        self.observer.forget(uid)
        self.generated.forget(uid)

    # --- the lock-out ------------------------------------------------------------------------

    def plan_lock_out(self, task: LoginPass) -> list[ChangeLock]:
        """Return the lock-out if one is needed. Raises ProtectedAccount if it is not allowed."""
        if not task.disabled or (action := decide_lock(self.observer.facts(task))) is None:
            return []
        refuse_protected(task.declarations, task.resource.namespace, task.user)
        words = f"disable {task.words}: replace its address and password, end its sessions"
        return [ChangeLock(words, action)]

    def plan_enabling(self, task: LoginPass) -> list[Change]:
        """Return what happens if the account is enabled and was not before."""
        facts = self.observer.facts(task)
        if task.disabled or (action := decide_lock(facts)) is None:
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
            facts = facts.with_record(initial_record(facts.policy, facts.uid))
        action = decide_by_policy(facts)
        if isinstance(action, SetFirst):
            refuse_protected(task.declarations, task.resource.namespace, task.user)
        is_behind = derive_status(facts).fields != facts.status.fields
        if decide_password(facts) or is_behind or why_not_set(facts):
            return [ChangePassword(describe(facts, action), action)]
        return []

    def apply_password(self, task: LoginPass, _planned: Sequence[Change]) -> Outcome | None:
        """Make the password what the policy says, and return what to wait for, if anything.

        It decides again after FollowKey, whose result only lldap knows.
        """
        facts = self.observer.facts(task)
        if words := why_ignored(facts, task.words):
            self.events.warning(task.resource, EventReason.RESET_IGNORED, words)
        try:
            if isinstance(action := decide_password(facts), FollowKey):
                self._follow_key(task, facts, action)
                facts = self.observer.facts(task)
                action = decide_by_policy(facts)
            outcome = self._run(task, facts, action)
            if note := why_not_set(self.observer.facts(task)):
                words = f"{task.words}: {note}"
                self.events.warning(task.resource, EventReason.PASSWORD_NOT_SET, words)
            return outcome
        finally:
            task.resource.status = derive_status(self.observer.facts(task)).fields

    def _run(
        self, task: LoginPass, facts: LoginFacts, action: PasswordAction | None
    ) -> Outcome | None:
        match action:
            case Enforce():
                return self.managed.enforce(task, facts)
            case SetFirst():
                if action.begins_reset:
                    self.first.begin_reset(task, facts)
                return self.first.set(task)
            case CheckGenerated():
                return self.first.check_generated(task)
            case Withdraw():
                self.secret.write_record(task, action.record)
        return None

    def _follow_key(self, task: LoginPass, facts: LoginFacts, action: FollowKey) -> None:
        if action.former_key is None or self.secret.directory.server_key.accepts(action.former_key):
            self.secret.note_key(task)
            return
        PasswordStatus(task.resource.status).invalid_date = facts.date
        words = f"{task.words}: {key_changed_note(facts)}"
        self.events.warning(task.resource, EventReason.KEY_CHANGED, words)

    # --- the dry run -------------------------------------------------------------------------

    def foresee(self, task: LoginPass, changes: Sequence[Change]) -> list[Change]:
        """Read the Secret for a dry run, and name the failure that the password would end in."""
        planned = [each for each in changes if isinstance(each, ChangePassword) and each.words]
        try:
            if planned and task.spec.password_policy in GENERATING:
                self.generated.refuse_if_foreign(task.resource)
            elif planned:
                self.secret.read(task)
            if any(each.action == Enforce() for each in planned) and not task.created:
                self._refuse_if_protected(task)
        except ReasonedError as error:
            report = report_of(error)
            is_held = not task.created and awaits_new_password(task.resource, task.user)
            joins = [each for each in changes if is_held and isinstance(each, Join)]
            return [*(each for each in changes if each not in (*planned, *joins)), report]
        return list(changes)

    def _refuse_if_protected(self, task: LoginPass) -> None:
        """Raise ProtectedAccount if the password differs from the Secret and may not be set."""
        namespace = task.resource.namespace
        if protecting_groups(task.declarations, namespace, task.user):
            with suppress(ReasonedError):
                if self.secret.works(task, self.secret.read(task).value):
                    return
            refuse_protected(task.declarations, namespace, task.user)
