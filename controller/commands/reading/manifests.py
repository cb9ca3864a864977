"""Classifies the manifests of one file or stream as lldap objects, Secrets or other kinds."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, BinaryIO, Final

from controller.api import API_VERSION, GROUP, KINDS
from controller.commands.reading.arguments import Inputs
from controller.commands.reading.documents import Document, Fields, UnreadableError, read_documents
from controller.commands.reading.files import (
    contains,
    decode_text,
    is_encrypted,
    is_list,
    list_in,
    mapping_in,
    read_bytes,
)
from controller.commands.reading.findings import FileObject, nearest
from controller.commands.reading.kustomizations import FLUX_GROUP
from controller.commands.reading.variables import find_variables, is_substituted
from controller.harness import Resource

_KIND_IS: Final = r"kind[\"']?\s*:\s*[\"']?"
_KINDS: Final = [kind.kind for kind in KINDS]
OUR_KINDS: Final = re.compile(
    rf"{_KIND_IS}(?:{'|'.join(_KINDS)})|{re.escape(GROUP)}\\?/v[0-9]", re.IGNORECASE
)
SECRET_KINDS: Final = re.compile(
    rf"{_KIND_IS}(?:[a-z]{{0,20}}Secret|OnePasswordItem)", re.IGNORECASE
)

_FLUX_PATH: Final = re.compile(r"\bpath[\"']?:[\s\"']*([\w./-]+)")

ENCRYPTED: Final = "the Secret is encrypted"
# Other controllers create a Secret from objects of these kinds. Each value is the spec field whose
# `name` sets the Secret's name. Without that field, the Secret has the name of the object.
_SECRET_MAKERS: Final = {
    "ExternalSecret": "target",
    "VaultStaticSecret": "destination",
    "OnePasswordItem": "",
    "SealedSecret": "",
}


@dataclass(slots=True)
class Manifests:
    """The relevant contents of one file or stream. `hidden_secrets` is keyed as in `Loaded`."""

    name: str
    objects: list[FileObject] = field(default_factory=list)
    secret_manifests: list[FileObject] = field(default_factory=list)
    hidden_secrets: dict[str, str] = field(default_factory=dict)
    broken_secrets: list[str] = field(default_factory=list, repr=False)
    """The raw text of each document that looks like a Secret but cannot be parsed."""
    flux_kustomizations: list[dict[str, Any]] = field(default_factory=list)
    errors: list[tuple[int, str]] = field(default_factory=list)
    embedded: list[int] = field(default_factory=list)
    """The line numbers of documents with lldap objects nested inside, such as Helm values."""


def may_be_ours(file: Path) -> bool:
    """Return whether a file may contain lldap objects, judging by a search of its text.

    Also return True if the file cannot be read.
    """
    try:
        return contains(file, OUR_KINDS)
    except UnreadableError:
        return True


def read_manifests(name: str, source: Path | BinaryIO, inputs: Inputs) -> Manifests:
    """Parse a file or stream and classify its manifests.

    Read errors and syntax errors are not raised, but are collected in the result's `errors`.
    """
    manifests = Manifests(name)
    try:
        for document in read_documents(decode_text(read_bytes(source))):
            for body in _bodies(document, manifests):
                is_named = mapping_in(body, "metadata").get("namespace")
                is_assumed = inputs.is_namespace_assumed and not is_named
                found = FileObject(name, body, _resource(body, inputs.namespace), is_assumed)
                if "${" in document.text and is_substituted(body):
                    _mark_variables(found)
                _sort(found, manifests)
    except UnreadableError as error:
        manifests.errors.append((error.line, str(error)))
    return manifests


def _bodies(document: Document, manifests: Manifests) -> Iterator[Fields]:
    """Yield the Kubernetes objects in a document, expanding a List into its items.

    A syntax error is added to `manifests.errors`. So are other structural problems, such as
    duplicate keys, if the document seems to contain lldap objects.
    """
    value = document.value
    errors = manifests.errors
    if document.error is not None:
        errors.append((document.error.line, str(document.error)))
        if SECRET_KINDS.search(document.text):
            manifests.broken_secrets.append(document.text)
        if FLUX_GROUP in document.text and (path := _FLUX_PATH.search(document.text)):
            # This Flux Kustomization cannot be parsed, so assume that it may change any object
            # that it applies. Recording it with a dummy transformer has that effect.
            manifests.flux_kustomizations.append({"path": path[1], "transformers": ["unknown"]})
        return
    if document.repeated_keys and OUR_KINDS.search(document.text):
        advice = "is there twice: keep one, or write --- between objects"
        errors += [(line, f"{key} {advice}") for line, key in document.repeated_keys]
    if not isinstance(value, Fields):
        if _hides_objects(value):
            why = "this is no object: write each one as a mapping, with --- between them"
            errors.append((document.line, why))
    elif not is_list(value):
        yield value
    else:
        items = [
            _typed(each, value) for each in list_in(value, "items") if isinstance(each, Fields)
        ]
        if OUR_KINDS.search(document.text) and (problem := _list_problem(value, items)):
            errors.append((value.lines["items"], problem))
        yield from items


def _typed(item: Fields, of: Fields) -> Fields:
    """Fill in `kind` and `apiVersion` from the enclosing list if an item has neither.

    For example, the items of an LldapUserList get the kind LldapUser. The items of a plain List
    stay unchanged.
    """
    kind = str(of.get("kind")).removesuffix("List")
    if kind and item and not item.get("kind") and not item.get("apiVersion"):
        item.lines |= dict.fromkeys(("kind", "apiVersion"), min(item.lines.values()))
        item.update(kind=kind, apiVersion=of.get("apiVersion"))
    return item


def _list_problem(value: Fields, items: list[Fields]) -> str | None:
    """Return a reason why kubectl would reject this List's structure, or None if none is found."""
    if value.get("apiVersion") is None or not str(value.get("kind")).endswith("List"):
        return "a list of objects needs apiVersion: v1 and kind: List"
    if not isinstance(value["items"], list) or len(items) < len(value["items"]):
        return "items must be a list, and each of its entries an object"
    if any(map(is_list, items)):
        return "kubectl refuses a List in a List: move its items into the outer List"
    if not all(each.get("kind") for each in items):
        return "each item of a List needs apiVersion and kind"
    return None


