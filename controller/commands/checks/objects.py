"""Checks manifests offline for mistakes that the API server would refuse.

It also warns about fields, labels and annotations that the operator would ignore.
"""

import re
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator
from typing import Any, Final

import orjson

from controller.api import API_VERSION, GROUP, INSTANCE_LABEL, LLDAP_USER
from controller.api.address import describe_undeliverable
from controller.api.fields import Array, Object, Type
from controller.api.ignored import find_ignored_user_fields
from controller.api.names import METADATA, SUCCESSOR_ANNOTATION
from controller.api.specs import find_violations
from controller.commands.reading.files import mapping_in
from controller.commands.reading.findings import FileObject, ManifestFindings, nearest
from controller.commands.reading.loading import KINDS_BY_NAME, Loaded
from controller.configuration import values
from controller.ownership.transfer import successor_key

# This is etcd's default limit for the size of a request, and therefore of a stored object.
MAX_STORED_BYTES: Final = 1536 * 2**10
MAX_ANNOTATION_BYTES: Final = 256 * 2**10

_TOP: Final = ("apiVersion", "kind", "metadata", "spec", "status")
_METADATA: Final = {
    **dict.fromkeys(("name", "generateName", "namespace", "uid", "resourceVersion"), str),
    **dict.fromkeys(("selfLink", "creationTimestamp", "deletionTimestamp"), str),
    **dict.fromkeys(("generation", "deletionGracePeriodSeconds"), int),
    **dict.fromkeys(("labels", "annotations"), dict),
    **dict.fromkeys(("finalizers", "ownerReferences", "managedFields"), list),
}
_TYPES: Final = {str: "text: put it in quotes", int: "a number", dict: "an object", list: "a list"}
_WORD: Final = re.compile(r"[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?")
_WORD_RULE: Final = "at most 63 letters, digits, -, _ and ., with a letter or digit at both ends"
# Users may expect these fields from other tools, but the CRDs do not have them. Each value is the
# advice that is shown for the unknown field.
_ELSEWHERE: Final = {
    "spec.password": "put the password into a Secret, and name that in passwordSecretRef",
    "spec.members": "name the group in spec.groups of each user",
}
# A name that resembles one of these fields can mean its opposite, as `excludeGroups` does. Renaming
# such a field would give a valid manifest with the wrong effect, so the advice explains the field.
_MEANINGS: Final = {
    "disabled": "disabled: true locks a person out",
    "groups": "the person joins the groups in that list",
    "includeGroups": "the members of the groups in that list join this group",
    "allowedNamespaces": "the namespaces in that list may add members",
    "exactMembers": "exactMembers: true removes the members that no manifest names",
    "isList": "isList: true allows several values",
    "isVisible": "isVisible: true lets users see the attribute",
    "isEditable": "isEditable: true lets users change their own value",
}
_ENABLED: Final = re.compile("enable|active", re.IGNORECASE)

Problems = Iterator[tuple[str, str]]
"""The mistakes in a manifest, as pairs of a field's path and a message for the user."""


def check_objects(loaded: Loaded, findings: ManifestFindings) -> list[FileObject]:
    """Check each loaded manifest on its own, and add its mistakes and warnings to `findings`.

    Return the objects without duplicates. A duplicate has the kind, namespace and name of an
    earlier object, and would replace that object when applied.
    """
    seen: dict[str, list[FileObject]] = defaultdict(list)
    distinct = []
    for each in loaded.objects:
        misspelt = _report_unknown_fields(each, findings)
        for path, message in _problems(each):
            if path not in misspelt:
                findings.mistake(each, path, message)
        _warn_of_misspelt_keys(each, findings)
        _warn_of_own_successor(each, findings)
        if each.resource.kind == LLDAP_USER.kind and each.knows("spec.passwordPolicy"):
            _warn_of_ignored_fields(each, loaded, findings)
            if why := describe_undeliverable(each.resource.spec):
                findings.warning(each, "spec.email", why)
        namesakes = seen[str(each)] if each.knows("metadata.name", "metadata.namespace") else []
        if first := next(filter(each.shares_namespace, namesakes), None):
            why = f"it would replace {first.where('metadata.name')}: rename or remove one"
            findings.mistake(each, "metadata.name", why)
            continue
        if namesakes:
            findings.depends_on_namespace(each, "metadata.name")
        namesakes.append(each)
        distinct.append(each)
    return distinct


