"""Converts the CRDs to JSON schemas for editors and kubeconform, omitting the CEL rules."""

from controller.api.fields import Kind
from controller.api.names import API_VERSION, VERSION
from controller.api.schema import Schema, custom_resource_definition


def file_name(kind: Kind) -> str:
    """Return the file name that kubeconform and CRD catalogues expect for the kind's schema."""
    return f"{kind.singular}_{VERSION}.json"


def json_schema(kind: Kind) -> Schema:
    """Return the JSON schema of a whole manifest. It refuses unknown fields, except in metadata."""
    (version,) = custom_resource_definition(kind)["spec"]["versions"]
    root = _convert(version["schema"]["openAPIV3Schema"], required=True)
    root["properties"] |= {"apiVersion": {"const": API_VERSION}, "kind": {"const": kind.kind}}
    root["required"] = ["apiVersion", "kind", "metadata", "spec"]
    return {"$schema": "http://json-schema.org/draft-07/schema#", "title": kind.kind, **root}


def _convert(openapi: Schema, *, required: bool) -> Schema:
    found = {k: v for k, v in openapi.items() if k != "nullable" and not k.startswith("x-")}
    # Allow null in an optional field, because the API server either stores or drops such a null.
    if not required:
        found["type"] = [found["type"], "null"]
        if "enum" in found:
            found["enum"] = [*found["enum"], None]
    if openapi.get("x-kubernetes-list-type") == "set":
        found["uniqueItems"] = True
    for inner in found.keys() & {"items", "additionalProperties"}:
        found[inner] = _convert(found[inner], required=True)
    if "properties" in found:
        found["additionalProperties"] = False
        found["properties"] = {
            name: _convert(field, required=name in found.get("required", ()))
            for name, field in found["properties"].items()
        }
    return found
