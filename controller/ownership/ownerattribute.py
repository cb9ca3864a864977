"""The mark: the attribute by which lldap itself says which object an account belongs to.

It stands on users and groups, is written in the creating call or as the first write of an
adoption, and survives the loss of any status. Its value is
`<created|adopted> <cluster> <instance> <namespace>/<name> <uid>`; a lldap administrator may write
`invite <instance> <namespace>/<name>` by hand.
"""

import enum
import functools
import re
import threading
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from controller.api import MARK_ATTRIBUTE, webui
from controller.api.reasons import Reason
from controller.harness import fail
from lldap import AttributeSchema, AttributeType, Client, LldapError, Mirror, Target

_WORD, _KEY = "([^/ ]+)", "([^/ ]+)/([^/ ]+)"
_MARK: Final = re.compile(f"(created|adopted) {_WORD} {_WORD} {_KEY} {_WORD}")
_INVITATION: Final = re.compile(f"invite {_WORD} {_KEY}")


class Origin(enum.StrEnum):
    """How an account came under an object: the first word of the mark."""

    CREATED = "created"
    ADOPTED = "adopted"

    @property
    def status_word(self) -> str:
        """Return the word that status.origin uses."""
        return self.value.capitalize()


@dataclass(frozen=True, slots=True)
class OwnerAttribute:
    """A mark that an operator wrote."""

    origin: Origin
    cluster: str
    instance: str
    namespace: str
    name: str
    uid: str

    def __str__(self) -> str:
        return f"{self.origin} {self.cluster} {self.instance} {self.key} {self.uid}"

    @property
    def key(self) -> str:
        """Return the object's `namespace/name`."""
        return f"{self.namespace}/{self.name}"


@dataclass(frozen=True, slots=True)
class Invitation:
    """A mark that keeps an entry without an owner for one object."""

    instance: str
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"invite {self.instance} {self.key}"

    @property
    def key(self) -> str:
        """Return the object's `namespace/name`."""
        return f"{self.namespace}/{self.name}"


@dataclass(frozen=True, slots=True)
class UnknownOwner:
    """A value that is not understood. It counts as the mark of another owner."""

    text: str

    def __str__(self) -> str:
        return self.text


OwnerValue = OwnerAttribute | Invitation | UnknownOwner


@functools.lru_cache(maxsize=1024)  # A reconcile asks for the same few values again and again.
def parse(text: str) -> OwnerValue | None:
    """Read one value of the mark attribute; nothing is raised, the empty text is no mark.

    People type invitations: spaces too many do not count.
    """
    words = " ".join(text.split())
    if not words:
        return None
    if found := _MARK.fullmatch(words):
        origin, *rest = found.groups()
        return OwnerAttribute(Origin(origin), *rest)
    if found := _INVITATION.fullmatch(words):
        return Invitation(*found.groups())
    return UnknownOwner(words)


def parse_owner(attributes: Mapping[str, Sequence[str]]) -> OwnerValue | None:
    """Return the mark among the attributes of a user or a group of lldap."""
    values = attributes.get(MARK_ATTRIBUTE)
    return parse(values[0]) if values else None


def owner_uid(attributes: Mapping[str, Sequence[str]]) -> str | None:
    """Return the uid in the mark, by which the cache finds the entries of an object."""
    owner_attr = parse_owner(attributes)
    return owner_attr.uid if isinstance(owner_attr, OwnerAttribute) else None


# People cannot edit it, but LDAP shows it. If they remove it, the signed status brings it back.
SHAPE = AttributeSchema(name=MARK_ATTRIBUTE, attribute_type=AttributeType.STRING)


class OperatorAttribute:
    """Makes sure that lldap's schema has an attribute of the operator's. It is thread-safe."""

    def __init__(
        self, client: Client, mirror: Mirror, shape: AttributeSchema, targets: Sequence[Target]
    ) -> None:
        self._client = client
        self._mirror = mirror
        self._shape = shape
        self._targets = targets
        self._lock = threading.Lock()  # one thread adds it, the others wait for that

    def ensure(self) -> None:
        """Add what is missing.

        Raises ReasonedError UnsupportedServer where one of another shape is in the way, and what
        lldap raises.
        """
        if all(map(self._is_on, self._targets)):
            return
        with self._lock:
            missing = [target for target in self._targets if not self._is_on(target)]
            for target in missing:
                self._add(target)

    def _is_on(self, target: Target) -> bool:
        """Tell whether the target has the attribute. Raises UnsupportedServer for a wrong shape."""
        live = self._mirror.attribute(target, self._shape.name)
        if live is not None and live != self._shape:
            values = "list of Strings" if self._shape.is_list else "single String"
            raise fail(
                Reason.UNSUPPORTED_SERVER,
                f"lldap has an attribute {live.name} of {target.name.lower()}s that is not a "
                f"{values}, neither visible nor editable: the operator cannot note what it "
                f"manages. To fix that, {webui.delete_from_schema(target.name, live.name)}",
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
