"""Implements `disable`, which locks accounts out at once, without waiting for a GitOps sync."""

import argparse
import sys
from contextlib import suppress
from functools import cache, partial
from typing import Final

from controller.access.admins import WAY_BACK
from controller.access.lockout import is_locked_out
from controller.api import RECONCILE_AT_ANNOTATION
from controller.api.commands import FOLDER, account_command
from controller.api.names import PasswordState
from controller.api.reasons import Reason
from controller.commands.appliers.applied import CHANGE_CAUSE, applies_disabled
from controller.commands.appliers.managers import application_of
from controller.commands.exporting.adoption import AdoptedUser, adopted_user, read_live_objects
from controller.commands.exporting.invitations import Inviter
from controller.commands.people.accounts import UNREADABLE
from controller.commands.people.files import (
    Files,
    describe_other_namespace,
    may_be_skipped,
    name_to_create,
)
from controller.commands.people.users import (
    PASSING,
    NoObjectError,
    Users,
    confirm,
    has_account,
    reason_of,
    require_account,
    require_active,
)
from controller.commands.refusals import (
    Batch,
    RefusedError,
    describe_state,
    describe_waiting_deletion,
    editing_command,
    reporting,
)
from controller.commands.servers import Servers
from controller.commands.terminal.output import complain, say
from controller.commands.terminal.text import printable
from controller.commands.writing.liveobjects import was_refused_account
from controller.commands.writing.manifest import Manifest
from controller.commands.writing.output import Folder, OutputError
from controller.commands.writing.report import Report
from controller.harness import Resource
from controller.kubernetes.resource import instance_of
from controller.login.status import PasswordStatus
from controller.ownership.entries import lldap_name_of
from controller.ownership.ownerattribute import Invitation
from lldap import User
from lldap.names import user_key

_LAST_ADMIN: Final = (
    f"This disables the LAST ADMIN besides the operator. For a way back, see {WAY_BACK}."
)
_STILL_VALID: Final = """\
Still valid: sessions and tokens of applications, and passkeys and copies of SSH keys outside lldap
  where the application's filter finds disabled people. See "What stays valid" in the manual."""
_VALID_ON_OLDER_LLDAP: Final = (
    "Before lldap 0.6.4, open LDAP connections and logged-in browsers stay valid too."
)


@reporting
def main(arguments: argparse.Namespace, servers: Servers) -> int:
    """Run the command and return its exit code."""
    users = Users(servers)
    command = _Disable(servers, users)
    batch = Batch()
    found = batch.each(command.find, dict.fromkeys(map(user_key, arguments.names)))
    if enabled := [each for each in found if _is_new(each) or not each.spec.get("disabled")]:
        command.ask(enabled)
    locked = batch.each(command.lock, found)
    batch.each(command.invite, locked)
    batch.each(command.write, locked)
    if batch.each(command.wait, locked):
        say(_STILL_VALID)
        if not all(map(users.accounts.ends_sessions, locked)):
            say(_VALID_ON_OLDER_LLDAP)
    return batch.code


