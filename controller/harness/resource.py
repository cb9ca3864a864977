"""One object as a handler sees it."""

from typing import Any

Object = dict[str, Any]

_EPOCH = "1970-01-01T00:00:00Z"
_OFF = frozenset({"", "0", "f", "false", "n", "no", "off"})


class Resource:
    """Holds one cached object and a draft of the status to write for it.

    `raw` and `metadata` are shared with the lister and never changed. `status` is this pass's own:
    its values are replaced, never edited in place, so a shallow copy is enough. A Resource is not
    thread-safe.
    """

    __slots__ = ("_recorded", "metadata", "raw", "status")

    def __init__(self, raw: Object) -> None:
        self.refreshed(raw)
        self.status: Object = dict(self._recorded)

    def refreshed(self, raw: Object) -> None:
        """Take the server's answer to a write. The draft of the status stays."""
        self.raw = raw
        self.metadata: Object = raw["metadata"]
        stored: Object = raw.get("status") or {}
        self._recorded = {} if len(stored) == 1 and _is_crd_default(stored) else stored

    @property
    def namespace(self) -> str:
        """Return the object's namespace."""
        return str(self.metadata.get("namespace", ""))

    @property
    def name(self) -> str:
        """Return the object's name."""
        return str(self.metadata["name"])

    @property
    def key(self) -> str:
        """Return `namespace/name`, the object's key in a queue."""
        return f"{self.namespace}/{self.name}"

    @property
    def kind(self) -> str:
        """Return the object's kind."""
        return str(self.raw.get("kind", ""))

    @property
    def uid(self) -> str:
        """Return the uid, which differs from that of an earlier object of the same name."""
        return str(self.metadata["uid"])

    @property
    def generation(self) -> int:
        """Return the generation, which counts the changes of the spec."""
        return int(self.metadata.get("generation", 0))

    @property
    def resource_version(self) -> str:
        """Return the version, which changes with every write. Only compare it for equality."""
        return str(self.metadata["resourceVersion"])

    @property
    def labels(self) -> dict[str, str]:
        """Return the object's labels."""
        return self.metadata.get("labels") or {}

    @property
    def annotations(self) -> dict[str, str]:
        """Return the object's annotations."""
        return self.metadata.get("annotations") or {}

    @property
    def finalizers(self) -> list[str]:
        """Return all finalizers, those of other controllers too."""
        return self.metadata.get("finalizers") or []

    @property
    def owners(self) -> list[Object]:
        """Return the object's owner references."""
        return self.metadata.get("ownerReferences") or []

    @property
    def as_owner(self) -> Object:
        """Return the owner reference for something that is to be deleted with this object."""
        return {
            "apiVersion": self.raw["apiVersion"],
            "kind": self.kind,
            "name": self.name,
            "uid": self.uid,
            "controller": True,
        }

    @property
    def deleting(self) -> bool:
        """Tell whether the object was deleted and finalizers still hold it."""
        return "deletionTimestamp" in self.metadata

    @property
    def created(self) -> str:
        """Return the time of creation in RFC 3339 and whole seconds, which sorts as text."""
        return str(self.metadata.get("creationTimestamp", ""))

    @property
    def recorded(self) -> Object:
        """Return the stored status, which is empty until an operator has written one."""
        return self._recorded

    @property
    def spec(self) -> Object:
        """Return the spec, which is not validated."""
        return self.raw.get("spec") or {}

    def asks_for(self, annotation: str) -> bool:
        """Tell whether the object has this annotation with a value that does not mean "no"."""
        return is_on(self.annotations.get(annotation))

    def __repr__(self) -> str:
        return f"Resource({self.kind} {self.key})"


def is_on(word: str | None) -> bool:
    """Tell whether an annotation like `paused` is on. Any value counts that does not mean "no".

    Both annotations hold the operator back, and somebody who writes "yes" wants that.
    """
    return word is not None and word.strip().casefold() not in _OFF


def _is_crd_default(status: Object) -> bool:
    """Tell whether the only condition is a CRD's placeholder, which is dated 1970."""
    return [each.get("lastTransitionTime") for each in status.get("conditions") or ()] == [_EPOCH]
