"""Reads details of accounts directly from lldap, to improve the commands' warnings and advice.

These reads are optional, because a caller who has only the ClusterRole `lldap-operator-help-desk`
cannot reach lldap.
"""

from collections.abc import Sequence
from contextlib import suppress
from functools import cached_property
from typing import Final

from controller.access.grants import Source, parse_record, stored_values
from controller.access.specs import named_groups
from controller.api.commands import command_line, folder_command
from controller.commands.checks.owners import how_to_restore
from controller.commands.cluster.owners import read_owner
from controller.commands.servers import Servers
from controller.configuration.config import ConfigError, CredentialsError
from controller.harness import Resource
from controller.kubernetes.resource import instance_of
from controller.login.record import Stage, read_record
from controller.ownership.copiedowner import describe_copied_owner
from controller.ownership.entries import lldap_name_of
from controller.ownership.ownerattribute import OwnerAttribute, parse_owner
from controller.ownership.recyclestate import (
    RecycleState,
    confirm_command,
    describe_stay,
    describe_time,
    recycle_state,
)
from controller.ownership.status import OwnershipStatus
from controller.watching.polling import PHOTO_COST, PHOTO_FIX
from lldap import LldapError, User
from lldap.names import BUILT_IN_GROUPS, LLDAP_ADMIN, user_key

UNREADABLE: Final = (ConfigError, CredentialsError, LldapError)


