"""Serves the discovery, OpenAPI, version and health endpoints."""

from __future__ import annotations

from collections.abc import Iterable

from sandbox.apiserver.messages import TEXT, Request, Response, answer
from sandbox.apiserver.objects import Object
from sandbox.apiserver.resources import Resource

METADATA = "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"
HEALTH = {"healthz", "livez", "readyz"}
# This is the Kubernetes release that the server imitates.
VERSION = {"major": "1", "minor": "37", "gitVersion": "v1.37.2"}


def answer_of(request: Request, resources: Iterable[Resource]) -> Response | None:
    """Return the response for a non-resource path, or None if the path is unknown."""
    path = request.path.strip("/")
    if path in HEALTH:
        return Response(200, b"ok", TEXT)
    by_path: dict[str, list[Resource]] = {}
    for resource in sorted(resources, key=lambda each: (each.group, each.plural)):
        by_path.setdefault(_path(resource), []).append(resource)
    body = _document(path, by_path)
    return None if body is None else answer(200, body)


def _path(resource: Resource) -> str:
    return f"{'apis' if resource.group else 'api'}/{resource.api_version}"


def _document(path: str, by_path: dict[str, list[Resource]]) -> Object | None:
    if path == "version":
        return VERSION
    if path == "api":
        return {"kind": "APIVersions", "versions": ["v1"], "serverAddressByClientCIDRs": []}
    if path.split("/", maxsplit=1)[0] == "apis" and path.count("/") < 2:
        groups = [_group(found[0]) for each, found in by_path.items() if each != "api/v1"]
        return _groups_document(path.partition("/")[2], groups)
    if path == "openapi/v3":
        return {"paths": {each: {"serverRelativeURL": f"/{path}/{each}"} for each in by_path}}
    found = by_path.get(path.removeprefix("openapi/v3/"))
    if found is None:
        return None
    return _openapi(found) if path.startswith("openapi") else _resource_list(found)


def _groups_document(name: str, groups: list[Object]) -> Object | None:
    """Return the APIGroup called `name`, or the APIGroupList if `name` is empty."""
    if not name:
        return {"kind": "APIGroupList", "apiVersion": "v1", "groups": groups}
    head = {"kind": "APIGroup", "apiVersion": "v1"}
    return next(({**head, **group} for group in groups if group["name"] == name), None)


def _group(resource: Resource) -> Object:
    """Return the discovery entry of the resource's API group, assuming a single version."""
    version = {"groupVersion": resource.api_version, "version": resource.version}
    return {"name": resource.group, "versions": [version], "preferredVersion": version}


def _resource_list(resources: list[Resource]) -> Object:
    head = {"kind": "APIResourceList", "apiVersion": "v1"}
    listed = [entry for resource in resources for entry in _entries(resource)]
    return {**head, "groupVersion": resources[0].api_version, "resources": listed}


def _entries(resource: Resource) -> list[Object]:
    common = {"namespaced": resource.namespaced, "kind": resource.kind}
    main = {
        **common,
        "name": resource.plural,
        "singularName": resource.singular,
        "verbs": resource.verbs,
        "shortNames": resource.short_names,
        "categories": resource.categories,
    }
    below = [
        {**common, "name": f"{resource.plural}/{name}", "singularName": "", "verbs": verbs}
        for name, verbs in resource.subresources.items()
    ]
    return [main, *below]


def _openapi(resources: list[Resource]) -> Object:
    metadata = resources[0].schema.properties["metadata"].source
    return {
        "openapi": "3.0.0",
        "info": {"title": "Kubernetes", "version": VERSION["gitVersion"]},
        "paths": dict(_operations(each) for each in resources),
        "components": {"schemas": {METADATA: metadata, **dict(map(_schema, resources))}},
    }


def _gvk(resource: Resource) -> Object:
    return {"group": resource.group, "version": resource.version, "kind": resource.kind}


def _operations(resource: Resource) -> tuple[str, Object]:
    """Return the resource's OpenAPI path and its PATCH operation.

    kubectl reads this operation to find out whether the server supports `fieldValidation`.
    """
    scope = "/namespaces/{namespace}" if resource.namespaced else ""
    parameters = [{"name": "fieldValidation", "in": "query", "schema": {"type": "string"}}]
    patch = {"parameters": parameters, "x-kubernetes-group-version-kind": _gvk(resource)}
    return f"/{_path(resource)}{scope}/{resource.plural}/{{name}}", {"patch": patch}


def _schema(resource: Resource) -> tuple[str, Object]:
    source = dict(resource.schema.source)
    reference = {"allOf": [{"$ref": f"#/components/schemas/{METADATA}"}]}
    source["properties"] = {**source["properties"], "metadata": reference}
    source["x-kubernetes-group-version-kind"] = [_gvk(resource)]
    return f"{resource.group}.{resource.version}.{resource.kind}", source
