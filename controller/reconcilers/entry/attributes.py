"""Works out which values of `spec.attributes` can be written to lldap, and which differ there."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from controller.api import (
    LLDAP_ATTRIBUTE_SCHEMA,
    Attributes,
    AttributeSchemaSpec,
    AttributeType,
    Target,
)
from controller.api.commands import retain_command
from controller.api.names import ProfilePolicy
from controller.api.reasons import Reason
from controller.harness import ReasonedError, Resource, fail, ready_of
from controller.kubernetes.cache import Cache, attribute_index_key
from controller.kubernetes.resource import is_suspended
from controller.ownership.entries import Entry, lldap_name_of
from controller.ownership.status import OwnershipStatus
from lldap import Attributes as LiveAttributes
from lldap import AttributeSchema, InvalidValue, Mirror, UnknownType
from lldap import AttributeType as LldapAttributeType
from lldap import Target as LldapTarget
from lldap.values import equal, parse


def lldap_target(target: Target) -> LldapTarget:
    """Convert a spec's target (user or group) to the enum of the lldap client."""
    return LldapTarget[target.name]


def type_name(attribute_type: LldapAttributeType | UnknownType) -> str:
    """Return the value of `spec.attributeType` for an lldap type, or else lldap's name for it."""
    if isinstance(attribute_type, UnknownType):
        return attribute_type.value
    return AttributeType[attribute_type.name].value


def shape_of(spec: AttributeSchemaSpec) -> AttributeSchema:
    """Convert the spec of an LldapAttributeSchema to lldap's definition of the attribute."""
    return AttributeSchema(
        name=spec.attribute_name,
        attribute_type=LldapAttributeType[spec.attribute_type.name],
        is_list=spec.is_list,
        is_visible=spec.is_visible,
        is_editable=spec.is_editable,
    )


def declares(resource: Resource, live: AttributeSchema) -> bool:
    """Return whether an LldapAttributeSchema has the same type and flags as lldap's attribute.

    The caller has already matched the name and the target. This can run for each attribute of each
    account at every resync, so it reads the raw spec instead of parsing it.
    """
    spec = resource.spec
    return (
        spec.get("attributeType") == type_name(live.attribute_type)
        and bool(spec.get("isList")) is live.is_list
        and bool(spec.get("isVisible")) is live.is_visible
        and bool(spec.get("isEditable")) is live.is_editable
    )


@dataclass(frozen=True, slots=True)
class DesiredAttributes:
    """The items of `spec.attributes`, divided into values to set, to clear and to wait for."""

    values: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """The values that lldap should have, by attribute name."""
    cleared: frozenset[str] = frozenset()
    """The attributes that lldap should not have, because the spec sets them to `[""]`."""
    missing: Mapping[str, str] = field(default_factory=dict)
    """The attributes that have no usable schema yet, each with advice on how to fix that."""
    schemas: Mapping[str, AttributeSchema] = field(default_factory=dict)
    """The schema of each attribute in `values`.

    They are kept here because the schema in the mirror can change during a reconcile.
    """
    unwritable: Mapping[str, str] = field(default_factory=dict)
    """The attributes that the operator cannot write, each with its `why_unwritable`."""
    invalid: ReasonedError | None = None
    """The error for the first value that was found to be invalid, or None if none was found.

    Only attributes with a usable schema are checked. If this is set, the other fields are empty.
    """

    @property
    def names(self) -> frozenset[str]:
        """The names of the attributes that the object sets or clears."""
        return self.cleared.union(self.values)

    def changes(
        self, live: LiveAttributes, managed: frozenset[str]
    ) -> tuple[dict[str, tuple[str, ...]], tuple[str, ...]]:
        """Return the attribute values to write to lldap, and the attribute names to remove.

        An attribute is removed if it is in `cleared`, or if this object set it earlier (`managed`)
        and the spec no longer has it. Other attributes in lldap are left alone.
        """
        insert = {
            name: texts
            for name, texts in self.values.items()
            if name not in live
            or (texts != live[name] and not equal(self.schemas[name], texts, live[name]))
        }
        dropped = self.cleared | managed.difference(self.values, self.missing)
        return insert, tuple(sorted(name for name in dropped if name in live))

    def raise_if_invalid(self) -> None:
        """Raise a ReasonedError with reason InvalidValue if a value was found to be invalid."""
        if self.invalid is not None:
            raise self.invalid

    def raise_if_schema_missing(self, label: str) -> None:
        """Raise DependencyNotReady if an attribute is unwritable or has to wait for its schema."""
        if self.unwritable:
            name, why = min(self.unwritable.items())
            raise fail(
                Reason.DEPENDENCY_NOT_READY,
                f"the attribute {name} of {label} {why}. Remove it from spec.attributes, which "
                "leaves its value in lldap unchanged",
            )
        if self.missing:
            raise fail(
                Reason.DEPENDENCY_NOT_READY,
                f"{label} waits for an LldapAttributeSchema that is Ready for: "
                f"{', '.join(self.missing)}. {'. '.join(dict.fromkeys(self.missing.values()))}",
            )


