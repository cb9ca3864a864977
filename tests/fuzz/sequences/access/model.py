"""The model, which predicts lldap's state after each step of a history from the manual's rules.

It imports nothing from the product, so that it cannot share the product's bugs.
"""

from copy import deepcopy

from tests.fuzz.sequences.access.memberships import MembershipRules
from tests.fuzz.sequences.access.passwords import OWN
from tests.fuzz.sequences.access.recyclebin import RecycleBinRules
from tests.fuzz.sequences.access.state import (
    BUILT_IN,
    GROUPS,
    HAND,
    INCLUDED,
    LOST,
    NAMED,
    OUTSIDER,
    RETAINED,
    SPEC,
    USERS,
    WRITTEN,
    Deletion,
    Entry,
    Object,
    pair_of,
)


class Model(MembershipRules, RecycleBinRules):
    """The expected state of the cluster and of lldap during a history.

    A step of a history calls the method of the same name, which records the event. `settle` then
    applies the changes that the operator is expected to make.
    """

    def __init__(self, settings):
        super().__init__(settings)
        self.backup = None
        self.outage = self._restarts = False
        # The entries that were in the recycle bin until an older lldap database was restored.
        self._were_binned = {}
        self._outsiders_groups = []
        # For each force-deleted object, the groups of its generated LldapMemberships. The garbage
        # collector may not have deleted those memberships yet.
        self._orphans = {}
        # The uuid of each account and group at the last comparison.
        self._former = {}

    # --- what people do in Kubernetes ----------------------------------------------------------

    def create(self, name, spec):
        if any(each.round == self.round for each in self.deletions):
            self._blur_count(name)
        self.objects[name] = Object(dict(spec), self.new_number())
        self.objects[name].admitted = self._orphans.pop(name, set()) & set(spec.get("groups") or ())

    def _blur_count(self, name):
        if self.has_defaults and name in USERS + GROUPS:
            self.blurred.append((self.home(name), name))

    def edit(self, name, change):
        self.objects[name].spec.update(change)
        if change.keys() & {"groups", "includeGroups"}:
            self.objects[name].respelled.update(self.objects[name].misnamed)
            self.objects[name].misnamed.clear()

    def rest(self, name, annotation):
        self.objects[name].resting = annotation

    def reset_password(self, user):
        self.objects[user].wants_reset = True

    def withdraw_reset(self, user):
        self.objects[user].wants_reset = False

    def delete(self, name, _cascade=""):
        obj = self.objects[name]
        obj.deleted = True
        deletion = Deletion(name, obj.uid, self.home(name), self.round, self.locks_out(obj))
        self.deletions.append(deletion)

    def name_own_successor(self, name):
        self.objects[name].successor = "itself"

    def delete_all(self, namespace, _cascade=""):
        for name in self.names_in(namespace):
            self.delete(name)

    def delete_namespace(self, namespace):
        self.terminating.add(namespace)
        self.delete_all(namespace)
        for name in [each for each in self.secrets if self.home(each) == namespace]:
            self.delete_secret(name)

    def force_delete(self, name):
        if self.has_defaults:
            self.delete(name)
            self._blur_count(name)
        self._orphans[name] = self.objects[name].admitted
        retains = self.objects.pop(name).spec.get("deletionPolicy") == "Retain"
        self._lose_status(name)
        reasons = self.reasons.get(pair_of(name), set())
        if WRITTEN in reasons:
            reasons.remove(WRITTEN)
            reasons.add(RETAINED if retains else LOST)

    def rename_object(self, name, *_how):
        self.objects[name].is_new, self.objects[name].uid = True, self.new_number()
        if self.objects[name].successor:
            self.objects[name].successor = "a former object"
        if name in self.entries:
            self.entries[name].owned_by = self.objects[name].uid

    # A manifest that is deleted and applied again creates a new object, as a rename does.
    revert = move_file = rename_object

    def rename_group(self, group, *_how):
        for name, each in self.objects.items():
            named = each.spec.get("groups") or each.spec.get("includeGroups") or pair_of(name)[1:]
            each.misnamed.update({group} & set(named))

    def hand_over(self, name):
        self._change_namespace(name)
        self.rename_object(name)

    def adopt_elsewhere(self, name, spec):
        self._change_namespace(name)
        self.create(name, spec)

    def _change_namespace(self, name):
        self.moved ^= {name}
        self.inherited |= {pair for pair, why in self.reasons.items() if why and pair[0] == name}
        for secret in [each for each in self.secrets if each.startswith(name)]:
            self.delete_secret(secret)

    def restore(self, keeps):
        self.stop_operator()
        for name, each in self.objects.items():
            each.is_new, each.owns, each.uid = True, name in BUILT_IN, self.new_number()
            each.has_finalizer &= "finalizers" in keeps
            each.has_spared = False
            self._lose_status(name)

    def _lose_status(self, name):
        if (entry := self.entries.get(name)) and not entry.binned:
            entry.is_declared = False

    def write_secret(self, name):
        self.written |= {name} - self.secrets.keys()
        self.secrets[name] = None
        self.edits += 1

    def delete_secret(self, name):
        self.secrets.pop(name, None)
        self.written.discard(name)
        self.released.discard(name)
        self.edits += 1

    def deny(self, group, code):
        (self.denied.add if code else self.denied.discard)(group)

    def join_in_second_cluster(self, groups):
        self._outsiders_groups = groups
        self.entries.setdefault(OUTSIDER, Entry(self.new_number()))

    # --- what happens in lldap -----------------------------------------------------------------

    def new_year(self):
        self.year += 1
        if not self.outage:
            self.empty_bin()

    def stop_lldap(self):
        self.outage = True

    def stop_operator(self, *_writes):
        self.outage = self._restarts = True

    crash_at_write = stop_operator

    def add_cluster_id(self):
        """Expect nothing but a restart, because the default id still counts as this cluster's."""
        self.has_chosen_id = True
        self.stop_operator()

    def make_by_hand(self, name):
        self.entries[name] = Entry(self.new_number(), password=OWN, had_password=True)

    def add_by_hand(self, user, group):
        self.reasons[user, group].add(HAND)

    def remove_by_hand(self, user, group):
        self.reasons[user, group].clear()

    def set_by_hand(self, name):
        self.entries[name].attribute = "by hand"

    def erase_grants(self, _user):
        """Change nothing, because the operator is expected to rewrite the record of grants."""

    def change_password(self, user):
        account = self.entries[user]
        account.password, account.follows, account.lacks_password = OWN, (), ""
        account.had_password |= self.dates != "none"

    def change_key(self):
        self.backup = None
        for name, entry in self.entries.items():
            entry.follows = ()
            entry.has_lost_key |= self.dates == "none" or entry.is_managed or not self.acting(name)

    def upgrade_lldap(self):
        self.backup, self.dates = None, "exact"

    def back_up_lldap(self):
        self.backup = deepcopy((self.entries, self.reasons, self.remembered))

    def restore_lldap(self):
        newer, reasons, remembered = self.entries, self.reasons, self.remembered
        (self.entries, self.reasons, self.remembered), self.backup = self.backup, None
        if OUTSIDER in newer:
            self.entries.setdefault(OUTSIDER, Entry(self.new_number()))
        for name, entry in self.entries.items():
            now = newer.get(name)
            self.find_overdue([] if now and now.binned == entry.binned else [name])
            if now and now.binned and not entry.binned and now.owned_by == entry.owned_by:
                self._were_binned[name] = now, remembered
            if entry.disabled and name in USERS:  # Enabling it again makes a new password.
                self.void |= set(self.generated_for(name).values())
            if not entry.binned:
                entry.is_declared = bool(now and now.is_declared and name in self.objects)
        for name in self.objects.keys() & {*USERS, *GROUPS}:
            self.objects[name].owns = False
        for user in set(USERS) - self.objects.keys() - self.entries.keys():
            # The account vanished with the restore and not through a deletion, so its generated
            # Secrets may stay.
            self.released |= self.generated_for(user).keys()
        self._follow_newer_memberships(newer, reasons)

    def _follow_newer_memberships(self, newer, reasons):
        """Adjust the grants in a restored lldap database to today's LldapMemberships.

        A grant from the backup is revoked if its LldapMembership no longer exists.
        """
        for (user, group), why in self.reasons.items():
            if user in self.objects and not self.memberships(user, group) and why & {WRITTEN, LOST}:
                why -= {WRITTEN, LOST, HAND}
                if group not in self.objects:
                    why.discard(INCLUDED)
            # The LldapMembership's status still shows the grant, even if the backup does not.
            is_proved = why and WRITTEN in reasons[user, group]
            if is_proved and all(newer[n].uuid == self.entries[n].uuid for n in (user, group)):
                why.add(WRITTEN)

    # --- the expected outcome ------------------------------------------------------------------

    def facts(self):
        """Return the expected state of lldap as a set of sentences, such as "ann is in red"."""
        found = {f"{user} is in {group}" for (user, group), why in self.reasons.items() if why}
        found |= {f"{OUTSIDER} is in {group}" for group in self._outsiders_groups}
        for name, entry in self.entries.items():
            hidden = entry.binned and name in GROUPS
            found.add(f"{name} has another name" if hidden else f"{name} exists")
            if self._former.get(name, entry.uuid) != entry.uuid:
                found.add(f"{name} has another uuid")
            if entry.disabled and name in USERS:
                found.add(f"{name} is disabled")
            if entry.attribute:
                found.add(f"{name} has the attribute {entry.attribute}")
        return found

    def remember(self, logins):
        """Store the current uuids and passwords as the baseline for the next comparison."""
        self._former = {name: each.uuid for name, each in self.entries.items()}
        self.note_passwords(logins)
        self.round += 1
        self.blurred.clear()

    def settle(self):
        """Apply all changes that the operator is expected to make by the end of the round."""
        self._refused, self._orphans = set(), {}
        self._members = {pair for pair, why in self.reasons.items() if why}
        self.admins |= {user for user, group in self._members if group == "lldap_admin"}
        self._included = {each for each in self._inclusions if INCLUDED in self.reasons[each[:2]]}
        if self.has_defaults:
            self.find_mass_deletions()
        self.claim_all()
        self.end_remembered_reasons()
        self.empty_bin()
        users = list(filter(self.entries.get, USERS))
        named = {pair for pair, why in self.reasons.items() if why & NAMED}
        for user in filter(self.acting, users):
            self.expect_password(user)
        for user, group in self.reasons:
            self.follow_former_name(user, group)
            self.follow_names(user, group)
        for user in users:
            self.leave_if_disabled(user)
            self.follow_includes(user)
        self.join_through_going_groups()
        self.privileged |= {
            user for user in USERS for group in BUILT_IN if self.reasons[user, group]
        }
        self.admins |= {user for user in USERS if self.reasons[user, "lldap_admin"]}
        self._finalize_all(named)
        self.terminating = set(filter(self.names_in, self.terminating))
        protected = list(filter(self.protectors, users))
        for user in filter(self.entries.get, USERS):
            self.keep_exact_members(user)
        for each in self.objects.values():
            each.is_new &= bool(each.resting)
            each.has_finalizer |= not each.resting
            if not each.resting:
                each.respelled.clear()
        if not all(map(self.protectors, protected)):
            self.settle()

    def claim_all(self):
        """Create and adopt accounts and groups, as the operator does before changing members."""
        self._look_at_bin()
        for name in GROUPS + USERS:
            if name in USERS:
                self.include_before_claim(name)
            self._claim(name)
            self._follow_attribute(name)

    def _look_at_bin(self):
        """Update the recycle bin after a restart of the operator or a restore of lldap's database.

        A restored database may lack the move of an entry to the recycle bin. The operator repeats
        the move only if it has not restarted, because it knows the original time only from memory.
        """
        if self._restarts:
            self.find_overdue(self.entries)
        for name, (newer, remembered) in () if self._restarts else self._were_binned.items():
            self.move_to_bin(name)
            entry = self.entries[name]
            entry.binned, entry.origin, entry.left_by = newer.binned, "", newer.left_by
            entry.is_declared = newer.is_declared
            for pair in (pair for pair in remembered if name in pair):
                self.remembered[pair] = remembered[pair] & {HAND, *self.remembered[pair]}
        self.outage, self._restarts, self._were_binned = False, False, {}

    def _follow_attribute(self, name):
        """Set the custom attribute from the spec, or clear it if the spec no longer has it."""
        obj, entry = self.acting(name), self.entries.get(name)
        if not obj or obj.deleted or self.protectors(name):
            return
        if (value := obj.spec.get("attribute")) or entry.is_declared:
            entry.attribute = value
        entry.is_declared = bool(value)

    def _claim(self, name):
        obj = self.objects.get(name)
        if obj and not (obj.owns or obj.resting):
            obj.owns = True
            if name not in self.entries:
                self.entries[name] = Entry(
                    self.new_number(), "created", lacks_password="never set", trusted_by=obj.uid
                )
            elif not self.entries[name].origin:
                self._adopt(name)
            self.entries[name].owned_by = obj.uid
        if (obj := self.acting(name)) and not self.protectors(name):
            entry = self.entries[name]
            is_new = entry.lacks_password == "never set"
            if entry.disabled and entry.is_undated and not self.locks_out(obj):
                is_known = not entry.had_password and self.either(f"{name} is known to be new")
                is_new = is_known or (is_new and self.dates == "none")
                # The upgrade of lldap has given the account a password date later than its
                # lock-out.
                if self.dates != "none":
                    entry.lacks_password = "never set" if is_new else "revoked"
                    entry.is_undated = not self.either(f"{name} was locked out again since")
                    # That date could also be of a password that a person has set. Only enabling
                    # with GenerateOnce replaces such a password, and a later change of the policy
                    # does not.
                    if entry.is_undated and not is_new and self.policy(name) != "GenerateOnce":
                        entry.lacks_password = ""
            is_begun = entry.is_half_locked and self.either(f"the lock-out of {name} had begun")
            if (entry.disabled or is_begun) and is_new:
                # An account that never had a password counts as new when it is enabled again.
                entry.trusted_by = obj.uid
            entry.disabled, entry.is_half_locked = self.locks_out(obj), False

    def _adopt(self, name):
        entry = self.entries[name]
        namespace, origin = entry.left_by or ("", "")
        entry.origin, entry.left_by = "adopted", ()
        if namespace == self.home(name):
            entry.origin = origin
        else:
            entry.foreign = bool(namespace)
        if entry.binned:
            self.restore_from_bin(name)

    def deletes(self, name):
        policy = self.objects[name].spec.get("deletionPolicy")
        return policy == "Delete" or (not policy and self.entries[name].origin != "adopted")

    def _may_go(self, name):
        """Return whether the object is being deleted and nothing blocks its deletion."""
        obj = self.objects[name]
        if not obj.deleted or obj.resting:
            return False
        resting = [self.objects[group].resting for group in self.protectors(name)]
        if not (resting and all(resting) and obj.owns):
            return True
        return obj.is_gone and not (self.deletes(name) or self.locks_out(obj))

    def _wait_if_protected(self, name):
        """Keep an LldapUser that would delete a protected account, and end its `spec.groups`."""
        obj = self.objects[name]
        is_refused = bool(self.owner(name) and self.deletes(name) and self.protectors(name))
        obj.waits_for_admin = is_refused and not (
            obj.is_mass or self.home(name) in self.terminating
        )
        if obj.waits_for_admin:
            self._leave_spec_groups(name)
        return obj.waits_for_admin

    def _finalize_all(self, named):
        going = [n for n in self.objects if self._may_go(n) and not self._wait_if_protected(n)]
        named |= {pair for pair, why in self.reasons.items() if SPEC in why}
        staying = [n for n in going if n in GROUPS and self.owner(n) and not self.deletes(n)]
        including = {name for name in staying if self.objects[name].spec.get("includeGroups")}
        including |= {group for _, group, _ in self._included if group in staying}
        for name in staying:
            self._finalize(name)
            self.take_over_inclusions(name)
        for name in sorted(set(going) - set(staying), key=lambda name: (name in GROUPS, name)):
            self._finalize(name)
        leavers = {user for user, group in self._members if not self.reasons[user, group]}
        leavers |= {user for user, group in named if self.reasons[user, group] == {INCLUDED}}
        for user, group in self._members if len(going) > 1 else named:
            # A retained group applies its `includeGroups` only until its LldapGroup is gone, so the
            # result depends on the order of the changes.
            why = self.reasons[user, group]
            is_open = why <= {INCLUDED} if len(going) > 1 else why == {INCLUDED}
            if user in leavers and group in including and is_open:
                (why.add if self.either(f"{user} stayed in {group}") else why.discard)(INCLUDED)
        for user, group in sorted(self._members):
            # Suppose that group A includes group B. When B's LldapGroup is deleted, B's members
            # stay in A. A user who left A before that deletion does not stay.
            obj, why = self.acting(group), self.reasons[user, group]
            below = set(going) & set(obj.spec.get("includeGroups") or ()) if obj else ()
            races = not why and any(self.reasons[user, each] for each in below)
            if races and not self.either(f"{group} kept {user}, who left last"):
                self._members.discard((user, group))

    def _finalize(self, name):
        if not self.owner(name):
            del self.objects[name]
            return
        entry, policy = self.entries[name], self.objects[name].spec.get("deletionPolicy")
        goes = self.deletes(name) and not self.protectors(name)
        entry.left_by = (self.home(name), entry.origin)
        entry.origin, entry.is_declared = "", goes and entry.is_declared
        entry.is_reserved = not goes and self.objects[name].successor == "a former object"
        if goes and self.is_recycled(name):
            self.move_to_bin(name)
        elif goes:
            self.delete_entry(name)
        elif name in USERS and policy != "Retain":
            self._leave_spec_groups(name)
        del self.objects[name]

    def _leave_spec_groups(self, user):
        for group in GROUPS + BUILT_IN:
            # The account keeps a group that it was also added to in lldap.
            if HAND not in self.reasons[user, group]:
                self.reasons[user, group].discard(SPEC)
