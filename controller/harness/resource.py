"""One object as a handler sees it."""

from typing import Any

Object = dict[str, Any]

_EPOCH = "1970-01-01T00:00:00Z"
_OFF = frozenset({"", "0", "f", "false", "n", "no", "off"})


class Resource:
    """What the lister holds of one object, and a draft of the status to write for it.

    `raw` and `metadata` are shared with the lister and never changed. `status` is this pass's own:
    its values are replaced, never edited in place, so a shallow copy is enough. One thread.
    """

    __slots__ = ("metadata", "raw", "status")

    def __init__(self, raw: Object) -> None:
        self.raw = raw
        self.metadata: Object = raw["metadata"]
        self.status: Object = dict(self.recorded)

    def refreshed(self, raw: Object) -> None:
        """Take the server's answer to a write. The draft of the status stays."""
        self.raw = raw
        self.metadata = raw["metadata"]

    @property
    def namespace(self) -> str:
        """Its namespace."""
        return str(self.metadata.get("namespace", ""))

    @property
    def name(self) -> str:
        """Its name there."""
        return str(self.metadata["name"])

    @property
    def key(self) -> str:
        """`namespace/name`, as the queues have it."""
        return f"{self.namespace}/{self.name}"

    @property
    def kind(self) -> str:
        """Its kind."""
        return str(self.raw.get("kind", ""))

    @property
    def uid(self) -> str:
        """Differs from that of an earlier object of the same name."""
        return str(self.metadata["uid"])

    @property
    def generation(self) -> int:
        """Counts the changes of its spec."""
        return int(self.metadata.get("generation", 0))

    @property
    def resource_version(self) -> str:
        """Changes with every write. Only equality means something."""
        return str(self.metadata["resourceVersion"])

    @property
    def labels(self) -> dict[str, str]:
        """Its labels."""
        return self.metadata.get("labels") or {}

    @property
    def annotations(self) -> dict[str, str]:
        """Its annotations."""
        return self.metadata.get("annotations") or {}

    @property
    def finalizers(self) -> list[str]:
        """Everybody's finalizers."""
        return self.metadata.get("finalizers") or []

    @property
    def owners(self) -> list[Object]:
        """References to the objects that it goes with."""
        return self.metadata.get("ownerReferences") or []

    @property
    def as_owner(self) -> Object:
        """The reference of what goes with this object of ours."""
        return {
            "apiVersion": self.raw["apiVersion"],
            "kind": self.kind,
            "name": self.name,
            "uid": self.uid,
            "controller": True,
        }

    @property
    def deleting(self) -> bool:
        """Whether somebody has deleted it and finalizers still hold it."""
        return "deletionTimestamp" in self.metadata

    @property
    def created(self) -> str:
        """RFC 3339 in whole seconds, which sorts as text."""
        return str(self.metadata.get("creationTimestamp", ""))

    @property
    def recorded(self) -> Object:
        """The status as the server has it; none before an operator has written one."""
        status: Object = self.raw.get("status") or {}
        return {} if len(status) == 1 and _is_crd_default(status) else status

    @property
    def spec(self) -> Object:
        """The spec, not validated."""
        return self.raw.get("spec") or {}

    def asks_for(self, annotation: str) -> bool:
        """See `is_on`."""
        return is_on(self.annotations.get(annotation))

    def __repr__(self) -> str:
        return f"Resource({self.kind} {self.key})"


def is_on(word: str | None) -> bool:
    """Whether an annotation like `paused` is on: with any value that does not mean "no".

    Both annotations hold the operator back, and somebody who writes "yes" wants that.
    """
    return word is not None and word.strip().casefold() not in _OFF


def _is_crd_default(status: Object) -> bool:
    """Whether its conditions are the placeholder that a CRD can give: one, dated 1970."""
    return [each.get("lastTransitionTime") for each in status.get("conditions") or ()] == [_EPOCH]