def _warn_of_ignored_fields(user: FileObject, loaded: Loaded, findings: ManifestFindings) -> None:
    ignored = find_ignored_user_fields(user.resource.spec)
    name = mapping_in(user.resource.spec, "passwordSecretRef").get("name")
    secret = loaded.secrets.get(f"{user.resource.namespace}/{name}")
    if secret and not (secret.body.get("data") or secret.body.get("stringData")):
        # Do not warn about a reference to an empty Secret, because `export --secrets` writes such
        # Secrets for the user to fill in later.
        ignored.pop("spec.passwordSecretRef", None)
    for path, message in ignored.items():
        findings.warning(user, path, message)


def _problems(found: FileObject) -> Problems:
    body = found.body
    kind = KINDS_BY_NAME[found.resource.kind]
    if body.get("apiVersion") != API_VERSION:
        yield "apiVersion", f"write {API_VERSION}"
    yield from _metadata_problems(mapping_in(body, "metadata"))
    for error in find_violations(kind.spec, body.get("spec"), "spec"):
        yield error.field, error.reason
    if len(orjson.dumps(body)) > MAX_STORED_BYTES:
        yield "spec", f"Kubernetes stores at most {MAX_STORED_BYTES:,} bytes: use a smaller picture"


def _report_unknown_fields(found: FileObject, findings: ManifestFindings) -> set[str]:
    """Report the manifest's unknown fields, and return the paths that the author probably meant.

    An unknown field is reported even if a tool fills in its value later, because its name stays
    wrong. The caller uses the returned paths to avoid reporting a misspelt field as missing too.
    """
    body = found.body
    kind = KINDS_BY_NAME[found.resource.kind]
    unknown = [
        *_unknown_keys(body, _TOP, ""),
        *_unknown_keys(mapping_in(body, "metadata"), _METADATA, "metadata."),
        *_unknown_fields(kind.spec, body.get("spec"), "spec"),
        *_unknown_fields(kind.status, body.get("status"), "status"),
    ]
    misspelt = set()
    for prefix, name, known in unknown:
        meant = None if prefix + name in _ELSEWHERE else nearest(name, known)
        if "disabled" in known and _ENABLED.search(name):
            meant = "disabled"
        path = prefix + name
        is_misplaced = not meant and any(name == each.name for each in kind.spec.fields)
        if not (meant or is_misplaced or path in _ELSEWHERE):
            meant = _with_same_ending(name, known)
        misspelt.add(f"{prefix}{meant}")
        advice = f"write {meant}" if meant else f"write one of {', '.join(known)}"
        if meant in _MEANINGS and name.lower() not in meant.lower():
            advice = f"the nearest is {meant} ({_MEANINGS[meant]})"
        if is_misplaced:
            advice = "it belongs right below spec"
        findings.report(found, path, f"unknown field: {_ELSEWHERE.get(path, advice)}")
    return misspelt


def _with_same_ending(name: str, known: Collection[str]) -> str | None:
    """Return the known field that differs from `name` only by leading words.

    For example, return `attributeType` for `type`. Return None unless exactly one field matches.
    """

    def ends_in(longer: str, word: str) -> bool:
        return bool(word) and longer.endswith(word[0].upper() + word[1:])

    found = [each for each in known if ends_in(each, name) or ends_in(name, each)]
    return found[0] if len(found) == 1 else None


_Unknown = Iterator[tuple[str, str, Collection[str]]]


