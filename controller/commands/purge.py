"""The `purge` command, which permanently deletes accounts and groups in the recycle bin."""

import argparse
from collections.abc import Callable, Iterator, Sequence
from functools import cached_property, partial

from controller.api import LLDAP_ATTRIBUTE_SCHEMA
from controller.api.commands import command_line, entry_option
from controller.api.names import ACCOUNT_ANNOTATION
from controller.commands.cluster.connections import OperatorDeployment, listed
from controller.commands.cluster.installers import how_to_replace
from controller.commands.servers import Servers
from controller.commands.terminal.output import complain, say
from controller.commands.terminal.text import join_names
from controller.configuration.config import CredentialsError, mistaken
from controller.configuration.settings import Settings
from controller.dispatch.errors import explain_probe
from controller.harness import Resource
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import instance_of, reserves_name
from controller.kubernetes.secrets import Secrets, is_generated
from controller.login.record import is_password_revoked
from controller.ownership.entries import Entry, kind_of, lldap_name_of, name_of
from controller.ownership.recyclestate import (
    RecycleState,
    describe_recycled,
    describe_stay,
    is_past_delay,
    leftover_attributes,
    listed_name,
    lldap_name_in_bin,
    name_to_purge,
    recycle_state,
)
from controller.ownership.returning import is_other_person
from controller.ownership.status import OwnershipStatus
from controller.reconcilers.login.binding import strong_password
from controller.reconcilers.login.sessions import describe_deleted
from informers import ApiFailure, RestClient
from lldap import Client, GroupWithMembers, LldapError, NotFound, Target, User
from lldap.errors import SessionsRemain
from lldap.names import group_key, user_key
from lldap.passwords import Passwords

FAILED = 1
_BEFORE_REUSE = (
    "Clear the username, address and uidnumber in each application before you reuse them."
)
Say = Callable[[str], None]


def main(arguments: argparse.Namespace, servers: Servers) -> int:
    """Run the command and return its exit code. Raises ConfigError."""
    if not (arguments.user or arguments.group):
        raise mistaken("--user", "is missing. Name accounts with --user, or groups with --group")
    servers.use_operator()
    complain(servers.describe())
    if (cluster := servers.cluster).value is None:
        complain(f"nothing was deleted: {cluster.mistake or cluster.check()}")
        return FAILED
    client = servers.client
    purge = Purge(
        servers.settings,
        servers.rest,
        client,
        servers.passwords,
        say,
        complain=complain,
        operator=servers.installed_operator,
    )
    return purge.run(arguments.user, arguments.group, dry_run=arguments.dry_run)


