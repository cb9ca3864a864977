"""Custom attributes: what an object declares, what can be set now, and what differs."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from controller.api import (
    Attributes,
    AttributeSchemaSpec,
    AttributeType,
    Target,
)
from controller.api.names import ProfilePolicy
from controller.api.reasons import Reason
from controller.harness import ReasonedError, Resource, fail, ready_of
from controller.kubernetes.cache import Cache
from controller.ownership.entries import Entry, lldap_name_of
from lldap import Attributes as LiveAttributes
from lldap import AttributeSchema, InvalidValue, Mirror, Schema
from lldap import AttributeType as LldapAttributeType
from lldap import Target as LldapTarget
from lldap.values import equal, parse


def lldap_target(target: Target) -> LldapTarget:
    """The target as lldap's client names it."""
    return LldapTarget[target.name]


def type_name(attribute_type: LldapAttributeType) -> str:
    """The type as a spec names it."""
    return AttributeType[attribute_type.name].value


def shape_of(spec: AttributeSchemaSpec) -> AttributeSchema:
    """The attribute that the spec declares."""
    return AttributeSchema(
        name=spec.attribute_name,
        attribute_type=LldapAttributeType[spec.attribute_type.name],
        is_list=spec.is_list,
        is_visible=spec.is_visible,
        is_editable=spec.is_editable,
    )


def declares(resource: Resource, live: AttributeSchema) -> bool:
    """Whether the object declares an attribute of exactly this type and these flags.

    Its name and target match already. This runs for each attribute of each account at every resync,
    so the spec is not parsed as a whole.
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
    """The attributes of a spec: those to have, those declared empty, those that must wait.

    `schemas`: what the values were read by, since the mirror's may change during a pass.
    `missing`: for each attribute that must wait, a sentence on what to do about its schema.
    `invalid`: why the first value that lldap would refuse cannot be set.
    """

    values: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    cleared: frozenset[str] = frozenset()
    missing: Mapping[str, str] = field(default_factory=dict)
    schemas: Mapping[str, AttributeSchema] = field(default_factory=dict)
    invalid: ReasonedError | None = None

    @property
    def names(self) -> frozenset[str]:
        """What the object owns once this is applied."""
        return self.cleared.union(self.values)

    def changes(
        self, live: LiveAttributes, managed: frozenset[str]
    ) -> tuple[dict[str, tuple[str, ...]], tuple[str, ...]]:
        """What to insert and what to remove in lldap.

        An attribute is removed if this object has set it (`managed`) and no longer declares it.
        What others have set stays.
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
        """Raise InvalidValue if a value cannot be set."""
        if self.invalid is not None:
            raise self.invalid

    def raise_if_schema_missing(self, label: str) -> None:
        """Raise DependencyNotReady if an attribute has to wait for its schema."""
        if self.missing:
            raise fail(
                Reason.DEPENDENCY_NOT_READY,
                f"{label} waits for an LldapAttributeSchema that is Ready for: "
                f"{', '.join(self.missing)}. {'. '.join(dict.fromkeys(self.missing.values()))}",
            )


