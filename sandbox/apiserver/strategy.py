"""What a kind does by itself on a write: defaults, validation, how it is shown."""

from __future__ import annotations

import base64
import binascii
import re
from collections.abc import Iterator

from sandbox.apiserver import metadata, validation
from sandbox.apiserver.errors import (
    Cause,
    DecodeError,
    forbidden_value,
    invalid_value,
    quote,
    required,
)
from sandbox.apiserver.objects import Object, Value, meta, with_metadata
from sandbox.apiserver.resources import CRDS, Resource, custom_resources
from sandbox.apiserver.schema import fill_defaults, prune

DATA_KEY = re.compile(r"[-._a-zA-Z0-9]+", re.ASCII)
MICRO_TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}(Z|[+-]\d\d:\d\d)", re.ASCII)
CLEANUP = "customresourcecleanup.apiextensions.k8s.io"


class Strategy:
    """A built-in kind of which nothing is special. Has no state; any thread."""

    allows_blind_update = False  # a PUT without resourceVersion
    creates_on_update = False
    label_name = False
    deletion_finalizers: tuple[str, ...] = ()  # what holds each object when it is deleted

    def decode(self, obj: Object) -> Object:
        """Return the object that a body means. Raises DecodeError."""
        return obj

    def prepare(self, new: Object, old: Object | None) -> Object:  # noqa: ARG002
        """Return the object with what the kind fills in."""
        return new

    def validate(self, resource: Resource, new: Object, old: Object | None) -> list[Cause]:
        """All that is wrong with a new object, or with one that was `old` before."""
        causes = metadata.validate(new, old, custom=resource.custom, label=self.label_name)
        return [*causes, *self.check(new, old)]

    def check(self, new: Object, old: Object | None) -> Iterator[Cause]:
        """What is wrong besides the metadata."""
        del new, old
        yield from ()

    def load(self, resource: Resource, stored: Object) -> Object:  # noqa: ARG002
        """Return a stored object as this version shows it."""
        return stored


class CustomStrategy(Strategy):
    """The kinds of CRDs: what the schema says."""

    def load(self, resource: Resource, stored: Object) -> Object:
        """Return a stored object by the present schema, which may be newer or older than it.

        Defaults are filled in. Fields of the status that the schema no longer has are left out.
        """
        status, node = stored.get("status"), resource.schema.properties.get("status")
        if status and node and not status.keys() <= node.properties.keys():
            stored = {**stored, "status": prune(node, status, "status", lambda _path: None)}
        shown: Object = fill_defaults(resource.schema, stored)
        return shown

    def validate(self, resource: Resource, new: Object, old: Object | None) -> list[Cause]:
        """See Strategy."""
        return validation.validate(resource.schema, new, old, super().validate(resource, new, old))


class CrdStrategy(Strategy):
    """CRDs: names filled in, accepted at once, refused when something does not compile."""

    deletion_finalizers = (CLEANUP,)

    def prepare(self, new: Object, old: Object | None) -> Object:
        """See Strategy."""
        spec = new.get("spec", {})
        names = spec.get("names", {})
        kind = names.get("kind", "")
        filled = {"singular": kind.lower(), "listKind": f"{kind}List", **names}
        new = {**new, "spec": {"conversion": {"strategy": "None"}, **spec, "names": filled}}
        if old is not None:
            return {**new, "status": old["status"]}
        accepted = [
            {"type": name, "status": "True", "reason": "InitialNamesAccepted"}
            for name in ("NamesAccepted", "Established")
        ]
        stored = [each["name"] for each in spec.get("versions", ()) if each.get("storage")]
        status = {"conditions": accepted, "acceptedNames": filled, "storedVersions": stored}
        return {**new, "status": status}

    def check(self, new: Object, old: Object | None) -> Iterator[Cause]:
        """See Strategy."""
        del old
        spec = new["spec"]
        if meta(new).get("name") != f"{spec['names'].get('plural')}.{spec.get('group')}":
            message = 'must be spec.names.plural+"."+spec.group'
            yield invalid_value("metadata.name", meta(new).get("name", ""), message)
            return
        try:
            custom_resources(new)
        except (ValueError, KeyError) as error:
            yield invalid_value("spec.versions[0].schema.openAPIV3Schema", "", str(error))


class SecretStrategy(Strategy):
    """Secrets: stringData, base64, immutability."""

    allows_blind_update = True

    def decode(self, obj: Object) -> Object:
        """See Strategy."""
        data = {key: value or "" for key, value in (obj.get("data") or {}).items()}
        try:
            for value in data.values():
                base64.b64decode(value, validate=True)
        except binascii.Error as error:
            raise DecodeError(f"illegal base64 data: {error}") from None
        for key, value in (obj.get("stringData") or {}).items():
            data[key] = base64.b64encode(value.encode()).decode()
        decoded = {key: value for key, value in obj.items() if key not in {"stringData", "data"}}
        return {**decoded, "data": data} if data else decoded

    def check(self, new: Object, old: Object | None) -> Iterator[Cause]:
        """See Strategy."""
        for key in new.get("data", {}):
            if not DATA_KEY.fullmatch(key):
                yield invalid_value(f"data[{key}]", key, "a valid config key must be a file's name")
        if old is None:
            return
        if new.get("type") != old.get("type"):
            yield invalid_value("type", new.get("type"), "field is immutable")
        if old.get("immutable"):
            for field in ("immutable", "data"):
                if new.get(field) != old.get(field):
                    yield forbidden_value(field, "field is immutable when `immutable` is set")


