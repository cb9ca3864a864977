"""Describes the built-in and custom resources that the server serves."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cache, cached_property, lru_cache
from importlib.resources import files

import orjson
import yaml

from sandbox.apiserver.objects import Object, Value
from sandbox.apiserver.schema import Node, compile_schema

CRDS = "customresourcedefinitions.apiextensions.k8s.io"
VERBS = ("create", "delete", "deletecollection", "get", "list", "patch", "update", "watch")
STATUS_VERBS = ("get", "patch", "update")
TYPE_META = {"apiVersion": {"type": "string"}, "kind": {"type": "string"}}


@dataclass(frozen=True, kw_only=True)
class Resource:
    """One API resource in one version. Immutable and thread-safe."""

    group: str
    version: str
    plural: str
    singular: str
    kind: str
    list_kind: str
    namespaced: bool
    custom: bool
    schema: Node
    columns: tuple[Mapping[str, Value], ...] = ()
    short_names: tuple[str, ...] = ()
    categories: tuple[str, ...] = ()
    verbs: tuple[str, ...] = VERBS
    subresources: Mapping[str, Sequence[str]]
    has_generation: bool

    @cached_property
    def api_version(self) -> str:
        """The `apiVersion` of this resource's objects."""
        return f"{self.group}/{self.version}" if self.group else self.version

    @cached_property
    def qualified(self) -> str:
        """The name used in error messages: `plural.group`, or `plural` in the core group."""
        return f"{self.plural}.{self.group}" if self.group else self.plural

    @cached_property
    def storage(self) -> str:
        """The name of this resource's table in the store. Both Event APIs share one table."""
        return "events" if self.plural == "events" and not self.custom else self.qualified

    @cached_property
    def has_status(self) -> bool:
        """Whether status is written through a subresource only."""
        return "status" in self.subresources


# Compiling a schema is slow and the result is immutable, so all servers share cached schemas.


@cache
def _builtin() -> dict[str, Value]:
    """Load `builtin.yaml`. The result is cached, so callers must not modify it."""
    text = files(__package__).joinpath("builtin.yaml").read_text()
    found: dict[str, Value] = yaml.load(text, Loader=yaml.CSafeLoader)
    return found


def _complete_schema(source: Mapping[str, Value]) -> Node:
    """Compile a kind's schema, adding `apiVersion`, `kind` and `metadata`."""
    always = {**TYPE_META, "metadata": _builtin()["metadata"]}
    properties = {**source.get("properties", {}), **always}
    return compile_schema({**source, "type": "object", "properties": properties})


@cache
def builtin_resources() -> tuple[Resource, ...]:
    """Return the resources that are served without a CRD."""
    return tuple(_builtin_resource(each) for each in _builtin()["kinds"])


def _builtin_resource(source: Mapping[str, Value]) -> Resource:
    return Resource(
        group=source["group"],
        version=source["version"],
        plural=source["plural"],
        singular=source["kind"].lower(),
        kind=source["kind"],
        list_kind=source["kind"] + "List",
        namespaced=source["namespaced"],
        custom=False,
        schema=_complete_schema(source["schema"]),
        columns=tuple(source["columns"]),
        short_names=tuple(source.get("shortNames", ())),
        verbs=tuple(source.get("verbs", VERBS)),
        subresources=source.get("subresources", {}),
        has_generation=source.get("hasGeneration", False),
    )


def custom_resources(crd: Object) -> tuple[Resource, ...]:
    """Return a Resource for each served version of a CRD.

    Raise ValueError if a CEL rule does not compile.
    """
    return _resources_of(orjson.dumps(crd["spec"]))


@lru_cache(maxsize=64)
def _resources_of(spec: bytes) -> tuple[Resource, ...]:
    read = orjson.loads(spec)
    return tuple(_custom_resource(read, each) for each in read["versions"] if each["served"])


def _custom_resource(spec: Mapping[str, Value], version: Mapping[str, Value]) -> Resource:
    names = spec["names"]
    has_status = "status" in version.get("subresources", {})
    age = {"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"}
    return Resource(
        group=spec["group"],
        version=version["name"],
        plural=names["plural"],
        singular=names["singular"],
        kind=names["kind"],
        list_kind=names["listKind"],
        namespaced=spec["scope"] == "Namespaced",
        custom=True,
        schema=_complete_schema(version["schema"]["openAPIV3Schema"]),
        columns=tuple(version.get("additionalPrinterColumns") or [age]),
        short_names=tuple(names.get("shortNames", ())),
        categories=tuple(names.get("categories", ())),
        subresources={"status": STATUS_VERBS} if has_status else {},
        has_generation=True,
    )


class ServedResources:
    """The currently served resources, keyed by group, version and plural.

    Any thread may read them, but only one thread at a time may call `serve`.
    """

    def __init__(self) -> None:
        self._served = {
            (each.group, each.version, each.plural): each for each in builtin_resources()
        }

    def of_kind(self, api_version: str, kind: str) -> Resource | None:
        """Return the resource with this apiVersion and kind, or None if it is not served."""
        wanted = (api_version, kind)
        return next((each for each in self.all() if (each.api_version, each.kind) == wanted), None)

    def find(self, group: str, version: str, plural: str) -> Resource | None:
        """Return the resource of a path, or None."""
        return self._served.get((group, version, plural))

    def all(self) -> list[Resource]:
        """Return every resource."""
        return list(self._served.values())

    def serve(self, name: str, crd: Object | None) -> None:
        """Start or update serving the CRD called `name`. Stop serving it if `crd` is None."""
        others = {key: each for key, each in self._served.items() if each.qualified != name}
        resources = custom_resources(crd) if crd else ()
        new = {(each.group, each.version, each.plural): each for each in resources}
        self._served = {**others, **new}
