"""The model's rules for the recycle bin, as described in docs/guides/recycle-bin.md."""

from collections import Counter

from tests.fuzz.sequences.access.passwords import PasswordPromises
from tests.fuzz.sequences.access.state import (
    BUILT_IN,
    GROUPS,
    HAND,
    INCLUDED,
    LOST,
    RETAINED,
    SPEC,
    USERS,
)
from tests.fuzz.shrinking import is_mass_loss


def _by_kind(names):
    return Counter("user" if name in USERS else "group" for name in names)


class RecycleBinRules(PasswordPromises):
    def __init__(self, settings):
        super().__init__(settings)
        # The namespace and name of each deletion of this round that may not count. The operator can
        # miss a forced deletion, and a new object makes up for a deletion only in a later second.
        self.blurred = []

    def find_mass_deletions(self):
        """Decide which of this round's deletions belong to a mass deletion.

        The steps of a round take less than a minute, and more than a minute lies between rounds.
        """
        counted = [e for e in self.deletions if e.round == self.round and e.name in USERS + GROUPS]
        for namespace in self.settings["namespaces"]:
            names = [n for n in self.names_in(namespace) if n in USERS + GROUPS]
            objects = [self.objects[name] for name in names]
            new = [each for each in objects if each.deleted and each.is_mass is None]
            left = _by_kind(name for name in names if not self.objects[name].deleted)
            most = _by_kind(each.name for each in counted if each.namespace == namespace)
            fewest = most - _by_kind(name for home, name in self.blurred if home == namespace)
            is_mass = is_mass_loss(left + fewest, left)
            if new and not is_mass and is_mass_loss(left + most, left):
                is_mass = self.either(f"{namespace} has shrunk enough")
            for each in new:
                each.is_mass = is_mass

    def is_recycled(self, name):
        """Return whether deleting the object's entry moves it to the recycle bin."""
        return self.objects[name].is_mass if self.has_defaults else self.settings["recycle_bin"]

    def move_to_bin(self, name):
        """Move an account or group to the recycle bin, and remove all its memberships.

        Memberships that no manifest would bring back are remembered for a restore.
        """
        entry = self.entries[name]
        entry.binned = self.year
        for (user, group), why in self.reasons.items():
            if name in {user, group}:
                is_left_behind = name == group and not self.owner(user)
                kept = why & {RETAINED, LOST, *[SPEC] * is_left_behind}
                self.remembered[user, group] |= {HAND} if why - {INCLUDED} == {HAND} else kept
                why.clear()
        if name in USERS:
            entry.disabled = True
            self.lock_out(name)

    def restore_from_bin(self, name):
        """Take an account or group out of the recycle bin.

        A remembered membership comes back only when both its user and its group are out of the
        recycle bin.
        """
        self.entries[name].binned, self.entries[name].is_found_late = 0, False
        self.end_remembered_reasons()
        for (user, group), why in self.remembered.items():
            ends = (self.entries[each] for each in (user, group))
            if name in {user, group} and why and not any(each.binned for each in ends):
                if not (self.is_exact(group) or group in BUILT_IN or self.is_disabled(user)):
                    self.reasons[user, group] |= why
                why.clear()

    def end_remembered_reasons(self):
        """Forget the remembered grants that would have ended even without the deletion."""
        for (user, group), why in self.remembered.items():
            person = self.acting(user)
            is_refused = self.acting(group) and not self.allows(group, user)
            if is_refused or (person and self.locks_out(person)):
                why &= {HAND}
            if person and group not in (person.spec.get("groups") or ()):
                why.discard(SPEC)

    def empty_bin(self):
        """Delete the entries that went into the recycle bin in an earlier year.

        A year is longer than the retention time. If an entry was already overdue when the operator
        first saw it, its retention time starts again instead.
        """
        for name, entry in list(self.entries.items()):
            is_claimed = name in self.objects and self.objects[name].resting == "paused"
            if not 0 < entry.binned < self.year or is_claimed:
                continue
            if entry.is_found_late:
                entry.binned, entry.is_found_late = self.year, False
            else:
                self.delete_entry(name)

    def find_overdue(self, names):
        """Record which of these entries are already overdue when the operator first sees them."""
        for entry in map(self.entries.get, names):
            entry.is_found_late = 0 < entry.binned < self.year

    def delete_entry(self, name):
        del self.entries[name]
        for table in (self.reasons, self.remembered):
            for why in (why for pair, why in table.items() if name in pair):
                why.clear()