class _Disable:
    """The steps of the `disable` command. A step raises RefusedError if it cannot go ahead."""

    def __init__(self, servers: Servers, users: Users) -> None:
        self._servers = servers
        self._users = users
        self._files = Files(servers)
        self._without_file: dict[str, Manifest] = {}
        # Maps a username to the reason why its new manifest cannot go into the --output folder.
        self._misplaced: dict[str, str] = {}
        # Maps a username to its account, if the new LldapUser needs an invitation to adopt it.
        self._to_invite: dict[str, User] = {}
        self._invited: set[str] = set()

    def find(self, username: str) -> Resource | None:
        """Return the account's LldapUser, or None if it has none and is already locked out.

        With --output, try to build a new object if the account has no LldapUser, or if
        `_needs_trusted_namespace` is true for its LldapUser. The new object has no uid, because
        `lock` has yet to create it in the cluster.
        """
        try:
            user = self._users.find(username)
        except NoObjectError as error:
            if error.account and is_locked_out(error.account):
                say(printable(f"{username} is disabled already, and has no LldapUser."))
                return None
            if error.account and self._files.path and (new := self._adopt(username)):
                return new
            raise
        if self._needs_trusted_namespace(user) and (new := self._adopt(username, user)):
            complain(
                printable(
                    f"LldapUser {user.key} does not manage {username}. Once the account is "
                    "disabled, delete that object, and its file if it has one."
                )
            )
            return new
        reason = reason_of(user)
        if reason == Reason.DELETING and not user.spec.get("disabled"):
            raise RefusedError(describe_waiting_deletion(user))
        if reason == Reason.CONFLICT and (advice := self._users.accounts.advise_in_delay(user)):
            raise RefusedError(
                f"{username} was not disabled, because {user.key} has no account. {advice}"
            )
        if reason == Reason.NOT_ADOPTED or (
            reason == Reason.PROTECTED_ACCOUNT and has_account(user)
        ):
            # The protection of an account does not keep its own LldapUser from locking it out. For
            # NotAdopted, `wait` prints the advice of the Ready condition, and following that advice
            # locks the account out.
            require_active(user)
        else:
            require_account(user, "disabled")
        return user

    def _needs_trusted_namespace(self, user: Resource) -> bool:
        """Return whether the LldapUser was refused its account outside the trusted namespace.

        The trusted namespace is LLDAP_VIRTUAL_GROUP_NAMESPACE. Return False for the operator's own
        account, which no object manages. Also return False if the lldap of the LldapUser's instance
        cannot be read, because no new LldapUser can be built then.
        """
        if not (was_refused_account(user) and self._users.accounts.serves(user)):
            return False
        config = self._servers.config
        is_own_account = lldap_name_of(user) == user_key(config.lldap_admin_username)
        return user.namespace != config.lldap_virtual_group_namespace and not is_own_account

    def _adopt(self, username: str, refused: Resource | None = None) -> Resource | None:
        """Build a new, disabled LldapUser for the account, or return None if `adopted_user` does.

        `refused` is an existing LldapUser that the operator did not allow to adopt the account.
        If the --output folder has no manifest for the account, keep the new manifest for `write`.
        """
        servers = self._servers
        folder = None
        # A problem with the --output folder must not prevent the lock-out, so ignore it here.
        # `write` reports the problem after `lock` has created the disabled LldapUser.
        with suppress(OutputError):
            if self._files.path:
                folder = self._files.folder_of(servers.config.lldap_instance)
        try:
            adopted = None
            if refused is None:
                adopted = adopted_user(servers, username, folder, servers.flags["namespace"])
                if adopted and not adopted.can_lock_out:
                    refused = Resource(adopted.manifest.body)
            if refused is not None:
                adopted = self._adopt_in_trusted_namespace(username, refused, folder)
        except UNREADABLE as error:
            raise RefusedError(f"{username} was not disabled: {error}") from None
        if adopted is None:
            return None
        if adopted.needs_invitation:
            self._to_invite[username] = adopted.account
        manifest = adopted.manifest
        manifest.body["spec"]["disabled"] = True
        if folder and (why := describe_other_namespace(folder, manifest)):
            self._without_file[username] = manifest
            self._misplaced[username] = why
            return Resource(manifest.body)
        if not (folder and folder.existing.find_object(Resource(manifest.body))):
            self._without_file[username] = manifest
        name = name_to_create(folder, manifest) if folder else manifest.name
        return Resource({**manifest.body, "metadata": {**manifest.body["metadata"], "name": name}})

    def _adopt_in_trusted_namespace(
        self, username: str, refused: Resource, folder: Folder | None
    ) -> AdoptedUser | None:
        """Build the LldapUser in LLDAP_VIRTUAL_GROUP_NAMESPACE, which may manage privileged users.

        This is the fallback for an account that `refused` may not adopt, for example because the
        account is too privileged for its namespace. If -n names another namespace than the trusted
        one, or --output is missing, raise RefusedError with the `disable` command to run instead.
        """
        servers = self._servers
        trusted = servers.config.lldap_virtual_group_namespace
        why = (
            f"{username} is in a built-in group or in a group of another namespace, so an "
            f"LldapUser in {refused.namespace} cannot disable the account"
        )
        if not _is_new(refused):
            why = f"LldapUser {refused.key} may not adopt {username}, so it cannot disable it"
        if servers.flags["namespace"] not in {None, trusted} or not self._files.path:
            output = ("--output", str(self._files.path)) if self._files.path else FOLDER
            options = ("-n", trusted, *output)
            instance = servers.config.lldap_instance
            command = account_command("disable", username, options=options, instance=instance)
            raise RefusedError(f"{why}. To disable it, run {command}")
        complain(printable(f"{why}. A new LldapUser goes into {trusted}."))
        # Ignore the folder if it already has a manifest for the account. Otherwise, `adopted_user`
        # would reuse that manifest's namespace, from which the account cannot be disabled.
        has_file = folder and folder.existing.find_object(refused)
        return adopted_user(servers, username, None if has_file else folder, trusted)

    def ask(self, users: list[Resource]) -> None:
        accounts = self._users.accounts
        who = ", ".join(f"{lldap_name_of(each)} (LldapUser {each.key})" for each in users)
        notes = []
        for each in users:
            notes += accounts.describe_privileges(each) + accounts.describe_lost_privileges(each)
        notes += [
            f"The new LldapUser {each.key} is invited to adopt the account. Whoever may edit that "
            "object can enable the account again, and set its password."
            for each in users
            if lldap_name_of(each) in self._to_invite
        ]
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

    def invite(self, user: Resource) -> None:
        """Invite an LldapUser that `lock` has created, if it cannot adopt its account otherwise.

        The object is created first, so that a caller who may not create it leaves no invitation
        that somebody else could use. If the invitation fails, the object reports NotAdopted, and
        `wait` prints that condition's advice. An LldapUser that somebody else wrote is never
        invited, because its author would get the account.
        """
        name = lldap_name_of(user)
        if (account := self._to_invite.get(name)) is None:
            return
        servers = self._servers
        report = Report(sys.stderr)
        live_objects = cache(partial(read_live_objects, servers, report))
        inviter = Inviter(servers.client, live_objects, report, dry_run=False)
        invitation = Invitation(instance_of(user.raw), user.namespace, user.name)
        try:
            inviter.invite([(account, invitation)], is_named=True)
        except UNREADABLE as error:
            raise RefusedError(f"LldapUser {user.key} was not invited: lldap: {error}") from None
        if inviter.reserved:
            self._invited.add(name)
            # Without this annotation, the operator sees the invitation only at its next poll.
            annotations = {RECONCILE_AT_ANNOTATION: servers.clock.now().isoformat()}
            self._users.patch(user, {"metadata": {"annotations": annotations}})

    def write(self, user: Resource) -> None:
        name = lldap_name_of(user)
        instance = instance_of(user.raw)
        manifest = self._without_file.get(name)
        if manifest and (why := self._misplaced.get(name)):
            complain(manifest.text())
            raise RefusedError(
                f"no file was written for LldapUser {user.key}, because {why}. The lock-out goes "
                f"ahead. Commit the manifest above in a folder that is applied to {user.namespace}"
            )
        try:
            if manifest:
                self._files.folder_of(instance).add(manifest)
            elif self._files.path:
                self._files.disable(user)
            elif not applies_disabled(user):
                edit = editing_command("disable", user)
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
        name = printable(lldap_name_of(user))
        is_out = partial(_is_out, is_invited=lldap_name_of(user) in self._invited)
        try:
            user = next(filter(is_out, self._users.watch(user)))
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


def _is_out(user: Resource, *, is_invited: bool) -> bool:
    reason = reason_of(user)
    if not user.spec.get("disabled"):
        raise RefusedError(f"spec.disabled of {user.key} was set back. Commit `disabled: true`")
    if reason in {Reason.DISABLED, Reason.DELETED_IN_LLDAP}:
        return True
    # The operator locks the account out before it reconciles attributes, and Ready shows a failure
    # of the lock-out in preference to a later one. So if the password is revoked, a later failure
    # does not affect the lock-out.
    is_revoked = PasswordStatus(user.recorded).state == PasswordState.REVOKED
    if is_revoked and reason in {Reason.DEPENDENCY_NOT_READY, Reason.INVALID_SPEC}:
        return True
    # The operator may have reconciled the new object before the invitation was written.
    is_outdated = is_invited and reason in {Reason.NOT_ADOPTED, Reason.CONFLICT}
    if reason not in PASSING and not is_outdated:
        raise RefusedError(describe_state(user))
    return False
