"""What the kinds are described with: their fields, the rules for them, and their columns."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, Literal

from controller.api.names import API_VERSION, GROUP

# Not FieldValueDuplicate: with it the API server leaves the message out.
Reason = Literal["FieldValueInvalid", "FieldValueForbidden", "FieldValueRequired"]


@dataclass(frozen=True, slots=True, kw_only=True)
class String:
    """Text. Lengths count code points, as the API server does.

    A pattern begins with `^`, ends with `$` and means the same in Go (RE2) and in Python with
    `re.ASCII`.
    """

    min_length: int = 0
    max_length: int | None = None
    pattern: str = ""
    enum: tuple[str, ...] = ()
    format: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Integer:
    """A whole number of `format` int32 or int64."""

    format: Literal["int32", "int64"]
    minimum: int | None = None
    maximum: int | None = None


@dataclass(frozen=True, slots=True)
class Boolean:
    """True or false."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Array:
    """A list: atomic (replaced as a whole), with `key` a map of objects by that field, or a set.

    A set is of texts: it has none twice.
    """

    items: "Type"
    key: str = ""
    is_set: bool = False
    max_items: int | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class Object:
    """Named fields, and the rules between them."""

    fields: tuple["Field", ...]
    rules: tuple["Rule", ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Map:
    """Texts by name, as labels and annotations are."""

    values: String
    max_items: int


Type = String | Integer | Boolean | Array | Map | Object


@dataclass(frozen=True, slots=True, kw_only=True)
class Field:
    """One field of an Object.

    `nullable` is for optional fields without default or enum: without it server-side apply
    refuses an explicit null, with it null is stored and means the same as leaving it out.
    `immutable` says what to do instead of a change; empty: it may change. Only a required or
    defaulted field may be immutable: another could be removed and then set.
    """

    name: str
    type: Type
    description: str
    required: bool = False
    nullable: bool = False
    default: str | bool | None = None
    immutable: str = ""
    model_field: str = ""
    """The field of `lldap.User` or `lldap.Group` that stores this value. Empty if there is none."""

    @property
    def default_word(self) -> str:
        """The default as one writes it in YAML; empty without one."""
        if isinstance(self.default, bool):
            return str(self.default).lower()
        return self.default or ""


def model_fields(spec: Object) -> dict[str, str]:
    """Map each spec field that lldap stores in a field of its own to that field's Python name."""
    return {each.name: each.model_field for each in spec.fields if each.model_field}


@dataclass(frozen=True, slots=True, kw_only=True)
class Rule:
    """A rule that the types cannot say, once in CEL for the API server and once in Python.

    Both see the object that the rule stands at. `holds` gets it without nulls and with
    defaults filled in, its types and limits checked. `field` is the one that errors name.
    """

    field: str
    expression: str
    holds: Callable[[Mapping[str, Any]], bool]
    message: str
    reason: Reason = "FieldValueInvalid"


@dataclass(frozen=True, slots=True, kw_only=True)
class Column:
    """A column of `kubectl get`; one of priority 1 is shown with `-o wide` only."""

    name: str
    path: str
    type: Literal["string", "integer", "date"] = "string"
    priority: int = 0


@dataclass(frozen=True, slots=True, kw_only=True, eq=False)
class Kind:
    """One of the four kinds. There is one Kind object a kind: compare by identity."""

    kind: str
    plural: str
    short: str
    finalizer: str
    description: str
    spec: Object
    status: Object
    columns: tuple[Column, ...]
    selectable: tuple[str, ...] = ()
    """These paths work with `kubectl get --field-selector` from Kubernetes 1.31 on."""

    @property
    def singular(self) -> str:
        """The kind in lower case."""
        return self.kind.lower()

    @property
    def api_version(self) -> str:
        """Group and version, as objects carry them."""
        return API_VERSION

    @property
    def crd_name(self) -> str:
        """The name of its CustomResourceDefinition."""
        return f"{self.plural}.{GROUP}"

    def __repr__(self) -> str:
        return f"<Kind {self.kind}>"


def columns(*own: Column, last: tuple[Column, ...] = ()) -> tuple[Column, ...]:
    """Return the columns of a kind: its own, and those that all have.

    New columns go into `last`, since scripts may read the released ones by position.
    """
    return (
        *(column for column in own if not column.priority),
        Column(name="Ready", path=_ready("status")),
        Column(name="Reason", path=_ready("reason")),
        Column(name="Age", path=".metadata.creationTimestamp", type="date"),
        Column(name="Instance", path=".status.instance", priority=1),
        *(column for column in own if column.priority),
        Column(name="Message", path=_ready("message"), priority=1),
        *last,
    )


def _ready(field: str) -> str:
    return f'.status.conditions[?(@.type=="Ready")].{field}'
