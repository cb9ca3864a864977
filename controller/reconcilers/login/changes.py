"""What the steps for lock-outs and passwords plan."""

from dataclasses import dataclass

from controller.login.decision import PasswordAction
from controller.login.lock import LockAction
from controller.reconcilers.common.changes import Change


@dataclass(frozen=True, slots=True)
class ChangeLock(Change):
    """Lock the account out or enable it."""

    action: LockAction


@dataclass(frozen=True, slots=True)
class ChangePassword(Change):
    """Make the password what the policy says. Without an action only records are behind."""

    action: PasswordAction | None
