"""The steps for a user's lock-out and password: gather the facts, decide, run one procedure."""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from controller.access.privileges import raise_if_protected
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
from controller.reconcilers.login.context import LoginContext
from controller.reconcilers.login.firstpassword import FirstPasswords
from controller.reconcilers.login.firstsecret import FirstSecrets
from controller.reconcilers.login.generatedsecrets import GeneratedSecrets
from controller.reconcilers.login.lockout import LockOuts
from controller.reconcilers.login.managedpassword import ManagedPasswords
from controller.reconcilers.login.observer import LoginObserver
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

    def initial_record(self, ctx: LoginContext) -> PasswordRecord:
        """Return the record of an account that is created now."""
        key, now = self.observer.directory.server_key.current, ctx.cache_view.now.timestamp()
        return initial_record(ctx.spec.password_policy, ctx.resource.uid, key, int(now))

    def complete_preview(self, ctx: LoginContext, changes: Sequence[Change]) -> Preview:
        """Complete the changes of a dry run by reading the Secret."""
        return self.preview.complete(ctx, self.observer.facts(ctx), changes)

    # --- the lock-out ------------------------------------------------------------------------

    def plan_lock_out(self, ctx: LoginContext) -> list[ChangeLock]:
        """Return the lock-out if one is needed. Raises ProtectedAccount if it is not allowed."""
        if not ctx.disabled or (action := decide_lock(self.observer.facts(ctx))) is None:
            return []
        raise_if_protected(ctx.cache_view, ctx.resource.namespace, ctx.user)
        description = f"disable {ctx.label}: replace its address and password, revoke its tokens"
        return [ChangeLock(description, action)]

    def plan_enabling(self, ctx: LoginContext) -> list[Change]:
        """Return what happens if the account is enabled and was not before."""
        if ctx.disabled or not (may_be_locked_out(ctx.user) or has_disabled_address(ctx.user)):
            return []
        facts = self.observer.facts(ctx)
        if (action := decide_lock(facts)) is None:
            return []
        if not isinstance(action, Enable):
            return [ChangeLock("", action)]
        changes: list[Change] = [ChangeLock(f"enable {ctx.label}", action)]
        enabled = replace(after_enabling(facts, action), reset_value=None)
        if isinstance(first := decide_by_policy(enabled), SetFirst):
            changes.append(ChangePassword(describe(enabled, first), first))
        return changes

    def apply_lock(self, ctx: LoginContext, changes: Sequence[Change]) -> Outcome | None:
        """Lock the account out or enable it, and return what to wait for, if anything."""
        (action,) = (each.action for each in changes if isinstance(each, ChangeLock))
        facts = self.observer.facts(ctx)
        match action:
            case LockOut():
                is_open = not (facts.is_revoked and facts.has_disabled_address)
                if is_open and facts.stored.revoked_date and not ctx.created:
                    ctx.drift.differs()
                    ctx.drift.undid(UndoneType.ENABLED, what_was_set(facts))
                return self.lock_outs.disable(ctx, facts)
            case Enable():
                self.lock_outs.enable(ctx, facts, action)
            case _:
                self.lock_outs.clear(ctx, facts)
        return None

    # --- the password ------------------------------------------------------------------------

    def plan_password(self, ctx: LoginContext) -> list[ChangePassword]:
        """Return what has to be done. Raises ProtectedAccount if it may not be done."""
        facts = self.observer.facts(ctx)
        if ctx.created and facts.record is None:  # A dry run only imagines the account.
            facts = facts.with_record(self.initial_record(ctx))
        actions, facts = plan_password(facts)
        if any(isinstance(each, SetFirst) for each in actions):
            raise_if_protected(ctx.cache_view, ctx.resource.namespace, ctx.user)
        if actions:
            return [ChangePassword(describe(facts, each), each) for each in actions]
        is_behind = derive_status(facts).fields != facts.status.fields
        return [ChangePassword("", None)] if is_behind or why_not_set(facts) else []

    def apply_password(self, ctx: LoginContext, _planned: Sequence[Change]) -> Outcome | None:
        """Make the password what the policy says, and return what to wait for, if anything.

        It decides anew after each action, because only lldap knows the result of FollowKey.
        """
        outcome, facts = None, self.observer.facts(ctx)
        try:
            for decide in PASSWORD_DECISIONS:
                if (action := decide(facts)) is not None:
                    try:
                        outcome = self._run(ctx, facts, action)
                    finally:
                        facts = self.observer.facts(ctx)
            if note := why_not_set(facts):
                self._warn(ctx, Notice(EventReason.PASSWORD_NOT_SET, note))
            return outcome
        finally:
            ctx.resource.status = derive_status(facts).fields

    def _warn(self, ctx: LoginContext, *notices: Notice) -> None:
        for reason, words in notices:
            self.events.warning(ctx.resource, reason, f"{ctx.label}: {words}")

    def _run(self, ctx: LoginContext, facts: LoginFacts, action: PasswordAction) -> Outcome | None:
        match action:
            case Amend():
                self._warn(ctx, *action.warnings)
                self.secret.write_record(ctx, action.record)
            case ReportUndone():
                self._warn(ctx, *action.warnings)
                status = PasswordStatus(ctx.resource.status)
                status.note_resets(observed=status.observed_reset, done=None)
            case FollowKey():
                self.secret.follow_key(ctx, facts, action)
            case Enforce():
                return self.managed.enforce(ctx, facts)
            case SetFirst():
                if action.begins_reset:
                    self.first.begin_reset(ctx, facts)
                return self.first.set(ctx)
            case CheckGenerated():
                return self.first_secret.check(ctx, facts)
            case KeepGenerated():
                self.first_secret.keep(ctx, facts)
            case TryOutSecret():
                self.first_secret.try_out(ctx)
        return None