class Purge:
    """Deletes accounts and groups, if they are in the recycle bin of this cluster and instance."""

    def __init__(
        self,
        settings: Settings,
        rest: RestClient,
        client: Client,
        passwords: Passwords,
        say: Say,
        *,
        complain: Say | None = None,
        operator: OperatorDeployment | None = None,
    ) -> None:
        self._operator = operator
        self._settings = settings
        self._rest = rest
        self._kube = Kube(rest)
        self._secrets = Secrets(rest, self._kube)
        self._client = client
        self._passwords = passwords
        self._say = say
        self._complain = complain or say
        self._has_deleted_user = False
        self._failure: LldapError | None = None

    def run(self, users: Sequence[str], groups: Sequence[str], *, dry_run: bool = False) -> int:
        """Delete the named users and groups, and return the exit code.

        A refused name does not stop the others. A failed request to lldap does, because further
        requests would add load to an lldap that may be slow already. A name may be written as
        `deletions` lists it, such as `user/ann`.
        """
        usernames = (user_key(each).removeprefix("user/") for each in users)
        named: dict[str, Callable[[], Entry | None]] = {
            **{f"user {each}": partial(self._client.user, each) for each in usernames},
            **{f"group {each}": partial(self._find_group, each) for each in groups},
        }
        done: list[bool] = []
        try:
            for label, find in named.items():
                self._raise_if_lldap_failed()
                done.append(self._purge(label, find, dry_run=dry_run))
        except (LldapError, CredentialsError) as error:
            left = join_names([*named][len(done) :])
            self._complain(f"{left} may still be in lldap: {explain_probe(error).message}")
        if self._has_deleted_user:
            self._complain(_BEFORE_REUSE)
        return 0 if sum(done) == len(named) else FAILED

    def _raise_if_lldap_failed(self) -> None:
        if self._failure is not None:
            raise self._failure

    def _purge(self, label: str, find: Callable[[], Entry | None], *, dry_run: bool) -> bool:
        """Delete the entry that `find` reads, and return whether nothing of it is left."""
        try:
            entry = find()
        except NotFound:
            entry = None
        state = recycle_state(entry) if entry else None
        if entry is None or state is None:
            deletions = command_line("deletions", instance=self._settings.instance)
            self._complain(f"{label} is not in the recycle bin; {deletions} lists its contents")
            return False
        if refusal := self._refusal(entry, state):
            self._complain(f"{label} was not deleted: {refusal}")
            return False
        if not dry_run:
            self._delete(entry)
        self._has_deleted_user |= isinstance(entry, User)
        verb = "would be deleted" if dry_run else "was deleted"
        self._say(f"{describe_recycled(entry, state)} of {state.owner_attr.key} {verb} in lldap")
        done = [
            self._delete_attribute(entry, each, dry_run=dry_run)
            for each in leftover_attributes(entry, state)
        ]
        done.append(not state.secret or self._delete_secret(state, dry_run=dry_run))
        return all(done)

    def _find_group(self, name: str) -> Entry | None:
        """Find a group in the recycle bin by its original, its current or its listed name.

        If several groups match, prefer those of this operator, and then the most recently deleted.
        The listed name, such as `group/staff`, counts only if no group has that very name.
        """
        states = [(each, state) for each in self._groups if (state := recycle_state(each))]
        key = group_key(name)
        matches = [(g, s) for g, s in states if key in {group_key(s.name), name_of(g)}]
        matches = matches or [(g, s) for g, s in states if key == group_key(listed_name(g, s))]
        found = [(state.is_of(self._settings), state.deleted_at, g.id) for g, state in matches]
        return self._client.group(max(found)[-1]) if found else None

    @cached_property
    def _groups(self) -> Sequence[GroupWithMembers]:
        return self._client.read_directory().groups

    def _refusal(self, entry: Entry, state: RecycleState) -> str:
        """Return why the account or group must not be purged, or "" if it may be purged."""
        stay = describe_stay(entry, state)
        owner_attr = state.owner_attr
        if owner_attr.instance != self._settings.instance:
            # Recommend --lldap-instance even for the default instance, because the user's
            # LLDAP_INSTANCE variable may select a different instance.
            command_args = (
                *entry_option(kind_of(entry), name_to_purge(entry)),
                "--lldap-instance",
                owner_attr.instance,
            )
            return f"{stay}. For that instance, run {command_line('purge', *command_args)}"
        if not state.is_of(self._settings):
            advice = how_to_replace(self._operator, owner_attr.cluster)
            return f"{stay}, which is another cluster: run this command there. {advice}"
        try:
            candidate = next(self._restore_candidates(entry, state), None)
        except ApiFailure as error:
            why = explain_probe(error).message
            label = describe_recycled(entry, state)
            return f"cannot check whether an object is about to restore {label}: {why}"
        if candidate is None:
            return ""
        return (
            f"{stay}, and {candidate.kind} {candidate.key} has come to restore it. To keep it, see "
            "what that object's condition Ready says. Otherwise delete that object first"
        )

    def _restore_candidates(self, entry: Entry, state: RecycleState) -> Iterator[Resource]:
        """Yield the objects, even paused ones, that may restore `entry` from the recycle bin."""
        namespaces = {state.owner_attr.namespace, state.successor.partition("/")[0]} - {""}
        lldap_name = lldap_name_in_bin(entry, state)
        for namespace in filter(self._settings.watches, sorted(namespaces)):
            for each in map(Resource, self._kube.iter_objects(kind_of(entry).kind, namespace)):
                uuid = OwnershipStatus(each.recorded).uuid
                has_other_group = uuid is not None and not isinstance(entry, User)
                is_meant = uuid == entry.uuid or (
                    lldap_name_of(each) == lldap_name
                    and not (has_other_group or is_other_person(each, entry))
                )
                if (
                    is_meant
                    and state.is_for(each)
                    and instance_of(each.raw) == self._settings.instance
                    and reserves_name(each, is_named=each.key == state.successor)
                ):
                    yield each

    def _delete(self, entry: Entry) -> None:
        if isinstance(entry, User):
            # lldap before 0.6.4 keeps accepting the tokens of a deleted account, so end its
            # sessions first. That requires logging in as the account, so set a known password.
            if not is_password_revoked(entry) and self._passwords.needs_logout():
                password = strong_password().encode()
                self._passwords.set_password(entry.id, password)
                try:
                    self._passwords.end_sessions(entry.id, password)
                except SessionsRemain:
                    self._complain(describe_deleted(entry))
            self._client.delete_user(entry.id)
        else:
            self._client.delete_group(entry.id)

    def _delete_attribute(self, entry: Entry, name: str, *, dry_run: bool) -> bool:
        """Delete an attribute from lldap's schema unless it is in use. Return False on an error.

        The attribute's LldapAttributeSchema was deleted earlier, but the attribute was kept because
        `entry` in the recycle bin still had a value for it.
        """
        target = Target.USER if isinstance(entry, User) else Target.GROUP
        try:
            self._raise_if_lldap_failed()
            found = self._client.read_directory()
            live = found.schema.of(target).get(name)
            if live and live.why_unwritable:
                return True
            others = (
                each
                for each in (found.users if target is Target.USER else found.groups)
                if each.id != entry.id
            )
            if self._is_declared(target, name) or any(
                name in each.attributes and not is_past_delay(each) for each in others
            ):
                return True
            if not dry_run:
                self._client.delete_attribute(target, name)
        except (ApiFailure, LldapError) as error:
            if isinstance(error, LldapError):
                self._failure = error
            self._complain(
                f"attribute {name} is left for you to delete: {explain_probe(error).message}"
            )
            return False
        self._say(f"attribute {name} {'would be' if dry_run else 'was'} deleted")
        return True

    def _is_declared(self, target: Target, name: str) -> bool:
        return any(
            (each.spec["target"].upper(), each.spec["attributeName"].lower()) == (target.name, name)
            for namespace in self._settings.namespaces or [None]
            for kind, each in listed(self._rest, namespace)
            if kind is LLDAP_ATTRIBUTE_SCHEMA and instance_of(each.raw) == self._settings.instance
        )

    def _delete_secret(self, state: RecycleState, *, dry_run: bool) -> bool:
        label = f"Secret {state.owner_attr.namespace}/{state.secret}"
        try:
            found = self._secrets.read(state.owner_attr.namespace, state.secret)
            if found is not None and is_generated(secret := Resource(found)):
                account = f"{self._settings.instance}/{state.name}"
                if secret.annotations.get(ACCOUNT_ANNOTATION) == account:
                    if not dry_run:
                        self._secrets.delete(secret)
                    self._say(f"{label} {'would be' if dry_run else 'was'} deleted")
        except ApiFailure as error:
            self._complain(f"{label} is left for you to delete: {explain_probe(error).message}")
            return False
        return True
