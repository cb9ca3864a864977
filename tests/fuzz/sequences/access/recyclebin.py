"""The model's rules for the recycle bin, as described in docs/guides/recycle-bin.md."""

from tests.fuzz.sequences.access.passwords import PasswordPromises
from tests.fuzz.sequences.access.state import BUILT_IN, HAND, INCLUDED, LOST, RETAINED, SPEC, USERS


class RecycleBinRules(PasswordPromises):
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
