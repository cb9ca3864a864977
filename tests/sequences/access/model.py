"""Who can log in, who is in which group and which Secrets exist, by docs/reference/access.md.

It imports nothing of the product. An object is known by what it is for: "ann", "red", "ann-red".
"""

from dataclasses import dataclass, field
from itertools import product

USERS = ("ann", "bob", "cyd")
GROUPS = ("red", "green", "blue")
BUILT_IN = ("lldap_admin", "lldap_strict_readonly")
OWN_NAMESPACE = "lldap-system"
# Why somebody is in a group. LOST is a membership that went without its finalizer.
HAND, SPEC, WRITTEN, LOST, INCLUDED = "hand", "spec", "written", "lost", "included"
RETAINED = "retained"  # as if by hand, but it goes with allowedNamespaces
NAMED = frozenset({SPEC, WRITTEN, LOST})


@dataclass
class Object:
    spec: dict
    resting: str = ""  # "paused" or "dry-run"
    deleted: bool = False
    owns: bool = False  # its account or group
    is_new: bool = True  # the operator has not worked on it yet
    has_finalizer: bool = False
    admitted: set = field(default_factory=set)  # names of spec.groups, at some time
    outdated: set = field(default_factory=set)  # groups that were revoked while it rested


@dataclass
class Entry:
    """An account or group in lldap."""

    origin: str = ""  # "created" or "adopted" while lldap names an owner
    password: object = None
    secret: str = ""  # the name of the generated one
    disabled: bool = False


