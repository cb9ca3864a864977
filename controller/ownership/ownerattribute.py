"""Defines the owner attribute, which records in lldap which object owns an account or group.

The attribute is called `kubernetes-owner`. The operator sets it in the request that creates an
entry, or as the first write of an adoption. It is stored in lldap, so it survives the loss of the
object's status. Its value has one of two forms:

    <created|adopted> <cluster> <instance> <namespace>/<name> <uid>
    invite <instance> <namespace>/<name>

The second form is an invitation, which lets the named object adopt the entry. An lldap admin may
write an invitation by hand.
"""

import enum
import functools
import re
import threading
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from controller.api import webui
from controller.api.names import OWNER_ATTRIBUTE
from controller.api.reasons import Reason
from controller.harness import fail
from lldap import AttributeSchema, AttributeType, Client, LldapError, Mirror, Target

_WORD = "([^/ ]+)"
_KEY = "([^/ ]+)/([^/ ]+)"
_OWNER: Final = re.compile(f"(created|adopted) {_WORD} {_WORD} {_KEY} {_WORD}")
_INVITATION: Final = re.compile(f"invite {_WORD} {_KEY}")


class OwnerOrigin(enum.StrEnum):
    """Whether an lldap account or group was created or adopted by the operator.

    This is the first word of the owner attribute. A new owner inherits the origin when the entry is
    handed over, taken back by its namespace, or restored from the recycle bin. `OwnerWriter` makes
    one exception, so that a hand-over does not undo `deletionPolicy: Retain`.
    """

    CREATED = "created"
    ADOPTED = "adopted"

    @property
    def status_word(self) -> str:
        """The value as it is written in status.origin: `Created` or `Adopted`."""
        return self.value.capitalize()


@dataclass(frozen=True, slots=True)
class OwnerAttribute:
    """A parsed value of `kubernetes-owner` that names the object which owns an lldap entry."""

    origin: OwnerOrigin
    cluster: str
    instance: str
    namespace: str
    name: str
    uid: str

    def __str__(self) -> str:
        return f"{self.origin} {self.cluster} {self.instance} {self.key} {self.uid}"

    @property
    def key(self) -> str:
        """The `namespace/name` of the owning object."""
        return f"{self.namespace}/{self.name}"


@dataclass(frozen=True, slots=True)
class Invitation:
    """A value of `kubernetes-owner` that lets only the named object adopt the lldap entry."""

    instance: str
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"invite {self.instance} {self.key}"

    @property
    def key(self) -> str:
        """The `namespace/name` of the invited object."""
        return f"{self.namespace}/{self.name}"


@dataclass(frozen=True, slots=True)
class UnknownOwner:
    """A value of `kubernetes-owner` that cannot be parsed.

    The operator assumes that the lldap entry has another owner, and does not adopt it.
    """

    text: str

    def __str__(self) -> str:
        return self.text


OwnerValue = OwnerAttribute | Invitation | UnknownOwner


# The results are cached, because a reconcile parses the same few values many times.
@functools.lru_cache(maxsize=1024)
def parse(text: str) -> OwnerValue | None:
    """Parse a value of the attribute `kubernetes-owner`. Return None for an empty value.

    A malformed value gives an UnknownOwner instead of an exception. Extra spaces are ignored,
    because admins type invitations by hand.
    """
    words = " ".join(text.split())
    if not words:
        return None
    if found := _OWNER.fullmatch(words):
        origin, *rest = found.groups()
        return OwnerAttribute(OwnerOrigin(origin), *rest)
    if found := _INVITATION.fullmatch(words):
        return Invitation(*found.groups())
    return UnknownOwner(words)


def parse_owner(attributes: Mapping[str, Sequence[str]]) -> OwnerValue | None:
    """Parse `kubernetes-owner` from an lldap entry's attributes. Return None if it is not set."""
    values = attributes.get(OWNER_ATTRIBUTE)
    return parse(values[0]) if values else None


def owner_uid(attributes: Mapping[str, Sequence[str]]) -> str | None:
    """Return the owning object's uid from an lldap entry's attributes, or None if it has none.

    The in-memory copy of lldap indexes accounts and groups outside the recycle bin by this uid.
    """
    owner_attr = parse_owner(attributes)
    return owner_attr.uid if isinstance(owner_attr, OwnerAttribute) else None


# The definition of `kubernetes-owner` in lldap's schema. Applications can read it over LDAP.
# Ordinary users cannot set it, but before lldap 0.6.4 they can remove it from their own account.
# The operator restores a removed value from the owning object's signed status, if a key for
# signatures is configured.
SHAPE = AttributeSchema(name=OWNER_ATTRIBUTE, attribute_type=AttributeType.STRING)


class OperatorAttribute:
    """Adds an attribute that the operator needs to lldap's schema. It is thread-safe."""

    def __init__(
        self, client: Client, mirror: Mirror, shape: AttributeSchema, targets: Sequence[Target]
    ) -> None:
        self._client = client
        self._mirror = mirror
        self._shape = shape
        self._targets = targets
        # The lock keeps several threads from adding the same attribute at once.
        self._lock = threading.Lock()

    def ensure(self) -> None:
        """Add the attribute to lldap's user or group schema, wherever it is missing.

        Raises ReasonedError with the reason UnsupportedServer if lldap has an attribute of that
        name with another definition. Errors of the lldap client are raised too.
        """
        if all(map(self._is_on, self._targets)):
            return
        with self._lock:
            missing = [target for target in self._targets if not self._is_on(target)]
            for target in missing:
                self._add(target)

    def _is_on(self, target: Target) -> bool:
        """Return whether lldap's user or group schema (`target`) has the attribute.

        Raises ReasonedError with the reason UnsupportedServer if its definition differs.
        """
        live = self._mirror.attribute(target, self._shape.name)
        if live is not None and live != self._shape:
            values = "list of Strings" if self._shape.is_list else "single String"
            raise fail(
                Reason.UNSUPPORTED_SERVER,
                f"the operator cannot use lldap's attribute {live.name} of {target.name.lower()}s, "
                f"which must be a {values} that users can neither see nor edit. To fix that, "
                f"{webui.delete_from_schema(target.name, live.name)}",
            )
        return live is not None

    def _add(self, target: Target) -> None:
        live = self._shape
        try:
            self._client.add_attribute(target, live)
        except LldapError:
            found = self._client.schema().of(target).get(live.name)
            if found is None:
                raise
            live = found
        self._mirror.put_attribute(target, live)
        self._is_on(target)
