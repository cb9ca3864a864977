"""Writes the password record of an account to lldap."""

from collections.abc import Mapping
from dataclasses import replace

from controller.api import PasswordPolicy
from controller.api.names import PASSWORD_ATTRIBUTE
from controller.login.record import PASSWORD_SHAPE, PasswordRecord, Stage, read_record
from controller.reconcilers.common.changes import Update
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.entry.passes import UserPass
from lldap import User


def initial_record(task: UserPass) -> Mapping[str, tuple[str, ...]]:
    """Return the record that createUser carries, so that it costs no call of its own."""
    is_ignored = task.spec.password_policy is PasswordPolicy.IGNORE
    record = PasswordRecord(Stage.NONE if is_ignored else Stage.DUE, by=task.resource.uid)
    return {PASSWORD_ATTRIBUTE: (str(record),)}


def next_record(user: User, stage: Stage, *, date: str = "", was: str = "") -> PasswordRecord:
    """Return the account's record at another stage. Its author and its resets stay."""
    return replace(read_record(user) or PasswordRecord(stage), stage=stage, date=date, was=was)


def write_record(directory: LiveDirectory, user: User, record: PasswordRecord) -> User:
    """Write the record unless lldap has it, and return the account with it.

    The caller holds the account's lock.
    """
    if read_record(user) == record:
        return user
    update = Update(insert={PASSWORD_ATTRIBUTE: (str(record),)})
    return directory.write_own(user, PASSWORD_SHAPE, update)
