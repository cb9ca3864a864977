"""The model's state: Kubernetes objects, lldap accounts and groups, and Secrets.

The model imports nothing from the product, so that it cannot share the product's bugs. Objects have
short names: the LldapUser "ann", the LldapGroup "red", and the LldapMemberships "ann-red" and
"ann-red-2".
"""

import pickle
from collections import Counter
from dataclasses import dataclass, field
from itertools import product
from typing import NamedTuple

USERS = ("ann", "bob", "cyd")
GROUPS = ("red", "green", "blue")
BUILT_IN = ("lldap_admin", "lldap_strict_readonly")
# The values of the custom attribute, which is `phone` for users and `room` for groups.
VALUES = ("1", "2")
# The user that a second cluster manages in the same lldap.
OUTSIDER = "dan"
OWN_NAMESPACE = "lldap-system"
ENFORCING = ("Manage", "Generate")
# The causes for which a user is in a group: added in lldap (HAND), `spec.groups` (SPEC), an
# explicit LldapMembership (WRITTEN), an LldapMembership that was force-deleted (LOST), and
# `includeGroups` (INCLUDED).
HAND, SPEC, WRITTEN, LOST, INCLUDED = "hand", "spec", "written", "lost", "included"
# The member was left behind, for example by an LldapMembership with Retain. Unlike HAND, this cause
# ends when the group no longer allows the user's namespace.
RETAINED = "retained"
NAMED = frozenset({SPEC, WRITTEN, LOST})


@dataclass
class Object:
    """An LldapUser, LldapGroup or LldapMembership in the model."""

    spec: dict
    uid: int = 0
    # The annotation that suspends the object: "paused", "dry-run", or empty for neither.
    resting: str = ""
    deleted: bool = False
    # Whether the object was seen to be gone from the API server. A deletion that changes nothing in
    # lldap can finish during an outage.
    is_gone: bool = False
    # Whether the object was deleted as part of a mass deletion. None means not decided yet.
    is_mass: bool | None = None
    # Whether the deleted LldapUser stays Terminating, because its account is protected.
    waits_for_admin: bool = False
    # Whether the object owns its account or group in lldap.
    owns: bool = False
    # Whether the operator has yet to reconcile the object.
    is_new: bool = True
    has_finalizer: bool = False
    # Whether the annotation reset-password-at requests a reset that is still to be done.
    wants_reset: bool = False
    # Whether the last requested reset could not be done, for example because of the policy.
    ignores_reset: bool = False
    # Whether this LldapMembership's status shows that it protected its user from `exactMembers`.
    has_spared: bool = False
    # The groups in `spec.groups` whose generated LldapMembership has passed admission.
    admitted: set = field(default_factory=set)
    # The groups that the user lost while this object was paused or in dry-run.
    outdated: set = field(default_factory=set)
    # The renamed groups whose new name was written into the spec since the last reconcile.
    respelled: set = field(default_factory=set)
    # For each group in the spec, how often the group was renamed since the spec named it.
    misnamed: Counter = field(default_factory=Counter)
    # Whom a leftover successor annotation names: "itself", "a former object", or empty for nobody.
    successor: str = ""


@dataclass
class Entry:
    """An account or group in lldap."""

    uuid: int
    # "created" or "adopted" while the entry has an owner, and otherwise empty.
    origin: str = ""
    # The namespace of the deleted object that left the entry behind, and the `origin` back then.
    left_by: tuple = ()
    disabled: bool = False
    # The password that the account must keep. None means that the operator may set any password.
    password: str | None = None
    # The password policy, the Secret's name and `State.edits` at the time when the account had to
    # get its Secret's password. Empty if that has not happened in this round.
    follows: tuple = ()
    # Whether lldap's server key has changed, and no date in lldap or in a status shows that the
    # password was set after that.
    has_lost_key: bool = False
    # Whether the operator enforces the password. A later password date may then stem from the
    # operator's own repair.
    is_managed: bool = False
    # Why the account has no password: "never set" or "revoked". Otherwise empty.
    lacks_password: str = ""
    # Whether the account has had a password, as far as the operator can know.
    had_password: bool = False
    # Whether a lock-out was interrupted, so that the password record may already show it.
    is_half_locked: bool = False
    # Whether lldap reported no password dates at the account's last lock-out.
    is_undated: bool = False
    # The uid of the object that created the account, or that last replaced its password.
    trusted_by: int = 0
    # Whether the entry was adopted from another namespace without a hand-over.
    foreign: bool = False
    # The year in which the entry went into the recycle bin, or 0 if it is not in the recycle bin.
    binned: int = 0
    # Whether the entry's time in the recycle bin was already over when the operator first saw it.
    is_found_late: bool = False
    # The uid of the last object that owned the entry.
    owned_by: int = 0
    attribute: str | None = None
    # Whether a status or the recycle bin records that the operator set the custom attribute.
    is_declared: bool = False
    # Whether the retained entry may have an invitation for a successor that will never come.
    is_reserved: bool = False