class Accounts:
    """Looks up accounts in lldap, and falls back to a neutral result if lldap cannot be read."""

    def __init__(self, servers: Servers) -> None:
        self._servers = servers

    @cached_property
    def admins(self) -> set[str] | None:
        """The usernames of lldap's admins except the operator, or None if lldap cannot be read."""
        servers = self._servers
        with suppress(*UNREADABLE):
            servers.use_operator()
            if number := servers.client.find_group_by_name(LLDAP_ADMIN):
                own = user_key(servers.config.lldap_admin_username)
                return set(servers.client.group(number).members) - {own}
        return None

    def find(self, username: str) -> User | None:
        """Return the lldap account, or None if it does not exist or lldap cannot be read."""
        with suppress(*UNREADABLE):
            return None if self.admins is None else self._servers.client.user(username)
        return None

    def find_by_address(self, user: Resource) -> str | None:
        """Return the username of the lldap account that has this LldapUser's spec.email.

        Return None if no account has that address, or if the lldap of the LldapUser's instance
        cannot be read.
        """
        with suppress(*UNREADABLE):
            if self.serves(user):
                return self._servers.client.find_user_by_email(user.spec.get("email", ""))
        return None

    def describe_privileges(self, user: Resource) -> list[str]:
        """Return warning lines that name the account's built-in groups, such as lldap_admin.

        The groups are read from lldap, so they include groups that were assigned in the web UI. If
        the account cannot be read there, only spec.groups is checked, and an extra line says so.
        """
        name = lldap_name_of(user)
        groups = set(named_groups(user))
        doubts = [f"lldap cannot be read, so only spec.groups of {name} was checked."]
        with suppress(*UNREADABLE):
            if self.serves(user):
                groups = set(self._servers.client.user_groups(name).values())
                doubts = []
        built_in = ", ".join(sorted(groups & BUILT_IN_GROUPS))
        role = "is an admin" if LLDAP_ADMIN in groups else "may be an application"
        return [f"{name} {role}: the account is in {built_in}.", *doubts] if built_in else doubts

    def describe_lost_privileges(self, user: Resource) -> list[str]:
        """Return a warning that names the built-in groups which enabling would not give back.

        The account's record of grants shows which memberships an object declares. spec.groups alone
        does not, because a built-in group may refuse the LldapUser's namespace. It counts only for
        an LldapUser that has yet to adopt its account.
        """
        name = lldap_name_of(user)
        with suppress(*UNREADABLE):
            if self.serves(user) and (account := self.find(name)):
                grants = parse_record(stored_values(account)).all_grants()
                declared = {e.group_id for e in grants if e.source is Source.GROUPS or e.by}
                named = () if OwnershipStatus(user.recorded).uuid else named_groups(user)
                groups = self._servers.client.user_groups(name)
                by_hand = {groups[each] for each in groups.keys() - declared}.difference(named)
                if lost := ", ".join(sorted(by_hand & BUILT_IN_GROUPS)):
                    warning = (
                        f"Enabling {name} will not put the account back into {lost}, because no "
                        "object declares that membership."
                    )
                    return [warning]
        return []

    def describe_photo(self, user: Resource) -> list[str]:
        """Return a note if the account's photo makes it expensive to keep the account disabled.

        In that case, the operator downloads the photo each time it checks for a password change.
        """
        account = self.find(lldap_name_of(user)) if self.serves(user) else None
        with suppress(*UNREADABLE):
            if account and self._servers.client.needs_photo_for_state(account):
                return [f"note: while account {account.id} is disabled, {PHOTO_COST}: {PHOTO_FIX}."]
        return []

    def ends_sessions(self, user: Resource) -> bool:
        """Return whether this LldapUser's lldap can be read, and ends sessions itself."""
        return self.serves(user) and bool(self._servers.session.last_known_to_end_sessions)

    def describe_refresh_tokens(self, user: Resource) -> list[str]:
        """Return a warning about browsers that are logged in, unless lldap ends sessions itself.

        lldap's login page uses a browser's refresh token without asking for the password. Before
        0.6.4, neither a new password nor a lock-out revokes that token.
        """
        if self.ends_sessions(user):
            return []
        warning = (
            f"Before lldap 0.6.4, a browser that logged in as {lldap_name_of(user)} during the "
            'last 30 days can still get in. To end that, see "An older lldap" in the manual.'
        )
        return [warning]

    def has_replaced_first_password(self, user: Resource) -> bool:
        """Return whether lldap shows a change of the first password that the operator has not seen.

        After such a change, the generated Secret holds an outdated password. lldap before 0.6.3
        does not show password changes. Return False if lldap cannot be read.
        """
        account = self.find(lldap_name_of(user))
        if account is None or account.uuid != OwnershipStatus(user.recorded).uuid:
            return False
        record = read_record(account)
        return record is not None and record.stage is Stage.FIRST and record.is_outdated(account)

    def has_last_admin(self, users: Sequence[Resource]) -> bool:
        """Return whether `users` include all of lldap's admins, apart from the operator's account.

        Return False if there are no such admins, or if lldap cannot be read.
        """
        names = set(map(lldap_name_of, filter(self.serves, users)))
        return bool(self.admins and self.admins <= names)

    def advise_without_object(self, account: User) -> str:
        """Return advice on what to do about an lldap account for which no LldapUser was found."""
        name = account.id
        config = self._servers.config
        instance = config.lldap_instance
        locks = self._servers.flags["command"] == "disable"
        if name == user_key(config.lldap_admin_username):
            return "It is the operator's own account, which no object manages"
        owner_attr = parse_owner(account.attributes)
        is_own_cluster = self._servers.settings.is_own_cluster
        if isinstance(owner_attr, OwnerAttribute) and not is_own_cluster(owner_attr.cluster):
            doctor = command_line("doctor", instance=instance)
            return f"Cluster {owner_attr.cluster} owns it: run {doctor}"
        if state := recycle_state(account):
            return _advise_in_bin(account, state, locks=locks)
        if copied := describe_copied_owner(account, read_owner(self._servers.rest, account)):
            problem, remedy = copied
            return f"The account exists, but {problem}. To correct that, {remedy}"
        return self._advise_on_flags(account, locks=locks)

    def _advise_on_flags(self, account: User, *, locks: bool) -> str:
        """Return the command or flag with which the account's LldapUser is found or written."""
        name = account.id
        instance = self._servers.config.lldap_instance
        flags = self._servers.flags
        owner_attr = parse_owner(account.attributes)
        if isinstance(owner_attr, OwnerAttribute) and flags["namespace"] not in {
            None,
            owner_attr.namespace,
        }:
            return f"Its object is {owner_attr.key}: leave out -n"
        if locks and not flags["output"]:
            return f"To write one, run {folder_command('disable', name, instance=instance)}"
        adopt = folder_command("adopt", name, instance=instance)
        return f"Apply its file, or the one that {adopt} writes"

    def advise_in_delay(self, user: Resource) -> str:
        """Say how to lock out the account with this LldapUser's username during its deletion delay.

        Return "" if lldap has no such account, or cannot be read.
        """
        account = self.find(lldap_name_of(user)) if self.serves(user) else None
        state = recycle_state(account) if account else None
        if account and state and state.can_be_confirmed:
            return _advise_in_bin(account, state, locks=True)
        return ""

    def serves(self, user: Resource) -> bool:
        """Return whether lldap can be read, and is the lldap of this LldapUser's instance."""
        is_read = self.admins is not None
        return is_read and self._servers.config.lldap_instance == instance_of(user.raw)


def _advise_in_bin(account: User, state: RecycleState, *, locks: bool) -> str:
    if locks and state.can_be_confirmed:
        until = describe_time(state, state.lock_out_at)
        return (
            f"The account is in the recycle bin, and can log in until {until}. To lock it out now, "
            "run " + confirm_command(account, state)
        )
    return f"The {describe_stay(account, state)}. {how_to_restore(state)}. Then repeat this command"