class NamespaceStrategy(Strategy):
    """Namespaces: their own label, the finalizer of the server, the phase."""

    allows_blind_update = True
    label_name = True

    def prepare(self, new: Object, old: Object | None) -> Object:
        """See Strategy."""
        name = new["metadata"].get("name", "")
        labels = {**new["metadata"].get("labels", {}), "kubernetes.io/metadata.name": name}
        spec = {"finalizers": ["kubernetes"]} if old is None else old["spec"]
        status = {"phase": "Active"} if old is None else new["status"]
        return {**with_metadata(new, labels=labels), "spec": spec, "status": status}


class LeaseStrategy(Strategy):
    """Leases: the lock of leader election."""

    creates_on_update = True

    def decode(self, obj: Object) -> Object:
        """See Strategy."""
        check_micro_times(obj["spec"].get("acquireTime"), obj["spec"].get("renewTime"))
        return obj

    def check(self, new: Object, old: Object | None) -> Iterator[Cause]:
        """See Strategy."""
        del old
        seconds = new["spec"].get("leaseDurationSeconds", 1)
        if seconds < 1:
            yield invalid_value("spec.leaseDurationSeconds", seconds, "must be greater than 0")


def check_micro_times(*values: Value) -> None:
    """Raises DecodeError for what is no time with six decimals, as the parser of Go does."""
    for value in values:
        if value is not None and not MICRO_TIME.fullmatch(str(value)):
            layout = "2006-01-02T15:04:05.000000Z07:00"
            raise DecodeError(f'parsing time {quote(value)} as "{layout}": cannot parse it')


# events.k8s.io/v1, as events are stored → core/v1
CORE_NAMES = {
    "regarding": "involvedObject",
    "note": "message",
    "reportingController": "reportingComponent",
}
# What a new event must have, and how long it can be.
LIMITS = {"reportingController": 128, "reportingInstance": 128, "action": 128, "reason": 128}
MAX_NOTE = 1024


class EventStrategy(Strategy):
    """Events, one object under two groups."""

    allows_blind_update = True

    def decode(self, obj: Object) -> Object:
        """See Strategy."""
        check_micro_times(obj.get("eventTime"), obj.get("series", {}).get("lastObservedTime"))
        return obj

    def load(self, resource: Resource, stored: Object) -> Object:
        """See Strategy."""
        if resource.group:
            return stored
        renamed = {CORE_NAMES.get(key, key): value for key, value in stored.items()}
        return {**renamed, "apiVersion": "v1"}

    def check(self, new: Object, old: Object | None) -> Iterator[Cause]:
        """See Strategy."""
        regarded = new.get("regarding", {}).get("namespace")
        if not regarded and meta(new)["namespace"] != "default":  # what has no namespace
            yield invalid_value("involvedObject.namespace", "", "does not match event.namespace")
        if old is None:
            yield from _new_event(new)
            return
        for name in (new.keys() | old.keys()) - {"metadata", "series"}:
            if new.get(name) != old.get(name):
                yield invalid_value(name, new.get(name, ""), "field is immutable")


def _new_event(event: Object) -> Iterator[Cause]:
    if event.get("eventTime") is None:
        yield required("eventTime")
    for name, limit in LIMITS.items():
        if not event.get(name):
            yield required(name)
        elif len(event[name]) > limit:
            yield invalid_value(name, "", f"can have at most {limit} characters")
    if len(event.get("note", "")) > MAX_NOTE:
        yield invalid_value("message", "", f"can have at most {MAX_NOTE} characters")
    if event.get("type") not in {"Normal", "Warning"}:
        yield invalid_value("type", "", f"has invalid value: {event.get('type', '')}")
    if "series" in event and event["series"].get("count", 0) < 2:
        yield invalid_value("series.count", "", "should be at least 2")


STRATEGIES: dict[str, Strategy] = {
    "namespaces": NamespaceStrategy(),
    "secrets": SecretStrategy(),
    "events": EventStrategy(),
    "events.events.k8s.io": EventStrategy(),
    "leases.coordination.k8s.io": LeaseStrategy(),
    CRDS: CrdStrategy(),
}
CUSTOM, PLAIN = CustomStrategy(), Strategy()


def strategy_of(resource: Resource) -> Strategy:
    """What stands behind a resource."""
    return CUSTOM if resource.custom else STRATEGIES.get(resource.qualified, PLAIN)
