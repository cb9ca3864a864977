"""Finds the people who have a file but no row in the list, and implements `--disable-missing`."""

from collections.abc import Collection, Iterator
from typing import Final

from controller.commands.create.changes import PersonChange
from controller.commands.create.declared import DeclaredUser
from controller.commands.create.target import Target
from controller.commands.terminal.text import join_names

# A list that was cut off or filtered looks the same as one from which many people have left.
# `--disable-missing` refuses a list that lacks this many people, and also more than this share.
_MANY: Final = 3
_ONE_IN: Final = 10


class MissingPeople:
    """The enabled people who have a file in the output folder, but no row. Applications are none.

    A list of staff rarely has the admins, so members of built-in groups are only named.
    """

    def __init__(self, rows: Collection[str], target: Target, *, disables: bool) -> None:
        """`rows` has the usernames that have a row. `disables` is true for `--disable-missing`."""
        self._target = target
        self._disables = disables
        people = [each for each in target.users.values() if self._is_expected(each)]
        missing = [each for each in people if each.username not in rows]
        self.count = len(missing)
        self._privileged = [e.username for e in missing if target.built_in_groups_of(e.username)]
        self._ordinary = sorted({each.username for each in missing}.difference(self._privileged))
        # `adopt` leaves admins out, and one who leaves the list must still be noticed.
        self._privileged += sorted(target.undeclared_admins().difference(rows))
        self.changes: list[PersonChange] = []
        """The lock-outs that `--disable-missing` adds to the update."""
        self.refusal = ""
        """Why `--disable-missing` refuses the list, or empty."""
        if not disables:
            return
        leavers = self._ordinary
        if len(leavers) >= _MANY and len(leavers) * _ONE_IN > len(people):
            self.refusal = (
                f"{len(leavers)} of {len(people)} people have no row, so the list may be "
                f"incomplete: {join_names(leavers)}. Move the files of guests to another folder. "
                f"Only if these people have all left, run {self._disable_command()}, and repeat "
                "the update"
            )
        else:
            self.changes = [PersonChange(target.users[e], 0, {"disabled": True}) for e in leavers]

    def _is_expected(self, user: DeclaredUser) -> bool:
        """Return whether a complete list has a row for this LldapUser."""
        target = self._target
        if not user.written or user.is_application or not target.taken.is_enabled(user.username):
            return False
        if not target.is_namespace_given:
            return True
        if user.served:
            return user.served.namespace == target.namespace
        return not target.existing.is_applied_elsewhere(user.written, target.namespace)

    def _disable_command(self) -> str:
        return self._target.editing_command("disable", *self._ordinary)

    def describe(self) -> Iterator[str]:
        """Yield notes about the missing people whose files stay unchanged."""
        if self._ordinary and not self._disables:
            yield (
                "these people are not in the list, and stay unchanged: "
                f"{join_names(self._ordinary)}. If they have all left, run "
                f"{self._disable_command()}"
            )
        if self._privileged:
            yield (
                "these members of built-in groups are not in the list, and stay unchanged: "
                f"{join_names(self._privileged)}. If one of them has left, run "
                + self._target.editing_command("disable", "NAME")
            )