class Deletion(NamedTuple):
    """The request to delete an object, as the rules about mass deletions count it."""

    name: str
    uid: int
    namespace: str
    round: int
    is_locked_out: bool


def pair_of(membership):
    """Return the user and the group in a membership's name, such as "ann-red-2"."""
    return tuple(membership.split("-")[:2])


class State:
    """The model's data, with the queries that its rules share."""

    def __init__(self, settings):
        self.settings = settings
        self.year = 2030
        self.objects = {name: Object({}, owns=True) for name in BUILT_IN}
        self.entries = {name: Entry(0, "adopted") for name in BUILT_IN}
        self.reasons = {pair: set() for pair in product(USERS, GROUPS + BUILT_IN)}
        # The causes of memberships that the recycle bin remembers for a restore.
        self.remembered = {pair: set() for pair in self.reasons}
        # The users and groups that are no longer in their original namespace.
        self.moved = set()
        # The (user, group) pairs that were granted in a namespace that the user has since left.
        self.inherited = set()
        # The precision of lldap's password dates: "exact", whole "seconds", or "none" for no dates.
        self.dates = settings["dates"]
        # The password in each Secret, by name. None means that the value has not been observed yet.
        self.secrets = {}
        # The Secrets that people created, as opposed to generated Secrets.
        self.written = set()
        # The number of times that people have written or deleted a Secret.
        self.edits = 0
        # Revoked or reset passwords, which the operator must not use as generated passwords again.
        self.void = set()
        # Generated Secrets that the operator no longer manages, as after a change of the policy.
        self.released = set()
        self.denied = set()
        # The namespaces that are being deleted.
        self.terminating = set()
        # Each outcome that the manual leaves open, and whether this copy of the model assumes it.
        self.open = {}
        self.numbers = 0
        self.has_chosen_id = False
        # The number of the present round, all deletions so far, and all who have been an admin.
        self.round = 0
        self.deletions = []
        self.admins = set()
        # The users who have been in any built-in group.
        self.privileged = set()

    @property
    def has_defaults(self):
        """Whether the operator has the shipped defaults for adoption, re-creation and deletion."""
        return self.settings["shipped"]

    @property
    def adopts_all(self):
        return self.settings["adoption"] == "Always" and not self.has_defaults

    def copy(self):
        """Return a deep copy of the model.

        Each step copies the model, and pickling is several times as fast as `deepcopy`.
        """
        return pickle.loads(pickle.dumps(self))

    def new_number(self):
        """Return a uid or uuid that nothing has had before."""
        self.numbers += 1
        return self.numbers

    def home(self, name):
        """Return the namespace of an object or Secret."""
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
        """Return whether this copy of the model assumes `fact`, which the manual leaves open.

        The comparison runs the model once with False and once with True, and accepts both results.
        """
        return self.open.setdefault(fact, False)

    def owner(self, name):
        found = self.objects.get(name)
        return found if found and found.owns else None

    def acting(self, name):
        """Return the object if it owns its entry and is neither paused nor in dry-run."""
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
        """Return whether the object may adopt and change even privileged accounts and groups."""
        return self.adopts_all or self.home(name) == OWN_NAMESPACE

    def protectors(self, name):
        """Return the built-in groups whose membership protects the account from its LldapUser.

        No group protects an account from a lock-out, which also removes it from those groups.
        """
        obj = self.acting(name)
        if name not in USERS or self.is_trusted(name) or (obj and self.locks_out(obj)):
            return []
        return [group for group in BUILT_IN if self._protects(group, name)]

    def _protects(self, group, user):
        why = self.reasons[user, group]
        if self.acting(group):
            return why == {HAND} and not self.allows(group, user)
        return why == {HAND} or (why and (user, group) in self.inherited)
