"""Creating, replacing, patching and applying objects."""

from __future__ import annotations

from collections.abc import Iterator

import orjson

from sandbox.apiserver import errors
from sandbox.apiserver.authorization import Attributes, Authorizer
from sandbox.apiserver.decoding import (
    media_type,
    normalize,
    read_object,
    undecodable,
    undecodable_patch,
)
from sandbox.apiserver.errors import DecodeError, StatusError, bad_request, quote
from sandbox.apiserver.managedfields import decode
from sandbox.apiserver.messages import Request
from sandbox.apiserver.objects import Object, Value, meta, with_metadata
from sandbox.apiserver.patch import (
    APPLY_PATCH,
    JSON_PATCH,
    MERGE_PATCH,
    STRATEGIC_PATCH,
    PatchError,
    json_patch,
    merge_patch,
)
from sandbox.apiserver.registry import Call, Registry, blank
from sandbox.apiserver.resources import Resource
from sandbox.apiserver.schema import Node, fill_defaults, prune
from sandbox.apiserver.validation import TYPES, type_name

EXPECTED = {
    "object": "map",
    "array": "list",
    "string": "string",
    "boolean": "boolean",
    "integer": "numeric (int or float)",
    "number": "numeric (int or float)",
}
CUSTOM_PATCHES = (JSON_PATCH, MERGE_PATCH, APPLY_PATCH)
BUILTIN_PATCHES = (JSON_PATCH, MERGE_PATCH, STRATEGIC_PATCH, APPLY_PATCH)


class Writes:
    """Handles create, update, patch and apply requests. Thread-safe."""

    def __init__(self, registry: Registry, authorizer: Authorizer) -> None:
        self._registry = registry
        self._authorizer = authorizer

    def carry_out(self, call: Call, request: Request, verb: str) -> tuple[int, Object]:
        """Perform the write, and return the HTTP status and the object, or raise StatusError."""
        content_type = media_type(request.headers.get("content-type", ""))
        if verb == "patch":
            return self._patch(call, request.body, content_type)
        obj = read_object(call.resource, request.body, content_type)
        try:
            obj, unknown = normalize(call.resource, obj)
            obj = call.strategy.decode(obj)
            _tell(call, unknown)
            return self._create(call, obj) if verb == "create" else self._put(call, obj)
        except DecodeError as error:
            raise undecodable(call.resource, error) from None

    def _create(self, call: Call, obj: Object) -> tuple[int, Object]:
        _check_namespace(call, obj)
        return 201, self._registry.create(call.named(meta(obj).get("name", "")), obj)

    def _put(self, call: Call, obj: Object) -> tuple[int, Object]:
        _check_identity(call, obj)
        if call.strategy.creates_on_update and not self._registry.exists(call):
            return self._create(call, with_metadata(obj, resourceVersion=None))
        if call.subresource == "finalize":
            spec = {key: value for key, value in obj["spec"].items() if value}
            return 200, self._registry.update(call, lambda live: {**live, "spec": spec})
        return 200, self._registry.update(call, lambda _: obj, put=True)

    def _patch(self, call: Call, body: bytes, content_type: str) -> tuple[int, Object]:
        accepted = CUSTOM_PATCHES if call.resource.custom else BUILTIN_PATCHES
        if content_type not in accepted:
            raise errors.unsupported_media_type(accepted)
        try:
            parsed: Value = orjson.loads(body)
        except orjson.JSONDecodeError as error:
            raise bad_request(f"error decoding patch: {error}") from None
        fits = isinstance(parsed, list if content_type == JSON_PATCH else dict)
        if not fits:
            raise bad_request("error decoding patch: json: cannot unmarshal it into Go value")
        if content_type == APPLY_PATCH:
            return self._apply(call, parsed)
        patch = json_patch if content_type == JSON_PATCH else merge_patch
        patched: Object = {}

        def change(live: Object) -> Object:
            nonlocal patched
            patched = patch(live, parsed)
            obj, unknown = normalize(call.resource, patched)
            _tell(call, unknown)
            return call.strategy.decode(obj)

        try:
            return 200, self._registry.update(call, change)
        except PatchError:
            raise errors.unprocessable_patch() from None
        except DecodeError as error:
            raise undecodable_patch(patched, error) from None

    def _apply(self, call: Call, applied: Object) -> tuple[int, Object]:
        applied = _checked_apply(call.resource, applied)
        _check_identity(call, applied)
        manager = self._registry.field_manager(call, "Apply")

        def change(live: Object) -> Object:
            patch = _typed(call.resource, applied)
            managed = decode(meta(live).get("managedFields"))
            merged = manager.apply(live, patch, managed, force=call.options.force)
            return call.strategy.decode(fill_defaults(call.resource.schema, merged))

        try:
            if call.subresource or self._registry.exists(call):
                return 200, self._registry.update(call, change, applied=True)
            new = change(blank(call.resource))
            self._check_creation(call, applied)
            version = meta(new).get("resourceVersion") if call.options.dry_run else None
            new = with_metadata(new, name=call.name, resourceVersion=version)
            return 201, self._registry.create(call, new, applied=True)
        except DecodeError as error:
            raise undecodable(call.resource, error) from None

    def _check_creation(self, call: Call, applied: Object) -> None:
        """Raise StatusError unless this server-side apply may create the missing object.

        The user needs the `create` permission, and the applied object must not specify a UID.
        """
        wanted = Attributes(
            verb="create",
            group=call.resource.group,
            resource=call.resource.plural,
            namespace=call.namespace,
            name=call.name,
        )
        self._authorizer.check(call.user, call.resource, wanted)
        uid = meta(applied).get("uid")
        if uid:
            message = (
                f"uid mismatch: the provided object specified uid {uid}, "
                "and no existing object was found"
            )
            raise errors.conflict(call.resource, call.name, message)


