"""Defines the changes that a reconcile can plan for an account's lock-out and password."""

from dataclasses import dataclass

from controller.login.decision import PasswordAction
from controller.login.lock import LockAction
from controller.reconcilers.common.changes import Change


@dataclass(frozen=True, slots=True)
class ChangeLock(Change):
    """A planned change that locks the account out, enables it, or records that it is enabled."""

    action: LockAction


@dataclass(frozen=True, slots=True)
class ChangePassword(Change):
    """A planned change to the account's password, its password record or its generated Secret.

    If `action` is None, only the status needs an update or a Warning has to be sent.
    """

    action: PasswordAction | None