def _mark_variables(found: FileObject) -> None:
    for part in ("metadata", "spec"):
        for path, variables in find_variables(found.body.get(part), part):
            found.unknown[path] = ", ".join(variables)


def _sort(found: FileObject, manifests: Manifests) -> None:
    body = found.body
    resource = found.resource
    kind = str(found.body.get("kind"))
    if kind == "Secret" and not is_encrypted(body):
        manifests.secret_manifests.append(found)
    elif kind == "Secret":
        manifests.hidden_secrets[resource.key] = ENCRYPTED
    elif kind in _SECRET_MAKERS:
        name = mapping_in(resource.spec, _SECRET_MAKERS[kind]).get("name") or resource.name
        why = ENCRYPTED if kind == "SealedSecret" else f"the Secret is made from its {kind}"
        manifests.hidden_secrets[f"{resource.namespace}/{name}"] = why
    elif kind == "Kustomization" and str(body.get("apiVersion")).startswith(FLUX_GROUP):
        manifests.flux_kustomizations.append(resource.spec)
    elif not _seems_ours(body):
        manifests.embedded += [found.line_of("")] if _embeds_objects(body) else []
    elif is_encrypted(body):
        why = f"{found} is encrypted: pipe the output of sops --decrypt in"
        manifests.errors.append((found.line_of("sops"), why))
    elif kind in _KINDS:
        manifests.objects.append(found)
    else:
        meant = nearest(kind, _KINDS) or " or ".join(_KINDS)
        manifests.errors.append((found.line_of("kind"), f"{resource.key}: write kind: {meant}"))


def _seems_ours(body: Fields) -> bool:
    """Return whether a manifest seems to be meant as an lldap object.

    Either the kind or the API group is enough, so that a manifest with a typo in `kind` or
    `apiVersion` is reported instead of being ignored.
    """
    return str(body.get("kind")).lower() in {kind.singular for kind in KINDS} or any(
        isinstance(value, str) and value.strip().startswith(f"{GROUP}/v") for value in body.values()
    )


def _embeds_objects(value: object) -> bool:
    """Return whether an lldap object seems to be nested in `value`, as a mapping or a string."""
    if isinstance(value, str):
        return API_VERSION in value and "spec" in value
    if isinstance(value, dict):
        is_object = value.get("apiVersion") == API_VERSION and "spec" in value
        return is_object or any(map(_embeds_objects, value.values()))
    return isinstance(value, list) and any(map(_embeds_objects, value))


def _hides_objects(value: object) -> bool:
    """Return whether a document holds lldap objects as a bare list or string.

    kubectl rejects such a document, because it expects a mapping.
    """
    if isinstance(value, list):
        return any(
            isinstance(item, Fields) and "spec" in item and _seems_ours(item) for item in value
        )
    return isinstance(value, str) and API_VERSION in value


def _resource(body: Fields, namespace: str) -> Resource:
    given = mapping_in(body, "metadata")
    metadata: dict[str, Any] = {
        "name": str(given.get("name") or "?"),
        "namespace": str(given.get("namespace") or namespace),
    }
    for name in ("labels", "annotations"):
        if texts := mapping_in(given, name):
            metadata[name] = {key: str(text or "") for key, text in texts.items()}
    head = {"apiVersion": body.get("apiVersion"), "kind": body.get("kind")}
    return Resource({**head, "metadata": metadata, "spec": mapping_in(body, "spec")})