class AttributeResolver:
    """Says which custom attributes may be set. It is thread-safe, and makes no call.

    With `required`, lldap must have the attribute as an LldapAttributeSchema of this instance
    declares it. While that object is being deleted or is failing, no new value is written,
    but a user or group whose value is already in lldap does not wait. Without `required`, it is
    enough that lldap has the attribute.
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
        for name, texts in attributes.items():
            schema = self._usable(target, name)
            if schema is not None and _is_empty(schema, texts):
                cleared.add(name)
            elif schema is not None and (
                self._accepts_new_values(target, schema)
                or self._needs_no_write(target, resource, schema, texts)
            ):
                values[name], schemas[name] = texts, schema
            else:
                missing[name] = self._advice(target, name)
        return DesiredAttributes(values, frozenset(cleared), missing, schemas)

    def _accepts_new_values(self, target: Target, live: AttributeSchema) -> bool:
        """Return whether a schema declares the attribute, and is neither deleted nor failing.

        A new schema counts as soon as lldap has its attribute. Its Ready=True reaches the informer
        a moment later, and users that were applied with the schema need not wait for that.
        """
        if live.is_hardcoded or not self._required:
            return True
        return any(
            declares(each, live) and not each.deleting and not _is_failing(each)
            for each in self._cache.schemas(target, live.name)
        )

    def _needs_no_write(
        self, target: Target, resource: Resource, schema: AttributeSchema, texts: tuple[str, ...]
    ) -> bool:
        """Return whether lldap has the value already, or profilePolicy leaves it to the person."""
        entry = self._entry(target, resource)
        if entry is None:
            return False
        if schema.is_editable and resource.spec.get("profilePolicy") == ProfilePolicy.INITIAL_ONLY:
            return True
        stored = entry.attributes.get(schema.name)
        return stored is not None and equal(schema, texts, stored)

    def _entry(self, target: Target, resource: Resource) -> Entry | None:
        """Return the cached user or group. A group may still have its name from before a rename."""
        if target is Target.USER:
            return self._mirror.user(lldap_name_of(resource))
        group_id = resource.recorded.get("groupId")
        group = self._mirror.group(group_id) if isinstance(group_id, int) else None
        if group is not None and group.uuid == resource.recorded.get("uuid"):
            return group
        return self._mirror.group_by_name(lldap_name_of(resource))

    def _advice(self, target: Target, name: str) -> str:
        """Return a sentence that names the attribute's schema, or says which one to create."""
        if found := self._cache.schemas(target, name):
            first = min(found, key=lambda each: each.key)
            if first.deleting:
                return (
                    f"LldapAttributeSchema {first.key} is being deleted: remove {name} from "
                    "spec.attributes, or create another schema for it"
                )
            reason = _reason(first)
            return f"There is LldapAttributeSchema {first.key} ({reason}): see its Ready message"
        create = f"with target {target}, for the same instance"
        other = Target.GROUP if target is Target.USER else Target.USER
        if found := self._cache.schemas(other, name):
            key = min(each.key for each in found)
            return f"LldapAttributeSchema {key} has target {other}: create another one {create}"
        return f"Create each missing schema {create}"

    def _usable(self, target: Target, name: str) -> AttributeSchema | None:
        live = self._mirror.attribute(lldap_target(target), name)
        if live is None or live.is_hardcoded or not self._required:
            return live
        declared = (declares(each, live) for each in self._cache.schemas(target, name))
        return live if any(declared) else None

    def may_have_appeared(self, desired: DesiredAttributes) -> bool:
        """Whether somebody may have made a missing attribute in lldap since the last read."""
        return bool(desired.missing) and not self._required

    def learn(self, target: Target, schema: Schema) -> None:
        """Update the mirror with the attributes that lldap has now."""
        where = lldap_target(target)
        live = schema.of(where)
        for name in self._mirror.schema().of(where).keys() - live.keys():
            self._mirror.drop_attribute(where, name)
        for attribute in live.values():
            self._mirror.put_attribute(where, attribute)


def _is_failing(schema: Resource) -> bool:
    """Return whether the schema has Ready=False for another reason than an outage of lldap.

    After an outage or a refused login, the informer shows that reason for a moment longer. It says
    nothing about the attribute, so users and groups do not wait for it to change.
    """
    ready = ready_of(schema.status)
    is_outage = ready.get("reason") in {Reason.LLDAP_UNAVAILABLE, Reason.FORBIDDEN}
    return ready.get("status") == "False" and not is_outage


def _reason(schema: Resource) -> str:
    ready = ready_of(schema.status)
    return "not in lldap yet" if ready.get("status") != "False" else str(ready.get("reason"))


def _is_empty(schema: AttributeSchema, texts: tuple[str, ...]) -> bool:
    """Whether the values mean "no value"; lldap's own refusals are found out here."""
    try:
        return parse(schema, texts) is None
    except InvalidValue as error:
        raise fail(  # the attribute and what is wrong with its value; never the value
            Reason.INVALID_VALUE,
            f"attribute {error.attribute}: it {error.reason}. Correct it in spec.attributes",
        ) from error
