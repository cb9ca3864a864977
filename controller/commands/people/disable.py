"""`disable` locks people out now, without waiting for Git."""

import argparse
from contextlib import suppress
from typing import Final

from controller.access.admins import WAY_BACK
from controller.access.lockout import is_locked_out
from controller.api.commands import folder_command
from controller.api.names import PasswordState
from controller.api.reasons import Reason
from controller.commands.appliers.applied import CHANGE_CAUSE, applies_disabled
from controller.commands.appliers.managers import application_of
from controller.commands.exporting.adoption import adopted_user
from controller.commands.people.accounts import UNREADABLE
from controller.commands.people.files import Files, may_be_skipped
from controller.commands.people.users import (
    PASSING,
    NoObjectError,
    Users,
    confirm,
    describe_state,
    reason_of,
    require_account,
)
from controller.commands.refusals import Batch, RefusedError, reporting
from controller.commands.servers import Servers
from controller.commands.terminal.output import complain, say
from controller.commands.terminal.words import printable
from controller.commands.writing.manifest import Manifest
from controller.commands.writing.output import OutputError
from controller.harness import Resource
from controller.kubernetes.resource import instance_of
from controller.login.status import PasswordStatus
from controller.ownership.entries import claim_of
from lldap.names import user_key

_LAST_ADMIN: Final = (
    f"This takes the LAST ADMIN besides the operator. For a way back, see {WAY_BACK}."
)
_STILL_VALID: Final = """\
Still valid: sessions and tokens of applications, open LDAP connections, and passkeys and SSH keys
  where the application's filter finds disabled people. See "What stays valid" in the manual."""


@reporting
def main(arguments: argparse.Namespace, servers: Servers) -> int:
    """Run the command and return its exit code."""
    command, batch = _Disable(servers), Batch()
    found = batch.each(command.find, dict.fromkeys(map(user_key, arguments.names)))
    if enabled := [each for each in found if _is_new(each) or not each.spec.get("disabled")]:
        command.ask(enabled)
    locked = batch.each(command.lock, found)
    batch.each(command.write, locked)
    if batch.each(command.wait, locked):
        say(_STILL_VALID)
    return batch.code


class _Disable:
    """The steps of one run. Each raises RefusedError."""

    def __init__(self, servers: Servers) -> None:
        self._servers, self._users, self._files = servers, Users(servers), Files(servers)
        self._without_file: dict[str, Manifest] = {}

    def find(self, username: str) -> Resource | None:
        """Return the account's object, which has no uid if it is still to be created."""
        try:
            user = self._users.find(username)
        except NoObjectError as error:
            if error.account and is_locked_out(error.account):
                say(printable(f"{username} is disabled already, and has no LldapUser."))
                return None
            if error.account and self._files.path and (new := self._adopt(username)):
                return new
            raise
        require_account(user, "disabled")
        return user

    def _adopt(self, username: str) -> Resource | None:
        servers, folder = self._servers, None
        with suppress(OutputError):  # `write` reports that, after the lock-out.
            folder = self._files.folder_of(servers.config.lldap_instance)
        try:
            manifest = adopted_user(servers, username, folder, servers.flags["namespace"])
        except UNREADABLE as error:
            raise RefusedError(f"{username} was not disabled: {error}") from None
        if manifest is None:
            return None
        manifest.body["spec"]["disabled"] = True
        if folder and folder.existing.find_object(Resource(manifest.body)):
            manifest.body["metadata"]["name"] = folder.name_of(manifest) or manifest.name
        else:
            self._without_file[username] = manifest
        return Resource(manifest.body)

    def ask(self, users: list[Resource]) -> None:
        accounts = self._users.accounts
        who = ", ".join(f"{claim_of(each)} (LldapUser {each.key})" for each in users)
        notes = [note for each in users for note in accounts.describe_privileges(each)]
        notes += [_LAST_ADMIN] if accounts.has_last_admin(users) else []
        passwords = "their passwords" if users[1:] else "the password"
        confirm(self._servers, f"locks {who} out, and destroys {passwords}", notes)

    def lock(self, user: Resource) -> Resource:
        if _is_new(user):
            return self._users.create_disabled(user.raw)
        if user.spec.get("disabled"):
            return user
        if applies_disabled(user) and (application_of(user.raw) or not self._files.path):
            complain(
                f"warning: the file of {user.key} had spec.disabled when it was last applied. "
                "Until it says `disabled: true`, an apply or a sync may enable the account."
            )
        return self._users.patch(user, {"spec": {"disabled": True}})

    def write(self, user: Resource) -> None:
        name, instance = claim_of(user), instance_of(user.raw)
        manifest = self._without_file.get(name)
        try:
            if manifest:
                self._files.folder_of(instance).add(manifest)
            elif self._files.path:
                self._files.disable(user)
            elif not applies_disabled(user):
                edit = folder_command("disable", name, instance=instance)
                complain(printable(f"To put the lock-out into its file too, run {edit}."))
        except OutputError as error:
            what = f"`disabled: true` in the spec of LldapUser {user.key}"
            if manifest:
                complain(manifest.text())
                what = "the manifest above"
            elif may_be_skipped(user):
                what += f", with the annotation `{CHANGE_CAUSE}: {self._files.cause}`"
            raise RefusedError(f"{error}. The lock-out goes ahead. Commit {what}") from None

    def wait(self, user: Resource) -> Resource:
        name = printable(claim_of(user))
        try:
            user = next(filter(_is_out, self._users.watch(user)))
        except BaseException:
            complain(f"{name} MAY STILL LOG IN, until LldapUser {user.key} says Disabled.")
            raise
        if reason_of(user) == Reason.DELETED_IN_LLDAP:
            say(f"{name} was deleted in lldap, and is disabled if a restore brings it back.")
        else:
            say(f"{name} is disabled: no password, no groups, no e-mail address.")
            for note in self._users.accounts.describe_photo(user):
                complain(printable(note))
        return user


def _is_new(user: Resource) -> bool:
    return "uid" not in user.raw["metadata"]


def _is_out(user: Resource) -> bool:
    reason = reason_of(user)
    if not user.spec.get("disabled"):
        raise RefusedError(f"spec.disabled of {user.key} was set back. Commit `disabled: true`")
    if reason in {Reason.DISABLED, Reason.DELETED_IN_LLDAP}:
        return True
    # The operator takes access away before it looks at attributes, and reports the first failure.
    is_revoked = PasswordStatus(user.recorded).state == PasswordState.REVOKED
    if is_revoked and reason in {Reason.DEPENDENCY_NOT_READY, Reason.INVALID_SPEC}:
        return True
    if reason not in PASSING:
        raise RefusedError(describe_state(user))
    return False