class AttributeResolver:
    """Decides which custom attributes of a spec can be written to lldap now.

    If `required` is true, an attribute must exist in lldap and match an LldapAttributeSchema of
    this operator instance. While that LldapAttributeSchema is failing or being deleted, an account
    or group without a value waits. One that has a value still gets its changes, because a value
    such as an SSH key can give access. If `required` is false, it is enough that the attribute
    exists in lldap.

    The resolver reads only caches, and is thread-safe.
    """

    def __init__(self, cache: Cache, mirror: Mirror, *, required: bool) -> None:
        self._cache = cache
        self._mirror = mirror
        self._required = required

    def desired(
        self, target: Target, attributes: Attributes, resource: Resource
    ) -> DesiredAttributes:
        """Sort the attributes of `resource` into those to set, to clear and to wait for."""
        try:
            return self._sorted(target, attributes, resource)
        except ReasonedError as error:
            return DesiredAttributes(invalid=error)

    def _sorted(
        self, target: Target, attributes: Attributes, resource: Resource
    ) -> DesiredAttributes:
        values: dict[str, tuple[str, ...]] = {}
        schemas: dict[str, AttributeSchema] = {}
        cleared: set[str] = set()
        missing: dict[str, str] = {}
        unwritable: dict[str, str] = {}
        for name, texts in attributes.items():
            live = self._mirror.attribute(lldap_target(target), name)
            schema = live if live and self._is_usable(target, live) else None
            if live and (why := live.why_unwritable):
                unwritable[name] = why
            elif schema is not None and _is_empty(schema, texts):
                cleared.add(name)
            elif schema is not None and (
                self._accepts_new_holders(target, schema)
                or self._adds_no_holder(target, resource, schema)
            ):
                values[name] = texts
                schemas[name] = schema
            else:
                missing[name] = self._advice(target, name)
        return DesiredAttributes(values, frozenset(cleared), missing, schemas, unwritable)

    def _accepts_new_holders(self, target: Target, live: AttributeSchema) -> bool:
        """Return whether an account or group that has no value for the attribute may get one.

        If schemas are required, a custom attribute needs a matching LldapAttributeSchema that is
        neither failing nor being deleted. Ready=True is not needed. That condition reaches the
        informer cache a moment after lldap has the attribute, and LldapUsers that were applied
        together with the schema should not wait for it.
        """
        if live.is_hardcoded or not self._required:
            return True
        return any(
            declares(each, live) and not each.deleting and not _is_failing(each)
            for each in self._cache.schemas(target, live.name)
        )

    def _adds_no_holder(self, target: Target, resource: Resource, schema: AttributeSchema) -> bool:
        """Return whether applying the spec gives no further account or group the attribute.

        That is the case if the entry already has a value. It is also the case for a user-editable
        attribute with profilePolicy InitialOnly, because the person then edits the value in lldap.
        """
        entry = self._entry(target, resource)
        if entry is None:
            return False
        if schema.is_editable and resource.spec.get("profilePolicy") == ProfilePolicy.INITIAL_ONLY:
            return True
        return schema.name in entry.attributes

    def _entry(self, target: Target, resource: Resource) -> Entry | None:
        """Return the cached account or group that the object refers to, without checking its owner.

        A group is looked up by id first, because it may still have its name from before a rename.
        """
        if target is Target.USER:
            return self._mirror.user(lldap_name_of(resource))
        stored = OwnershipStatus(resource.recorded)
        group_id = stored.group_id
        group = self._mirror.group(group_id) if isinstance(group_id, int) else None
        if group is not None and group.uuid == stored.uuid:
            return group
        return self._mirror.group_by_name(lldap_name_of(resource))

    def _advice(self, target: Target, name: str) -> str:
        """Return advice on which LldapAttributeSchema to fix or create for a waiting attribute."""
        if found := self._cache.schemas(target, name):
            first = min(found, key=lambda each: each.key)
            if first.deleting and not is_suspended(first):
                return (
                    f"LldapAttributeSchema {first.key} is being deleted. {how_to_keep(first)}. "
                    f"Otherwise remove {name} from spec.attributes"
                )
            if first.deleting:
                return f"LldapAttributeSchema {first.key} is being deleted: see its Ready message"
            reason = _reason(first)
            return f"There is LldapAttributeSchema {first.key} ({reason}): see its Ready message"
        index_key = attribute_index_key(target, name)
        if previewed := self._cache.by_lldap_name(LLDAP_ATTRIBUTE_SCHEMA, index_key):
            key = min(each.key for each in previewed)
            return f"LldapAttributeSchema {key} is in dry-run: remove that annotation"
        create = f"with target {target}, for the same instance"
        other = Target.GROUP if target is Target.USER else Target.USER
        if found := self._cache.schemas(other, name):
            key = min(each.key for each in found)
            return f"LldapAttributeSchema {key} has target {other}: create another one {create}"
        return f"Create each missing schema {create}"

    def _is_usable(self, target: Target, live: AttributeSchema) -> bool:
        if live.is_hardcoded or not self._required:
            return True
        return any(declares(each, live) for each in self._cache.schemas(target, live.name))

    def may_have_appeared(self, desired: DesiredAttributes) -> bool:
        """Return whether lldap's schema should be read again to look for a missing attribute.

        If no LldapAttributeSchema is required, an admin may have added the attribute in lldap since
        the last read.
        """
        return bool(desired.missing) and not self._required


