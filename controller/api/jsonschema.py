"""The kinds as JSON schemas, for editors and kubeconform. Rules in CEL are not in them."""

from controller.api.fields import Kind
from controller.api.names import API_VERSION, VERSION
from controller.api.schema import Schema, custom_resource_definition


def file_name(kind: Kind) -> str:
    """The name under which kubeconform and the catalogues of CRDs look for it."""
    return f"{kind.singular}_{VERSION}.json"


def json_schema(kind: Kind) -> Schema:
    """The schema of a whole manifest. It refuses unknown fields, as kubectl does."""
    (version,) = custom_resource_definition(kind)["spec"]["versions"]
    root = _convert(version["schema"]["openAPIV3Schema"], required=True)
    root["properties"] |= {"apiVersion": {"const": API_VERSION}, "kind": {"const": kind.kind}}
    root["required"] = ["apiVersion", "kind", "metadata", "spec"]
    return {"$schema": "http://json-schema.org/draft-07/schema#", "title": kind.kind, **root}


def _convert(openapi: Schema, *, required: bool) -> Schema:
    found = {k: v for k, v in openapi.items() if k != "nullable" and not k.startswith("x-")}
    if not required:  # the API server keeps or drops a null, and refuses none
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