def _unknown_keys(fields: dict[str, Any], known: Collection[str], prefix: str) -> _Unknown:
    return ((prefix, name, known) for name in fields if name not in known)


def _unknown_fields(kind: Type, value: object, path: str) -> _Unknown:
    if isinstance(kind, Array) and isinstance(value, list):
        for index, item in enumerate(value):
            yield from _unknown_fields(kind.items, item, f"{path}[{index}]")
    elif isinstance(kind, Object) and isinstance(value, dict):
        types = {each.name: each.type for each in kind.fields}
        yield from _unknown_keys(value, types, f"{path}.")
        for name in types.keys() & value.keys():
            yield from _unknown_fields(types[name], value[name], f"{path}.{name}")


def _metadata_problems(metadata: dict[str, Any]) -> Problems:
    for name, value in metadata.items():
        if value is not None and not isinstance(value, _METADATA.get(name, object)):
            yield f"metadata.{name}", f"must be {_TYPES[_METADATA[name]]}"
    if metadata.get("name") in (None, ""):
        yield "metadata.name", "is required"
    labels = mapping_in(metadata, "labels")
    annotations = mapping_in(metadata, "annotations")
    for path, value, parse in (
        ("name", metadata.get("name"), values.object_name),
        ("namespace", metadata.get("namespace"), values.namespace),
        (f"labels.{INSTANCE_LABEL}", labels.get(INSTANCE_LABEL), values.instance),
    ):
        if value and isinstance(value, str) and (why := _refusal(parse, value)):
            yield f"metadata.{path}", why
    yield from _entry_problems(labels, "metadata.labels", are_labels=True)
    yield from _entry_problems(annotations, "metadata.annotations", are_labels=False)
    if (
        sum(len(f"{key}{text}".encode()) for key, text in annotations.items())
        > MAX_ANNOTATION_BYTES
    ):
        yield "metadata.annotations", f"must have at most {MAX_ANNOTATION_BYTES:,} bytes in all"


def _entry_problems(entries: dict[str, Any], path: str, *, are_labels: bool) -> Problems:
    for key, value in entries.items():
        domain, slash, name = (key if are_labels else key.lower()).rpartition("/")
        if not _WORD.fullmatch(name) or (slash and _refusal(values.object_name, domain)):
            yield f"{path}.{key}", f"after an optional domain and /, a key has {_WORD_RULE}"
        if not isinstance(value, str | None):
            yield f"{path}.{key}", f"must be {_TYPES[str]}"
        elif are_labels and value and not _WORD.fullmatch(value):
            yield f"{path}.{key}", f"must have {_WORD_RULE}"


def _refusal(parse: Callable[[str], str], text: str) -> str | None:
    try:
        parse(text)
    except ValueError as error:
        return str(error)
    return None


def _warn_of_own_successor(found: FileObject, findings: ManifestFindings) -> None:
    """Warn about a successor annotation that names its own object, as it does after a move."""
    if successor_key(found.resource) == found.resource.key and found.knows("metadata.namespace"):
        findings.warning(
            found,
            f"metadata.annotations.{SUCCESSOR_ANNOTATION}",
            "the operator ignores it, because it names this object itself: remove the annotation",
        )


def _warn_of_misspelt_keys(found: FileObject, findings: ManifestFindings) -> None:
    """Warn about labels and annotations that have the operator's prefix, but that it ignores.

    For example, with a misspelt dry-run annotation the operator would really change lldap.
    """
    for part, word in (("labels", "Label"), ("annotations", "Annotation")):
        for key in found.resource.metadata.get(part, ()):
            if key.startswith(f"{GROUP}/") and not METADATA.get(key, "").startswith(word):
                meant = nearest(key, METADATA)
                advice = (
                    f"it does not belong in {part}" if meant in {key, None} else f"write {meant}"
                )
                findings.warning(
                    found, f"metadata.{part}.{key}", f"the operator ignores it: {advice}"
                )
