"""The attribute kubernetes-recycle-bin, by which lldap says that an entry is in the recycle bin.

The entry keeps the owner attribute of its deleted object, so that older releases and other clusters
still see whose it was. Each value of this attribute is a word and its argument:

    uid 0f1d…c9
    deleted-at 2030-06-30T17:00:00Z
    lock-out-at 2030-06-30T17:02:00Z
    delete-at 2030-07-07T17:00:00Z
    successor people/alice
    secret alice-login
    name alice
    locked-out true
    group 7 a3e0…41

The attribute counts only while `uid` is the one in the owner attribute. So it loses its meaning
when an older release, `release` or an lldap admin changes the owner.
"""

import datetime
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from controller.api import API_VERSION, PasswordPolicy
from controller.api.names import RECYCLE_BIN_ATTRIBUTE
from controller.api.shared import parse_expiry
from controller.configuration.rules import Rules
from controller.harness import Resource
from controller.ownership.entries import Entry, kind_of
from controller.ownership.mark import Mark, mark_of, owner_uid
from lldap import AttributeSchema, AttributeType, Group, Mirror, User
from lldap.names import group_key

BIN_SHAPE: Final = AttributeSchema(RECYCLE_BIN_ATTRIBUTE, AttributeType.STRING, is_list=True)
MAX_REMEMBERED_GROUPS: Final = 1000  # MariaDB keeps 64 KiB of an attribute, and one takes 56 bytes.

Attributes = Mapping[str, Sequence[str]]


@dataclass(frozen=True, slots=True, kw_only=True)
class Binned:
    """The state of a user or group in the recycle bin."""

    mark: Mark
    """The owner attribute, which names the deleted object."""
    name: str
    """The user's id, or the name that the group had before it was renamed."""
    deleted_at: datetime.datetime
    lock_out_at: datetime.datetime
    delete_at: datetime.datetime
    successor: str = ""
    """The `namespace/name` in the deleted object's successor annotation."""
    secret: str = ""
    """The name of the account's generated Secret."""
    is_locked_out: bool = False
    """The lock-out has begun: the account is being disabled, or the group is renamed."""
    groups: frozenset[tuple[int, str]] = frozenset()
    """The id and uuid of each group that the account had been given by hand."""

    def values(self) -> tuple[str, ...]:
        """Return the values of the attribute."""
        words = {
            "uid": self.mark.uid,
            "deleted-at": format_time(self.deleted_at),
            "lock-out-at": format_time(self.lock_out_at),
            "delete-at": format_time(self.delete_at),
            "successor": self.successor,
            "secret": self.secret,
            "name": self.name,
            "locked-out": "true" if self.is_locked_out else "",
        }
        groups = sorted(self.groups)[:MAX_REMEMBERED_GROUPS]
        return (
            *(f"{word} {text}" for word, text in words.items() if text),
            *(f"group {number} {uuid}" for number, uuid in groups),
        )

    def is_of(self, rules: Rules) -> bool:
        """Tell whether this operator looks after the entry."""
        return rules.answers_for(self.mark.cluster, self.mark.instance)

    def is_for(self, resource: Resource) -> bool:
        """Tell whether the object is in the entry's namespace, or is its named successor."""
        return resource.namespace == self.mark.namespace or resource.key == self.successor


def binned(entry: Entry) -> Binned | None:
    """Return the state of an entry in the recycle bin, or None for any other entry."""
    return _parse(entry.attributes)


def binned_entries(entries: Sequence[Entry], rules: Rules) -> list[tuple[Entry, Binned]]:
    """List the entries that are in this operator's recycle bin."""
    found = ((entry, binned(entry)) for entry in entries)
    return [(entry, state) for entry, state in found if state and state.is_of(rules)]


def index_key(attributes: Attributes) -> str | None:
    """Return the key by which the cache finds an entry: its owner's uid, or its name in the bin."""
    state = _parse(attributes)
    return _name_key(state.name) if state else owner_uid(attributes)


def binned_group(mirror: Mirror, name: str) -> Group | None:
    """Return the group that had this name before it was moved to the recycle bin."""
    return max(mirror.groups_by_index(_name_key(name)), key=lambda each: each.id, default=None)


def deleted_object(entry: Entry, state: Binned) -> Resource:
    """Return a stand-in for the deleted object, for its events and its generated Secret."""
    mark, spec = state.mark, {}
    if state.secret:
        secret = {"passwordSecretRef": {"name": state.secret}}
        spec = {"username": state.name, "passwordPolicy": PasswordPolicy.GENERATE, **secret}
    metadata = {"namespace": mark.namespace, "name": mark.name, "uid": mark.uid}
    head = {"apiVersion": API_VERSION, "kind": kind_of(entry).kind}
    return Resource({**head, "metadata": {**metadata, "resourceVersion": ""}, "spec": spec})


def describe_binned(entry: Entry, state: Binned) -> str:
    """Name the entry as people knew it."""
    return f"{'user' if isinstance(entry, User) else 'group'} {state.name}"


def format_time(moment: datetime.datetime) -> str:
    """Format a time as Kubernetes does."""
    return moment.astimezone(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def _name_key(name: str) -> str:
    return f"recycle bin {group_key(name)}"  # No uid has a space.


def _parse(attributes: Attributes) -> Binned | None:
    """Read the attribute. One that is not understood means nothing, so it deletes nothing."""
    if RECYCLE_BIN_ATTRIBUTE not in attributes:
        return None
    pairs = [value.partition(" ")[::2] for value in attributes[RECYCLE_BIN_ATTRIBUTE]]
    words, mark = dict(pairs), mark_of(attributes)
    deleted, lock_out, delete = (
        parse_expiry(words.get(word)) for word in ("deleted-at", "lock-out-at", "delete-at")
    )
    if not (isinstance(mark, Mark) and mark.uid == words.get("uid")):
        return None
    if not (deleted and lock_out and delete and words.get("name")):
        return None
    groups = (text.partition(" ") for word, text in pairs if word == "group")
    return Binned(
        mark=mark,
        name=words["name"],
        deleted_at=deleted,
        lock_out_at=lock_out,
        delete_at=delete,
        successor=words.get("successor", ""),
        secret=words.get("secret", ""),
        is_locked_out="locked-out" in words,
        groups=frozenset((int(number), uuid) for number, _, uuid in groups if number.isdecimal()),
    )