def _tell(call: Call, unknown: list[str]) -> None:
    """Reject, warn about or ignore unknown fields, as the request's `fieldValidation` says."""
    problems = [f"unknown field {quote(path)}" for path in unknown]
    if problems and call.options.validation == "Strict":
        raise DecodeError(f"strict decoding error: {', '.join(problems)}")
    if call.options.validation == "Warn":
        call.warnings.extend(problems)


def _check_namespace(call: Call, obj: Object) -> None:
    if meta(obj).get("namespace", call.namespace) != call.namespace:
        raise bad_request(
            "the namespace of the provided object does not match the namespace sent on the request"
        )


def _check_identity(call: Call, obj: Object) -> None:
    name = meta(obj).get("name", call.name)
    if name != call.name:
        raise bad_request(
            f"the name of the object ({name}) does not match the name on the URL ({call.name})"
        )
    _check_namespace(call, obj)


def _checked_apply(resource: Resource, applied: Object) -> Object:
    """Return the object of an apply, with metadata. Raises StatusError 400."""
    api_version = applied.get("apiVersion") or ""
    kind = applied.get("kind") or ""
    if (api_version, kind) != (resource.api_version, resource.kind):
        shown = api_version if "/" in api_version else f"/{api_version}"
        raise bad_request(f"invalid object type: {shown}, Kind={kind}")
    applied = {**applied, "metadata": applied.get("metadata") or {}}
    if meta(applied).get("managedFields"):
        raise bad_request("metadata.managedFields must be nil")
    return applied


def _typed(resource: Resource, applied: Object) -> Object:
    """Check an applied object against the schema's types, and return it normalized.

    A mismatch raises StatusError 500 without a reason, because kube-apiserver does not report it as
    a client error.
    """
    problems = list(_problems(resource.schema, applied, ""))
    if not problems:
        found: Object = prune(resource.schema, applied, "", lambda _: None)
        return found
    told = problems[0] if len(problems) == 1 else "\n  ".join(("errors:", *problems))
    gvk = f"{resource.group}/{resource.version}, Kind={resource.kind}"
    about = f"{meta(applied).get('namespace', '')}/{meta(applied).get('name', '')}; {gvk}"
    raise StatusError(500, "", f"failed to create typed patch object ({about}): {told}")


def _problems(node: Node, value: Value, path: str) -> Iterator[str]:
    """Yield a message for each unknown field, wrong type and missing or duplicate list key."""
    if isinstance(value, dict) and node.type == "object" and not node.open:
        for key, each in value.items():
            below = node.child(key)
            if below is None:
                yield f"{path}.{key}: field not declared in schema"
            else:
                yield from _problems(below, each, f"{path}.{key}")
    elif value is not None and node.type and not _fits(node.type, value):
        yield f"{path}: expected {EXPECTED[node.type]}, got {type_name(value)}"
    elif isinstance(value, list) and node.items is not None:
        keys = {node.key_of(each) for each in value} - {None}
        if node.list_type == "map" and len(keys) < len(value):
            yield f"{path}: an element omits all key fields, or has the key of another"
        for i, each in enumerate(value):
            yield from _problems(node.items, each, f"{path}[{i}]")


def _fits(kind: str, value: Value) -> bool:
    """Return whether `value` has the schema type `kind`. Any number counts as an integer."""
    if isinstance(value, bool) or kind == "boolean":
        return isinstance(value, bool) and kind == "boolean"
    return isinstance(value, TYPES["number" if kind == "integer" else kind])