class Model:
    """Its public methods are the steps of a history. Only `settle` does the operator's work."""

    def __init__(self, settings):
        self.settings = settings
        self.year = 2030
        self.objects = {name: Object({}, owns=True) for name in BUILT_IN}
        self.entries = {name: Entry("adopted") for name in BUILT_IN}
        self.reasons = {pair: set() for pair in product(USERS, GROUPS + BUILT_IN)}
        self.secrets = {}  # name → password, which is a number
        self.passwords_made = 0
        self.void = set()  # passwords
        self.former = {}  # the passwords at the last comparison
        self.denied = set()
        self._outage = False
        self._just_added = set()  # by hand, since the last `settle`
        self._members = set()  # when the last `settle` began
        self.open = set()  # facts that the manual left open in the last `settle`

    # --- what people do ------------------------------------------------------------------------

    def create(self, name, spec):
        self.objects[name] = Object(dict(spec))

    def edit(self, name, change):
        self.objects[name].spec.update(change)

    def rest(self, name, annotation):
        self.objects[name].resting = annotation

    def delete(self, name, _cascade=""):
        self.objects[name].deleted = True

    def delete_all(self, namespace, _cascade=""):
        for name in self.names_in(namespace):
            self.delete(name)

    def delete_namespace(self, namespace):
        self.delete_all(namespace)
        self.secrets = {k: v for k, v in self.secrets.items() if self.home(k) != namespace}

    def force_delete(self, name):
        del self.objects[name]
        reasons = self.reasons.get(tuple(name.split("-")), set())
        if WRITTEN in reasons:
            reasons.remove(WRITTEN)
            reasons.add(LOST)

    def rename_object(self, name, *_how):
        self.objects[name].is_new = True

    def restore(self, keeps):
        for name, each in self.objects.items():
            each.is_new, each.owns = True, name in BUILT_IN
            each.has_finalizer &= "finalizers" in keeps

    def delete_secret(self, name):
        del self.secrets[name]

    def deny(self, group, code):
        (self.denied.add if code else self.denied.discard)(group)

    def stop_lldap(self, *_when):
        self._outage = True

    lose_lldap_at_write = stop_lldap

    def new_year(self):
        self.year += 1

    def make_by_hand(self, name):
        self.entries[name] = Entry(password="own")

    def add_by_hand(self, user, group):
        self.reasons[user, group].add(HAND)
        self._just_added.add((user, group))

    # --- what comes of it ----------------------------------------------------------------------

    def facts(self):
        """All that is so, as sentences."""
        found = {f"{name} exists" for name in self.entries}
        found |= {f"Secret {name} exists" for name in self.secrets}
        found |= {f"{user} is in {group}" for (user, group), why in self.reasons.items() if why}
        for user in self.entries.keys() & USERS:
            known = {"her own password": "own", "her former password": self.former.get(user)}
            known |= {f"Secret {name}": value for name, value in self.secrets.items()}
            right = self.entries[user].password
            found |= {f"{user} logs in with {k}" for k, v in known.items() if v and v == right}
        return found

    def home(self, name):
        """The namespace of an object or Secret."""
        if name in BUILT_IN:
            return OWN_NAMESPACE
        return self.settings["namespaces"][name.startswith(("cyd", "blue"))]

    def names_in(self, namespace):
        return [n for n in self.objects if self.home(n) == namespace and n not in BUILT_IN]

    def settle(self, seen=frozenset()):
        """Do what the operator has to. Where the manual allows both, the facts `seen` decide."""
        self.open = set()
        self._members = {pair for pair, why in self.reasons.items() if why}
        for name in GROUPS + USERS:
            self._claim(name)
        named = {pair for pair, why in self.reasons.items() if why & NAMED}
        for user, group in self.reasons:
            self._follow_former_name(user, group, seen)
            self._follow_names(user, group, seen)
        for user in filter(self.entries.get, USERS):
            self._set_password(user)
            self._leave_if_disabled(user, seen)
            self._follow_includes(user)
        self._join_through_going_groups(seen)
        self._finalize_all(named, seen)
        self._just_added, self._outage = set(), False
        for user in filter(self.entries.get, USERS):
            self._keep_exact_members(user, seen)
        for each in self.objects.values():
            each.is_new &= bool(each.resting)
            each.has_finalizer |= not each.resting

    def _either(self, fact, seen):
        self.open.add(fact)
        return fact in seen

    def _owner(self, name):
        found = self.objects.get(name)
        return found if found and found.owns else None

    def _acting(self, name):
        found = self._owner(name)
        return found if found and not found.resting else None

    def _expired(self, obj):
        return int((obj.spec.get("expiresAt") or "9999")[:4]) <= self.year

    def _allows(self, group, other):
        allowed = {self.home(group), *(self.objects[group].spec.get("allowedNamespaces") or ())}
        return bool(allowed & {"*", self.home(other)})

    def _claim(self, name):
        obj = self.objects.get(name)
        if obj and not (obj.owns or obj.resting):
            entry = self.entries.setdefault(name, Entry("created"))
            entry.origin = entry.origin or "adopted"
            obj.owns = True
        if obj := self._acting(name):
            self.entries[name].disabled = bool(obj.spec.get("disabled") or self._expired(obj))

    def _may_join(self, user, group):
        target = self._owner(group)
        if not (target and self._owner(user) and self._allows(group, user)):
            return False
        if self.entries[user].disabled and not self.reasons[user, group]:
            return False
        return not target.resting or self.home(user) == self.home(group)

    def _follow_former_name(self, user, group, seen):
        """A member by hand may pass for one that spec.groups has put there."""
        person, why = self._owner(user), self.reasons[user, group]
        if not person:
            return
        is_open = group in person.outdated
        if not person.resting:
            person.outdated.discard(group)
            # The group may be heard to open before the name is heard to go.
            is_dropped = group in person.admitted - set(person.spec.get("groups") or ())
            is_open |= is_dropped and self._may_join(user, group)
        if why == {HAND} and is_open and not self._either(f"{user} is in {group}", seen):
            why.clear()

    def _follow_names(self, user, group, seen):
        """spec.groups, written memberships and allowedNamespaces."""
        why = self.reasons[user, group]
        was_named, was_member = why & NAMED, bool(why)
        asking = self._follow_spec(user, group, seen) | self._follow_membership(user, group)
        if asking and self._may_join(user, group):
            # A grant may or may not come before a deletion.
            going = self.objects[user].deleted or self.objects[group].deleted
            if was_member or not going or self._either(f"{user} is in {group}", seen):
                why |= asking
        elif was_named:
            why |= asking  # one takes over from the other
        if self._acting(group) and not self._allows(group, user):
            self._take_namespace_off(user, group, was_named)
        if (was_named or why & NAMED) and not self._owner(group):
            why.discard(INCLUDED)
        if SPEC in why and self._acting(user):
            why.discard(LOST)
        if why & NAMED:
            why.discard(RETAINED)
        elif was_named:
            why.discard(HAND)

    def _take_namespace_off(self, user, group, was_named):
        why = self.reasons[user, group]
        if was_named or RETAINED in why:  # a group that only keeps members does not step in
            self._members.discard((user, group))
        why -= {*NAMED, RETAINED}
        if was_named and (person := self._owner(user)) and person.resting:
            person.outdated.add(group)

    def _follow_spec(self, user, group, seen):
        """Take away what the LldapUser no longer asks for; return what it asks for."""
        why, person = self.reasons[user, group], self._owner(user)
        written = self.objects.get(f"{user}-{group}")
        if not person or person.resting:
            return {SPEC} if person and why and group in person.admitted else set()
        if person.is_new and not written:
            why.discard(LOST)
        named = group in (person.spec.get("groups") or ())
        replaced = written and not (written.resting or written.deleted or self._expired(written))
        if not named or replaced:
            person.admitted.discard(group)
            why.discard(SPEC)
            return {SPEC} if named and person.deleted else set()
        if group not in self.denied:
            person.admitted.add(group)
            return {SPEC}
        if group not in person.admitted or not (why or self._may_join(user, group)):
            return set()
        # It was admitted once and is denied now: is its membership still there?
        return {SPEC} if why or self._either(f"{user} is in {group}", seen) else set()

    def _follow_membership(self, user, group):
        """The same for an LldapMembership."""
        why, written = self.reasons[user, group], self.objects.get(f"{user}-{group}")
        if not written or written.resting:
            return set()
        if not (written.deleted or self._expired(written)):
            return {WRITTEN}
        retains = written.spec.get("deletionPolicy") == "Retain" and not self._expired(written)
        if retains and WRITTEN in why:
            why.add(RETAINED)
        elif not retains and self._may_join(user, group):
            why -= {HAND, RETAINED}
        why -= {WRITTEN, LOST}
        return set()

    def _leave_if_disabled(self, user, seen):
        obj = self._acting(user)
        for group in GROUPS + BUILT_IN if obj and self.entries[user].disabled else ():
            # The object may be gone before the operator hears of what was done by hand.
            unheard = obj.deleted and (user, group) in self._just_added
            if not (unheard and self._either(f"{user} is in {group}", seen)):
                self.reasons[user, group].clear()

    def _follow_includes(self, user):
        why = {group: self.reasons[user, group] for group in GROUPS + BUILT_IN}
        disabled = self.entries[user].disabled
        acting = {group: obj for group in GROUPS if (obj := self._acting(group))}
        for group in acting:
            why[group].discard(INCLUDED)
        for _, (group, obj) in product(GROUPS, acting.items()):
            for other in obj.spec.get("includeGroups") or ():
                if not why[other] or (self._owner(other) and not self._allows(group, other)):
                    continue
                adds = self._owner(other) and not disabled and not obj.deleted
                if (user, group) in self._members or adds:
                    why[group].add(INCLUDED)

    def _is_stranger(self, user, group):
        why, obj = self.reasons[user, group], self._acting(group)
        written = self.objects.get(f"{user}-{group}")
        listed = written and written.resting != "dry-run" and not self._expired(written)
        asked = WRITTEN in why or (SPEC in why and user in self.objects)
        spared = listed and self.home(user) == self.home(group)
        return why - {INCLUDED} and obj and obj.spec.get("exactMembers") and not (asked or spared)

    def _keep_exact_members(self, user, seen):
        pairs = [(user, group) for group in GROUPS + BUILT_IN if self._is_stranger(user, group)]
        if self.entries[user].disabled:  # it joins nothing, but an included group may keep it
            included = (group for _, group in pairs if INCLUDED in self.reasons[user, group])
            kept = {group for group in included if self._either(f"{user} is in {group}", seen)}
            pairs = [pair for pair in pairs if pair[1] not in kept]
        before = {pair: self.reasons[pair] for pair in pairs}
        self.reasons |= {pair: set() for pair in pairs}
        self._members -= set(pairs)
        self._follow_includes(user)
        for pair in filter(self.reasons.get, pairs):  # an included group keeps it in
            self.reasons[pair] |= before[pair]

    def _generated(self, user):
        """The Secret that was generated last, and the one that the spec names."""
        spec = self.objects[user].spec
        names = dict.fromkeys([self.entries[user].secret, spec["passwordSecretRef"]["name"]])
        return [n for n in names if n in self.secrets and spec["passwordPolicy"] == "Generate"]

    def _set_password(self, user):
        if not (obj := self._acting(user)):
            return
        account, policy = self.entries[user], obj.spec["passwordPolicy"]
        name, generated = obj.spec["passwordSecretRef"]["name"], self._generated(user)
        if policy != "Generate":
            account.secret = ""
        if account.disabled:
            self.void |= {self.secrets[each] for each in generated}
            account.password = None
        elif policy == "Generate" and not obj.deleted:
            self.passwords_made += 1
            old, *_ = [*map(self.secrets.pop, generated), self.passwords_made]
            account.password = self.passwords_made if old in self.void else old
            self.secrets[name], account.secret = account.password, name
        elif policy == "Manage" and not obj.deleted:
            account.password = self.secrets.get(name, account.password)

    def _join_through_going_groups(self, seen):
        """Such a grant, too, may or may not come before the deletion."""
        if not any(obj.deleted for obj in filter(None, map(self._acting, GROUPS))):
            return
        for (user, group), why in self.reasons.items():
            is_new = INCLUDED in why and (user, group) not in self._members
            if is_new and self._either(f"{user} is in {group}", seen):
                self._members.add((user, group))
                person = self._owner(user)
                if person and person.resting and group in person.admitted:
                    why.add(SPEC)

    def _finalize_all(self, named, seen):
        going = [name for name, each in self.objects.items() if each.deleted and not each.resting]
        named |= {pair for pair, why in self.reasons.items() if SPEC in why}
        for name in going:
            self._finalize(name, seen)
        leavers = {user for user, group in self._members if not self.reasons[user, group]}
        leavers |= {user for user, group in named if self.reasons[user, group] == {INCLUDED}}
        for user, group in self._members if len(going) > 1 else named:
            # An including group that stays follows the others only until its object is gone.
            why = self.reasons[user, group]
            is_open = why <= {INCLUDED} if len(going) > 1 else why == {INCLUDED}
            if user in leavers and group in going and group in self.entries and is_open:
                (why.add if self._either(f"{user} is in {group}", seen) else why.discard)(INCLUDED)
        for user, group in named:
            # Without its object an included group keeps members, unless the user went first.
            obj, why = self._acting(group), self.reasons[user, group]
            below = set(going) & set(obj.spec.get("includeGroups") or ()) if obj else ()
            races = user in going and not why and any(self.reasons[user, each] for each in below)
            if races and not self._either(f"{user} is in {group}", seen):
                self._members.discard((user, group))

    def _finalize(self, name, seen):
        obj = self.objects[name]
        generated = self._generated(name) if name in USERS and obj.owns else ()
        del self.objects[name]
        if not obj.owns:
            return
        policy, entry = obj.spec.get("deletionPolicy"), self.entries[name]
        goes = policy == "Delete" or (not policy and entry.origin == "created")
        if not policy and entry.origin == "either":
            goes = not self._either(f"{name} exists", seen)
        # An object that goes while lldap is down may leave the owner attribute behind.
        entry.origin = "either" if self._outage and entry.origin != "adopted" else ""
        for why in (why for pair, why in self.reasons.items() if name in pair):
            if goes:
                why.clear()
            elif name in USERS and not policy:
                why.discard(SPEC)
        if goes:
            del self.entries[name]
            for each in generated:
                del self.secrets[each]
