"""Writes one manifest as YAML, and removes from it what the API server would refuse."""

import json
import re
from dataclasses import dataclass
from typing import Any, Final, Self

import orjson

from controller.api import LLDAP_USER, InvalidSpec, Kind
from controller.api.specs import read_object
from controller.api.user import PROFILE_FIELDS
from controller.commands.terminal.text import quoted
from controller.commands.writing.report import Report
from controller.harness import Resource

SECRET: Final = "Secret"  # noqa: S105 - the name of a kind
KINDS: Final = {  # in words
    "LldapAttributeSchema": "attribute schema",
    "LldapGroup": "group",
    "LldapUser": "user",
    "LldapMembership": "membership",
    SECRET: "Secret",
}
LARGEST_OBJECT: Final = 1_000_000
"""Bytes of JSON. etcd takes 1.5 MiB, managedFields and status included."""

# Letters first, so that it is neither a number nor a date; what else YAML 1.1 reads as no text.
_PLAIN: Final = re.compile(r"[A-Za-z][A-Za-z0-9._/@+-]*", re.ASCII)
_WORDS: Final = frozenset({"true", "false", "yes", "no", "on", "off", "null", "y", "n"})


class Commented(str):
    """A value that is written with a comment after it."""

    __slots__ = ("comment",)
    comment: str

    def __new__(cls, value: str, comment: str = "") -> Self:
        """Return a text that equals `value`."""
        text = super().__new__(cls, value)
        text.comment = comment
        return text


@dataclass(frozen=True, slots=True)
class Manifest:
    """Holds one object. Its repr hides the body, which may hold a password."""

    body: dict[str, Any]
    comment: str = ""
    replaces: Resource | None = None
    """The object in the cluster that stands for the same, if the folder has no file for it."""

    def __repr__(self) -> str:
        return f"<Manifest {self.kind} {self.namespace}/{self.name}>"

    @property
    def kind(self) -> str:
        """The object's kind."""
        return str(self.body["kind"])

    @property
    def namespace(self) -> str:
        """The object's namespace."""
        return str(self.body["metadata"]["namespace"])

    @property
    def name(self) -> str:
        """The object's name."""
        return str(self.body["metadata"]["name"])

    def text(self) -> str:
        """Return the object as a YAML document."""
        return document(self.body, self.comment)


# --- text ---------------------------------------------------------------------------------------


def document(manifest: dict[str, Any], comment: str = "") -> str:
    """Write one YAML document, with the keys in the order of `manifest`.

    Made here, since a general emitter wraps and quotes otherwise from one version to the next,
    and takes a second for a picture: the output has to diff well.
    """
    lines = ["---", f"# {comment}"] if comment else ["---"]
    return "\n".join([*lines, *block_lines(manifest), ""])


def block_lines(entries: dict[str, Any] | list[Any], indent: str = "") -> list[str]:
    """Write a mapping or list with one entry per line."""
    lines = []
    if isinstance(entries, list):
        for item in entries:
            first, *rest = block_lines(item, f"{indent}  ") if _nests(item) else [_scalar(item)]
            lines += [f"{indent}- {first.lstrip()}", *rest]
        return lines
    for key, value in entries.items():
        if _nests(value):
            lines += [f"{indent}{key}:", *block_lines(value, f"{indent}  ")]
        else:
            comment = f" # {value.comment}" if isinstance(value, Commented) else ""
            lines.append(f"{indent}{key}: {_scalar(value)}{comment}")
    return lines


def flow_text(value: object) -> str:
    """Write a value on one line."""
    if isinstance(value, dict):
        return "{" + ", ".join(f"{_scalar(k)}: {flow_text(v)}" for k, v in value.items()) + "}"
    return f"[{', '.join(map(flow_text, value))}]" if isinstance(value, list) else _scalar(value)


def _nests(value: object) -> bool:
    return isinstance(value, (dict, list)) and bool(value)


def _scalar(value: object) -> str:
    if not isinstance(value, str):
        return json.dumps(value)  # true, false, {} and []
    if _PLAIN.fullmatch(value) and value.lower() not in _WORDS:
        return value
    return quoted(value)


# --- what the API server takes ------------------------------------------------------------------

# What to do about a field that an object cannot be without.
_REQUIRED: Final = {
    "spec.username": "lldap cannot rename an account: make another one, or keep this one by hand",
    "spec.email": "change it, then do this again",
    "spec.displayName": "rename it, then do this again",
    "spec.attributeName": "lldap cannot rename an attribute: make another one",
}
_PATH: Final = re.compile(r"spec\.(\w+)(?:\[(\d+)\])?.*")


def fit(kind: Kind, manifest: dict[str, Any], label: str, report: Report) -> bool:
    """Take out of `manifest` what its CRD refuses; False if it cannot do without.

    `words` name it in the report, which learns of each thing that is left out.
    """
    spec = manifest["spec"]
    while (error := _refusal(kind, spec)) is not None:
        dropped = _dropped(kind, spec, error.field)
        if not dropped:
            advice = _REQUIRED.get(error.field, "correct it")
            report.left_out(label, f"{error}; {advice}")
            return False
        report.left_out(f"{dropped} of {label}", str(error))
    _shrink(manifest, label, report)
    if not spec.get("attributes", True):
        del spec["attributes"]
    return True


def _refusal(kind: Kind, spec: dict[str, Any]) -> InvalidSpec | None:
    try:
        read_object(kind.spec, spec, "spec")
    except InvalidSpec as error:
        return error
    return None


def _dropped(kind: Kind, spec: dict[str, Any], path: str) -> str:
    """Remove the field that breaks a rule and return its name, or "" if it is required."""
    found = _PATH.fullmatch(path)
    assert found is not None, "every path of a spec begins with spec."
    name, index = found.groups()
    if name == "attributes":  # without an index there are too many
        entry = spec[name].pop(-1 if index is None else int(index))
        return f"attribute {quoted(entry['name'])}"
    if kind is not LLDAP_USER or name not in PROFILE_FIELDS:
        return ""
    del spec[name]
    return str(name)


def _shrink(manifest: dict[str, Any], label: str, report: Report) -> None:
    """Leave out the largest values until the object can be stored: pictures, that is."""
    entries = manifest["spec"].get("attributes")
    while entries and (size := len(orjson.dumps(manifest))) > LARGEST_OBJECT:
        entry = max(entries, key=lambda entry: sum(map(len, entry["value"])))
        entries.remove(entry)
        report.left_out(
            f"attribute {quoted(entry['name'])} of {label}",
            f"with it the object has {size} bytes, and Kubernetes stores at most "
            f"{LARGEST_OBJECT}: make the picture smaller, or leave it to lldap",
        )
