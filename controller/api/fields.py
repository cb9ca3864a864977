"""Provides the classes that define a CRD: field types, validation rules and printer columns."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, Literal

from controller.api.names import API_VERSION, GROUP

# The reasons that a CEL validation rule can report. Kubernetes also offers FieldValueDuplicate,
# but the API server omits the rule's message with that reason.
Reason = Literal["FieldValueInvalid", "FieldValueForbidden", "FieldValueRequired"]


@dataclass(frozen=True, slots=True, kw_only=True)
class String:
    """The type of a string field. Lengths count Unicode code points, as in the API server.

    Both the API server and the operator evaluate `pattern`. It must therefore begin with `^`, end
    with `$`, and mean the same in Go (RE2) as in Python with `re.ASCII`.
    """

    min_length: int = 0
    max_length: int | None = None
    pattern: str = ""
    enum: tuple[str, ...] = ()
    format: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Integer:
    """The type of an integer field, with optional inclusive bounds."""

    format: Literal["int32", "int64"]
    minimum: int | None = None
    maximum: int | None = None


@dataclass(frozen=True, slots=True)
class Boolean:
    """The type of a boolean field."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Array:
    """The type of a list field.

    `key` and `is_set` choose the `x-kubernetes-list-type`. With `key`, the list is a map whose
    items are identified by the field of that name. With `is_set`, it is a set of unique strings.
    Otherwise it is atomic, which means that server-side apply replaces the whole list.
    """

    items: "Type"
    key: str = ""
    is_set: bool = False
    max_items: int | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class Object:
    """The type of an object with named fields, and the validation rules for those fields."""

    fields: tuple["Field", ...]
    rules: tuple["Rule", ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Map:
    """The type of a map from strings to strings, such as labels or annotations."""

    values: String
    max_items: int


Type = String | Integer | Boolean | Array | Map | Object


@dataclass(frozen=True, slots=True, kw_only=True)
class Field:
    """The definition of one field in a spec or status.

    Set `nullable` on an optional spec field that has no default and no enum. Otherwise server-side
    apply refuses an explicit null. The operator treats a stored null like a missing field.

    A non-empty `immutable` forbids changes to the field. Its text goes into the error message and
    says what to do instead. An immutable field must be required or have a default, because the CEL
    rule that compares its old and new values fails if the field is missing.
    """

    name: str
    type: Type
    description: str
    required: bool = False
    nullable: bool = False
    default: str | bool | None = None
    immutable: str = ""
    model_field: str = ""
    """The field of `lldap.User` or `lldap.Group` that stores this value, or "".

    It is set only for the e-mail address, the display name, the first name and the last name.
    """

    @property
    def may_change_case(self) -> bool:
        """Whether the field is immutable, except for the case of the letters A to Z.

        An immutable string without an enum is a name in lldap, which ignores the case of names.
        CEL cannot lower other letters.
        """
        return bool(self.immutable) and isinstance(self.type, String) and not self.type.enum

    @property
    def default_word(self) -> str:
        """The default value as it is written in YAML, or "" if the field has no default."""
        if isinstance(self.default, bool):
            return str(self.default).lower()
        return self.default or ""


def model_fields(spec: Object) -> dict[str, str]:
    """Map the names of spec fields to the matching fields of `lldap.User` or `lldap.Group`.

    For example, "firstName" maps to "first_name". Fields without a `model_field` are left out.
    """
    return {each.name: each.model_field for each in spec.fields if each.model_field}


@dataclass(frozen=True, slots=True, kw_only=True)
class Rule:
    """A validation rule for an `Object`, written both in CEL and in Python.

    The API server evaluates the CEL `expression`, and the operator calls `holds`. Both receive the
    value of the `Object` that lists the rule. For `holds`, nulls are removed and defaults are
    filled in. `holds` is not called if a field that `expression` reads is already invalid.

    `field` is the name of the field that the error points to. The reference page shows `summary`
    in place of `message` if it is set, and lists rules with the same summary only once.
    """

    field: str
    expression: str
    holds: Callable[[Mapping[str, Any]], bool]
    message: str
    reason: Reason = "FieldValueInvalid"
    summary: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Column:
    """A printer column of `kubectl get`. A column with priority 1 is shown only with `-o wide`."""

    name: str
    path: str
    type: Literal["string", "integer", "date"] = "string"
    priority: int = 0


@dataclass(frozen=True, slots=True, kw_only=True, eq=False)
class Kind:
    """The definition of one custom resource kind, such as LldapUser.

    Each kind has exactly one instance of this class, so instances are compared by identity.
    """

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
        """The `apiVersion` of objects of this kind, in the form group/version."""
        return API_VERSION

    @property
    def crd_name(self) -> str:
        """The name of this kind's CustomResourceDefinition."""
        return f"{self.plural}.{GROUP}"

    def __repr__(self) -> str:
        return f"<Kind {self.kind}>"


def columns(*own: Column, last: tuple[Column, ...] = ()) -> tuple[Column, ...]:
    """Return a kind's printer columns, which are `own` plus the columns common to all kinds.

    Add new columns to `last`, because scripts may read the existing columns by position.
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
