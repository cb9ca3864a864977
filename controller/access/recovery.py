"""Recovers an account's record of grants when the attribute in lldap is missing or out of date."""

import threading
from collections.abc import Iterable
from dataclasses import replace

from controller.access.grants import (
    ENDED,
    GrantRecord,
    Source,
    format_record,
    parse_record,
    stored_values,
)
from controller.api.names import GRANTS_ATTRIBUTE
from controller.harness import Resource
from controller.ownership.signature import Signer
from lldap import Mirror, User


class GrantRecords:
    """Reads the record of an account, and keeps two copies of it. It is thread-safe.

    One copy is in memory, and a signed one is in the status of the LldapUser. They replace an
    attribute that a person has removed, which lldap allows. They also show that lldap's database
    was restored, because the attribute then has a lower revision than they have.
    """

    def __init__(self, signer: Signer, instance: str) -> None:
        self._signer = signer
        self._instance = instance
        self._last_seen: dict[str, tuple[str, ...]] = {}  # The key is the account's uuid.
        self._lock = threading.Lock()  # It guards the next two, and replacing a copy.
        self._holders: dict[int, set[str]] = {}  # These are user ids, by the id of the group.
        self._generation = 0  # This is the generation of the cache that they are from.

    def read(self, user: User, owner: Resource | None) -> GrantRecord:
        """Return the record of the account."""
        values = stored_values(user)
        # The copy is not replaced here: a reader without the account's lock may be behind.
        seen = self._last_seen.setdefault(user.uuid, values) if values else None
        if not values:
            seen = self._last_seen.get(user.uuid)
            return parse_record(self._copy_in_status(user, owner) if seen is None else seen)
        record = parse_record(values)
        latest = record.revision if seen is values else parse_record(seen or ()).revision
        if owner is not None and _revision_in_status(owner) > max(latest, record.revision):
            latest = max(latest, parse_record(self._copy_in_status(user, owner)).revision)
        return _distrust(record, latest) if latest > record.revision else record

    def remember(self, user: User) -> None:
        """Note that the operator has written the attribute as `user` has it."""
        with self._lock:
            self._last_seen[user.uuid] = stored_values(user)
            self._index_locked(user)

    def follow(self, mirror: Mirror, user_id: str) -> None:
        """Copy a record that another operator or an older database has brought, if it is valid."""
        if self._has_newer_record(mirror.user(user_id)):
            with self._lock:  # A write that the cache does not show yet is remembered after this.
                if (user := mirror.user(user_id)) and self._has_newer_record(user):
                    self._last_seen[user.uuid] = stored_values(user)

    def _has_newer_record(self, user: User | None) -> bool:
        if user is None or not (values := stored_values(user)):
            return False
        seen = self._last_seen.get(user.uuid, values)
        return seen != values and parse_record(seen).revision <= parse_record(values).revision

    def forget(self, user: User) -> None:
        """Drop the copy of an account that is deleted."""
        self._last_seen.pop(user.uuid, None)

    def holders(self, mirror: Mirror, group_id: int) -> set[str]:
        """Return who may have a reason for the group. After a failure that need be no member."""
        with self._lock:
            if self._generation != mirror.generation:
                self._generation, self._holders = mirror.generation, {}
                gone = set(self._last_seen)
                for user in mirror.users():
                    gone.discard(user.uuid)
                    self._index_locked(user)
                for uuid in gone:
                    self._last_seen.pop(uuid, None)
            return set(self._holders.get(group_id, ()))

    def _index_locked(self, user: User) -> None:
        for group_id in parse_record(stored_values(user)).grants:
            self._holders.setdefault(group_id, set()).add(user.id)

    def copy_to_status(self, user: User, owner: Resource) -> None:
        """Write the signed copy. It omits local LldapMemberships, whose own status says as much."""
        record = self.read(user, owner)
        grants = {
            group_id: tuple(
                replace(each, author=None)
                for each in grants
                if each.source is not Source.MEMBERSHIP or each.shared
            )
            for group_id, grants in record.grants.items()
        }
        values = list(format_record(replace(record, grants=grants)))
        signature = values and self._signer.sign(owner.uid, self._instance, _signed(user, values))
        for field, value in (("grants", values), ("grantsSeal", signature)):
            if signature:
                owner.status[field] = value
            else:
                owner.status.pop(field, None)

    def _copy_in_status(self, user: User, owner: Resource | None) -> tuple[str, ...]:
        if owner is None:
            return ()
        values, signature = owner.recorded.get("grants"), owner.recorded.get("grantsSeal")
        signed = values and _signed(user, values)
        if signed and self._signer.verify(signature, owner.uid, self._instance, signed):
            return tuple(values or ())
        return ()


def next_revision(before: GrantRecord, after: GrantRecord) -> int:
    """Return the revision to write. It grows when a membership's reason is erased or replaced."""
    kept = {(each.key, each.author) for each in after.all_grants()}
    erased = any(
        each.has_membership and (each.key, each.author) not in kept for each in before.all_grants()
    )
    return max(before.revision, after.revision) + erased


def _distrust(record: GrantRecord, revision: int) -> GrantRecord:
    """In an older copy, a missing LldapMembership may have been revoked since the backup."""
    grants = {
        group_id: tuple(replace(r, owner_uid=ENDED) if r.has_membership else r for r in grants)
        for group_id, grants in record.grants.items()
    }
    return replace(record, grants=grants, revision=revision)


def _revision_in_status(owner: Resource) -> int:
    """Read the revision without checking the signature. It is the last value."""
    return parse_record(tuple((owner.recorded.get("grants") or ())[-1:])).revision


def _signed(user: User, values: Iterable[str]) -> list[str]:
    return [GRANTS_ATTRIBUTE, user.uuid, *values]
