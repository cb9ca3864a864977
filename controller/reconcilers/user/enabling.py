"""The step that notices when a disabled account is enabled again."""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from controller.access.specs import has_disabled_address
from controller.api import PasswordPolicy
from controller.login.record import (
    Stage,
    is_locked_out,
    may_be_locked_out,
    password_date,
    read_record,
)
from controller.login.status import PasswordStatus
from controller.login.verdict import REVOKED, awaited_first_password
from controller.reconcilers.common.changes import Change, SetPassword
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.entry.passes import UserPass
from controller.reconcilers.user.generatedsecrets import GeneratedSecrets
from controller.reconcilers.user.recordwriter import next_record, write_record
from controller.telemetry.events import EventReason, EventRecorder


@dataclass(frozen=True, kw_only=True)
class Enabling:
    """Warns that an account is enabled, and records which password it needs.

    The step runs before the e-mail address is restored, because that address is the evidence. It is
    thread-safe, and the caller of `apply` holds the account's lock.
    """

    directory: LiveDirectory
    generated: GeneratedSecrets
    events: EventRecorder

    def plan(self, task: UserPass) -> list[Change]:
        """Return what happens if the account is enabled and was not before."""
        if task.disabled:
            return []
        if _is_still_disabled(task):
            is_generated = task.spec.password_policy is PasswordPolicy.GENERATE_ONCE
            changes = [Change(f"enable {task.words}")]
            if is_generated and _next_stage(task) in {Stage.DUE, Stage.RESET}:
                changes.append(SetPassword("make a first password and its Secret"))
            is_initial = task.spec.password_policy is PasswordPolicy.INITIAL_ONLY
            if is_initial and _next_stage(task) is Stage.DUE:
                changes.append(SetPassword("set the first password from the Secret"))
            return changes
        return [Change("")] if may_be_locked_out(task.user) else []

    def apply(self, task: UserPass, _changes: Sequence[Change]) -> None:
        """Send the Warning and write the record. The steps that follow restore the rest."""
        resource, user = task.resource, task.user
        if not _is_still_disabled(task):  # An admin or an earlier release has enabled it.
            task.observe(write_record(self.directory, user, next_record(user, Stage.UNKNOWN)))
            return
        advice = "set spec.disabled"
        if resource.generation > 1:
            cause = "a tool such as Flux may have undone a change made with kubectl"
            advice = f"{cause}: {advice} in Git"
        self.events.warning(
            resource,
            EventReason.ENABLED,
            f"{task.words} was disabled and is enabled again: it gets its e-mail address and its "
            f"declared groups back. If nobody meant that, {advice}",
        )
        stage = _next_stage(task)
        # The recycle bin locks an account out without marking its Secret as void. The replaced
        # address shows a lock-out that was not confirmed yet.
        is_void = stage is Stage.LOST or has_disabled_address(user)
        if task.spec.password_policy is PasswordPolicy.GENERATE_ONCE or is_void:
            self.generated.revoke_password(resource)
        record = next_record(user, stage, date=password_date(user))
        status = PasswordStatus(resource.status)
        if stage in {Stage.NONE, Stage.DUE}:  # Nobody has a password, as in a new account.
            status.date = None
            record = replace(record, by=resource.uid)
        status.hash = None
        task.observe(write_record(self.directory, user, record))


def _is_still_disabled(task: UserPass) -> bool:
    """Return whether lldap still shows the lock-out, or a part of it."""
    user, record = task.user, read_record(task.user)
    has_address = has_disabled_address(user) and user.email != task.spec.email
    if record is None:  # An earlier release disables an account without a record.
        return has_address
    has_password = user.password_modified_date is not None and not record.is_outdated(user)
    is_revoked = record.stage is Stage.REVOKED and (has_address or has_password)
    # The address is replaced first. A newer password without it shows a record that arrived late.
    is_begun = record.stage is Stage.REVOKING and (has_address or not record.is_outdated(user))
    return is_revoked or is_begun


def _next_stage(task: UserPass) -> Stage:
    user, record, policy = task.user, read_record(task.user), task.spec.password_policy
    if record is None:
        is_revoked = task.resource.status.get(REVOKED) == password_date(user)
        had_none = awaited_first_password(task.resource, user)
    else:
        is_revoked = is_locked_out(user)
        had_none = bool(record.was) and (is_revoked or record.stage is Stage.REVOKING)
    if had_none:
        return Stage.NONE if policy is PasswordPolicy.IGNORE else Stage.DUE
    if policy is PasswordPolicy.GENERATE_ONCE and is_revoked:
        return Stage.DUE
    if policy is PasswordPolicy.GENERATE_ONCE and record is not None:
        return Stage.RESET  # A session may have set a password since, and may still be open.
    return Stage.LOST if is_revoked else Stage.UNKNOWN