def how_to_keep(schema: Resource) -> str:
    """Return the steps that keep the attribute of an LldapAttributeSchema that is being deleted.

    Kubernetes cannot cancel a deletion, so applying the manifest again is not enough. With the
    policy Retain, the deletion finishes at once, and a new object can then take the attribute over.
    """
    return (
        f"To keep the attribute, run {retain_command(schema.kind, schema.namespace, schema.name)}, "
        "and apply the schema again once it is gone"
    )


def _is_failing(schema: Resource) -> bool:
    """Return whether an LldapAttributeSchema is Ready=False, ignoring two reasons.

    After an lldap outage or a refused login, the informer cache still shows LldapUnavailable or
    Forbidden for a moment. These reasons say nothing about the attribute, so users and groups do
    not wait for them to clear.
    """
    ready = ready_of(schema.status)
    is_outage = ready.get("reason") in {Reason.LLDAP_UNAVAILABLE, Reason.FORBIDDEN}
    return ready.get("status") == "False" and not is_outage


def _reason(schema: Resource) -> str:
    ready = ready_of(schema.status)
    return "not in lldap yet" if ready.get("status") != "False" else str(ready.get("reason"))


def _is_empty(schema: AttributeSchema, texts: tuple[str, ...]) -> bool:
    """Return whether `texts` stands for an unset attribute.

    Raises a ReasonedError with reason InvalidValue if `lldap.values.parse` rejects the value.
    """
    try:
        return parse(schema, texts) is None
    except InvalidValue as error:
        # The message must not quote the value, which may be confidential.
        raise fail(
            Reason.INVALID_VALUE,
            f"attribute {error.attribute}: it {error.reason}. Correct it in spec.attributes",
        ) from error
