"""What the model knows of objects, lldap and Secrets. It imports nothing of the product.

An object is known by what it is for: "ann", "red", and the memberships "ann-red" and "ann-red-2".
"""

import pickle
from collections import Counter
from dataclasses import dataclass, field
from itertools import product

USERS = ("ann", "bob", "cyd")
GROUPS = ("red", "green", "blue")
BUILT_IN = ("lldap_admin", "lldap_strict_readonly")
VALUES = ("1", "2")  # of the attribute, which is phone for a user and room for a group
OUTSIDER = "dan"  # The user of the second cluster.
OWN_NAMESPACE = "lldap-system"
ENFORCING = ("Manage", "Generate")
# Why somebody is in a group. LOST is a membership that went without its finalizer.
HAND, SPEC, WRITTEN, LOST, INCLUDED = "hand", "spec", "written", "lost", "included"
RETAINED = "retained"  # It is like HAND, but ends with allowedNamespaces.
NAMED = frozenset({SPEC, WRITTEN, LOST})


@dataclass
class Object:
    spec: dict
    uid: int = 0
    resting: str = ""  # "paused" or "dry-run"
    deleted: bool = False
    is_gone: bool = False  # as observed. A deletion that changes nothing waits for no outage.
    owns: bool = False  # its account or group
    is_new: bool = True  # the operator has not worked on it yet
    has_finalizer: bool = False
    wants_reset: bool = False  # reset-password-at has a value that was not acted on
    ignores_reset: bool = False  # its last value could not be acted on
    has_spared: bool = False  # its member from exactMembers, as its status says
    admitted: set = field(default_factory=set)  # names of spec.groups, at some time
    outdated: set = field(default_factory=set)  # groups that were revoked while it rested
    respelled: set = field(default_factory=set)  # groups whose new name has had no effect yet
    misnamed: Counter = field(default_factory=Counter)  # renamings since it named each group


@dataclass
class Entry:
    """An account or group in lldap."""

    uuid: int
    origin: str = ""  # "created" or "adopted" while lldap names an owner
    left_by: tuple = ()  # the namespace that retained it, and its origin there
    disabled: bool = False
    password: str | None = None  # It has to stay. Without one, the operator may set any.
    follows: tuple = ()  # what made the Secret's password its password in this round
    has_lost_key: bool = False  # and no date in lldap or in a status shows a later password
    is_managed: bool = False  # so a later date may be that of the operator's own repair
    lacks_password: str = ""  # "never set" or "revoked"
    had_password: bool = False  # and the operator can know it
    is_half_locked: bool = False  # its password record may already name a lock-out
    is_undated: bool = False  # lldap had no dates at its last lock-out
    trusted_by: int = 0  # the uid of the object that created it or last dealt with its password
    foreign: bool = False  # it came from another namespace without a hand-over
    binned: int = 0  # the year in which it went into the recycle bin
    is_found_late: bool = False  # the operator first saw it there when its time was over
    owned_by: int = 0  # the uid of its last object
    attribute: str | None = None
    is_declared: bool = False  # the attribute, by the status or by the recycle bin


def pair_of(membership):
    """The user and the group that a membership's name stands for."""
    return tuple(membership.split("-")[:2])


class State:
    def __init__(self, settings):
        self.settings = settings
        self.year = 2030
        self.objects = {name: Object({}, owns=True) for name in BUILT_IN}
        self.entries = {name: Entry(0, "adopted") for name in BUILT_IN}
        self.reasons = {pair: set() for pair in product(USERS, GROUPS + BUILT_IN)}
        self.remembered = {pair: set() for pair in self.reasons}  # by the recycle bin
        self.moved = set()  # users and groups that are not in their first namespace
        self.inherited = set()  # (user, group), granted in the namespace that the user has left
        self.dates = settings["dates"]  # of lldap: "exact", whole "seconds" or "none"
        self.secrets = {}  # name → password, or None until it is observed
        self.written = set()  # Secrets that people made
        self.edits = 0  # how often people have changed a Secret
        self.void = set()  # passwords that the operator must not generate again
        self.released = set()  # generated Secrets that a change of policy has left to people
        self.denied = set()
        self.terminating = set()  # namespaces
        self.open = {}  # what the manual leaves open, and whether it is so in this outcome
        self.numbers = 0

    def copy(self):
        """Pickling is several times as fast as deepcopy, and each step copies the model."""
        return pickle.loads(pickle.dumps(self))

    def new_number(self):
        """Return a uid or uuid that nothing has had before."""
        self.numbers += 1
        return self.numbers

    def home(self, name):
        """The namespace of an object or Secret."""
        if name in BUILT_IN:
            return OWN_NAMESPACE
        subject = name.partition("-")[0]
        return self.settings["namespaces"][(subject in {"cyd", "blue"}) ^ (subject in self.moved)]

    def names_in(self, namespace):
        return [n for n in self.objects if self.home(n) == namespace and n not in BUILT_IN]

    def memberships(self, user, group):
        names = (f"{user}-{group}", f"{user}-{group}-2")
        return [self.objects[name] for name in names if name in self.objects]

    def either(self, fact):
        """The manual allows both. The comparison settles the model once for each answer."""
        return self.open.setdefault(fact, False)

    def owner(self, name):
        found = self.objects.get(name)
        return found if found and found.owns else None

    def acting(self, name):
        found = self.owner(name)
        return found if found and not found.resting else None

    def policy(self, user):
        return self.objects[user].spec["passwordPolicy"]

    def secret_of(self, user):
        return self.objects[user].spec["passwordSecretRef"]["name"]

    def expired(self, obj):
        return int((obj.spec.get("expiresAt") or "9999")[:4]) <= self.year

    def locks_out(self, obj):
        return bool(obj.spec.get("disabled") or self.expired(obj))

    def is_disabled(self, user):
        obj = self.acting(user)
        return self.locks_out(obj) if obj else self.entries[user].disabled

    def allows(self, group, other):
        allowed = {self.home(group), *(self.objects[group].spec.get("allowedNamespaces") or ())}
        return bool(allowed & {"*", self.home(other)})

    def is_exact(self, group):
        return bool(self.owner(group) and self.objects[group].spec.get("exactMembers"))

    def is_trusted(self, name):
        """Whether its object may adopt and change anything."""
        return self.settings["adoption"] == "Always" or self.home(name) == OWN_NAMESPACE

    def protectors(self, name):
        """The built-in groups that keep an account's object from changing the account."""
        if name not in USERS or self.is_trusted(name):
            return []
        return [group for group in BUILT_IN if self._protects(group, name)]

    def _protects(self, group, user):
        why = self.reasons[user, group]
        if self.acting(group):
            return why == {HAND} and not self.allows(group, user)
        return why == {HAND} or (why and (user, group) in self.inherited)
