"""Writes the password record of an account to lldap."""

from controller.api.names import PASSWORD_ATTRIBUTE
from controller.login.record import PASSWORD_SHAPE, PasswordRecord, read_record
from controller.reconcilers.common.changes import Update
from controller.reconcilers.common.directory import LiveDirectory
from lldap import User


def write_record(directory: LiveDirectory, user: User, record: PasswordRecord) -> User:
    """Write the password record to lldap if it has changed, and return the updated account.

    The caller must hold the account's lock.
    """
    record = record.for_account(user)
    if read_record(user) == record:
        return user
    update = Update(insert={PASSWORD_ATTRIBUTE: (str(record),)})
    return directory.write_own(user, PASSWORD_SHAPE, update)
