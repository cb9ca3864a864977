"""The in-memory database of the simulated lldap, with its users, groups and tokens."""

import copy
import datetime
import uuid
from dataclasses import dataclass, field
from typing import Protocol

from sandbox.lldap import tables
from sandbox.lldap.errors import DomainError, Kind, foreign_key, unique
from sandbox.lldap.opaque import PasswordRecord
from sandbox.lldap.tables import Key, Row, Table, Values
from sandbox.lldap.values import timestamp

BUILT_IN_GROUPS = ("lldap_admin", "lldap_password_manager", "lldap_strict_readonly")
_EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)
_MICROSECOND = datetime.timedelta(microseconds=1)


class Clock(Protocol):
    """The source of time for the simulated lldap, which a test can replace."""

    def now(self) -> datetime.datetime:
        """Return the current date and time, with a time zone."""

    def monotonic(self) -> float:
        """Return the seconds on a clock that never goes backwards."""


@dataclass(slots=True)
class Tokens:
    """The IDs of one user's JWTs, and the hashes of the refresh tokens. Deleted with the user."""

    issued: set[str] = field(default_factory=set)
    logged_out: set[str] = field(default_factory=set)
    refresh_expiries: dict[int, float] = field(default_factory=dict)


@dataclass(slots=True)
class State:
    """The contents of the database, as a plain value that can be copied, compared and pickled."""

    users: Table = field(default_factory=tables.users)
    groups: Table = field(default_factory=tables.groups)
    last_group_id: int = 0
    tokens: dict[str, Tokens] = field(default_factory=dict, compare=False, repr=False)


class Store:
    """The database of the simulated lldap. Callers must hold the lock of the `Lldap` server.

    Each method validates its input before it changes any row, so it behaves like a transaction.
    Callers must pass user IDs and attribute names in lower case.

    Each change gets a later date than the previous change, as on a real server. With
    `whole_seconds`, dates are truncated as on MariaDB, so two changes can have the same date.
    """

    def __init__(
        self, clock: Clock, *, whole_seconds: bool = False, is_before_0_6_4: bool = False
    ) -> None:
        self.is_before_0_6_4 = is_before_0_6_4
        self.clock = clock
        self._whole_seconds = whole_seconds
        self._last = 0
        self.state = State()
        for name in BUILT_IN_GROUPS:
            self.create_group(name)

    def snapshot(self) -> State:
        """Return a copy of the whole database."""
        return copy.deepcopy(self.state)

    def restore(self, state: State) -> None:
        """Replace the database with a copy of `state`, so that `state` can be restored again."""
        self.state = copy.deepcopy(state)

    def create_user(
        self,
        user_id: str,
        email: str,
        display_name: str | None = None,
        attributes: Values | None = None,
    ) -> Row:
        """Add a user."""
        columns = {"user_id": user_id, "mail": email}
        if display_name:
            columns["display_name"] = display_name
        return self._insert(self.state.users, user_id, user_id, columns, attributes or {})

    def create_group(self, display_name: str, attributes: Values | None = None) -> Row:
        """Add a group with the next group ID. A failed attempt does not use up an ID."""
        group_id = self.state.last_group_id + 1
        columns = {"group_id": str(group_id), "display_name": display_name}
        row = self._insert(self.state.groups, group_id, display_name, columns, attributes or {})
        self.state.last_group_id = group_id
        return row

    def update(
        self,
        table: Table,
        key: Key,
        *,
        columns: dict[str, str | None],
        remove: list[str],
        insert: Values,
    ) -> None:
        """Update a user or a group, and set its `modified_date`.

        A value of None in `columns` unsets that column. The attributes in `remove` are removed
        before the attributes in `insert` are set.
        """
        table.update(key, {**columns, "modified_date": self.now()}, remove, insert)

    def password(self, user_id: str) -> PasswordRecord | None:
        """Return the user's OPAQUE password record, or None for no password or an unknown user."""
        user = self.state.users.rows.get(user_id)
        return user.password if user else None

    def set_password(self, user_id: str, password: PasswordRecord) -> None:
        """Store the user's OPAQUE password record, and update the user's modification dates.

        From 0.6.4 on, this deletes the user's tokens, and the password always gets a later date
        than the previous password. With `whole_seconds`, that date can lie in the future.
        """
        user = self.state.users.row(user_id)
        now = self.now()
        if not self.is_before_0_6_4:
            self.state.tokens.pop(user_id, None)
            if self._whole_seconds:
                before = datetime.datetime.fromisoformat(user.columns["password_modified_date"])
                now = max(now, self._stored((before - _EPOCH) // _MICROSECOND * 1000 + 10**9))
        user.password = password
        user.columns |= {"modified_date": now, "password_modified_date": now}

    def delete_user(self, user_id: str) -> None:
        """Delete a user, together with the user's group memberships and stored tokens."""
        self.state.tokens.pop(user_id, None)
        for group_id in self.state.users.delete(user_id).links:
            self.state.groups.rows[group_id].links.discard(user_id)

    def delete_group(self, group_id: int) -> None:
        """Remove a group with its memberships."""
        for user_id in self.state.groups.delete(group_id).links:
            self.state.users.rows[user_id].links.discard(group_id)

    def add_member(self, user_id: str, group_id: int) -> None:
        """Add a user to a group.

        Raises DomainError if the user or the group is missing, or if the user is already a member.
        """
        user = self.state.users.rows.get(user_id)
        group = self.state.groups.rows.get(group_id)
        if user is None or group is None:
            raise DomainError(Kind.TRANSACTION, foreign_key())
        if user_id in group.links:
            columns = "memberships.user_id, memberships.group_id"
            raise DomainError(Kind.TRANSACTION, unique(2067, columns))
        user.links.add(group_id)
        group.links.add(user_id)
        group.columns["modified_date"] = self.now()

    def remove_member(self, user_id: str, group_id: int) -> None:
        """Remove a user from a group. Raises DomainError if the user is not a member."""
        group = self.state.groups.rows.get(group_id)
        if group is None or user_id not in group.links:
            raise DomainError(Kind.NOT_FOUND, f"No such membership: '{user_id}' -> {group_id}")
        self.state.users.rows[user_id].links.discard(group_id)
        group.links.discard(user_id)
        group.columns["modified_date"] = self.now()

    def now(self) -> str:
        """Return the timestamp to store for a change that is made now."""
        return self._stored(self._tick())

    def _tick(self) -> int:
        """Return the current time in nanoseconds since the epoch.

        Each result is at least two microseconds later than the previous result, even if the clock
        stands still.
        """
        elapsed = (self.clock.now() - _EPOCH) // _MICROSECOND * 1000
        self._last = max(elapsed, self._last + 2001)
        return self._last

    def _stored(self, tick: int) -> str:
        return timestamp(tick // 10**9 * 10**9 if self._whole_seconds else tick)

    def _insert(
        self, table: Table, key: Key, name: str, columns: dict[str, str], attributes: Values
    ) -> Row:
        tick = self._tick()
        identity = uuid.uuid3(uuid.NAMESPACE_X500, name + timestamp(tick))
        dates = [column.name for column in table.columns if column.kind == "DATE_TIME"]
        columns |= {"uuid": str(identity), **dict.fromkeys(dates, self._stored(tick))}
        row = Row(columns, attributes)
        table.insert(key, row)
        return row
