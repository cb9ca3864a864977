"""Defines `Resource`, the wrapper in which a handler receives a Kubernetes object."""

from typing import Any

Object = dict[str, Any]

_EPOCH = "1970-01-01T00:00:00Z"
_OFF = frozenset({"", "0", "f", "false", "n", "no", "off"})


class Resource:
    """A Kubernetes object, together with the status that the current reconcile will write.

    `raw` and `metadata` may be shared with the informer cache, and must not be modified. `status`
    is a shallow copy of the stored status, so replace its values instead of editing them in place.
    A Resource is not thread-safe.
    """

    __slots__ = ("_recorded", "is_finalized", "metadata", "raw", "status")

    def __init__(self, raw: Object) -> None:
        self.refreshed(raw)
        self.status: Object = dict(self._recorded)
        self.is_finalized = False
        """Whether this reconcile has finished a deletion, except for removing the finalizer."""

    def refreshed(self, raw: Object) -> None:
        """Switch to a newer version of the object from the API server, keeping `self.status`."""
        self.raw = raw
        self.metadata: Object = raw["metadata"]
        stored: Object = raw.get("status") or {}
        self._recorded = {} if len(stored) == 1 and _is_crd_default(stored) else stored

    @property
    def namespace(self) -> str:
        """The object's namespace, or "" if it has none."""
        return str(self.metadata.get("namespace", ""))

    @property
    def name(self) -> str:
        """The object's name."""
        return str(self.metadata["name"])

    @property
    def key(self) -> str:
        """The object's `namespace/name`, which is the work queue key of a namespaced object."""
        return f"{self.namespace}/{self.name}"

    @property
    def kind(self) -> str:
        """The object's kind."""
        return str(self.raw.get("kind", ""))

    @property
    def uid(self) -> str:
        """The object's uid, which distinguishes it from an earlier object with the same name."""
        return str(self.metadata["uid"])

    @property
    def generation(self) -> int:
        """The object's `metadata.generation`, which increases when the spec changes."""
        return int(self.metadata.get("generation", 0))

    @property
    def resource_version(self) -> str:
        """The object's resourceVersion. It is opaque, so compare it only for equality."""
        return str(self.metadata["resourceVersion"])

    @property
    def labels(self) -> dict[str, str]:
        """The object's labels."""
        return self.metadata.get("labels") or {}

    @property
    def annotations(self) -> dict[str, str]:
        """The object's annotations."""
        return self.metadata.get("annotations") or {}

    @property
    def finalizers(self) -> list[str]:
        """The object's finalizers, including those of other controllers."""
        return self.metadata.get("finalizers") or []

    @property
    def owners(self) -> list[Object]:
        """The object's owner references."""
        return self.metadata.get("ownerReferences") or []

    @property
    def as_owner(self) -> Object:
        """An owner reference to this object, for dependents that are garbage-collected with it."""
        return {
            "apiVersion": self.raw["apiVersion"],
            "kind": self.kind,
            "name": self.name,
            "uid": self.uid,
            "controller": True,
        }

    @property
    def deleting(self) -> bool:
        """Whether the object is being deleted, which means that it has a deletionTimestamp."""
        return "deletionTimestamp" in self.metadata

    @property
    def created(self) -> str:
        """The object's creationTimestamp. These RFC 3339 strings sort in chronological order."""
        return str(self.metadata.get("creationTimestamp", ""))

    @property
    def recorded(self) -> Object:
        """The status as last received from the API server, without any unwritten changes.

        It is empty if the object has no status, or only the CRD's default status.
        """
        return self._recorded

    @property
    def spec(self) -> Object:
        """The object's spec as a plain dictionary, which this class does not validate."""
        return self.raw.get("spec") or {}

    def asks_for(self, annotation: str) -> bool:
        """Return whether `annotation` is set to a value other than "", "false", "no" and so on."""
        return is_on(self.annotations.get(annotation))

    def __repr__(self) -> str:
        return f"Resource({self.kind} {self.key})"


def is_on(word: str | None) -> bool:
    """Return whether the value of a pause or dry-run annotation switches that mode on.

    Any value counts as on, except "", "false", "no" and the like. Both modes hold back changes to
    the external system, so on is the safe reading of an unexpected value.
    """
    return word is not None and word.strip().casefold() not in _OFF


def _is_crd_default(status: Object) -> bool:
    """Return whether the only condition in the status is the CRD's default, which is dated 1970."""
    return [each.get("lastTransitionTime") for each in status.get("conditions") or ()] == [_EPOCH]
