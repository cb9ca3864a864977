"""Defines the kind LldapGroup, which is a group in lldap."""

from typing import Final

from controller.api.fields import (
    Array,
    Boolean,
    Column,
    Field,
    Integer,
    Kind,
    Object,
    Rule,
    String,
    columns,
    model_fields,
)
from controller.api.names import ALL_NAMESPACES, GROUP, RESERVED_GROUP_PREFIX
from controller.api.shared import (
    GROUP_FIELDS,
    GROUP_ID,
    GROUP_READ_ONLY,
    LLDAP_NAME,
    MANAGED,
    NAMES_DIFFER,
    ORIGIN,
    UNDONE_CHANGES,
    UUID,
    attributes,
    cel_list,
    deletion_policy,
    status,
)

MAX_INCLUDE_DEPTH: Final = 8
NEVER_FOR_ALL: Final = ("lldap_admin", "lldap_password_manager")

_NAMESPACE: Final = String(
    min_length=1, max_length=63, pattern="^([*]|[a-z0-9]([-a-z0-9]*[a-z0-9])?)$"
)

_GROUP_SPEC: Final = Object(
    fields=(
        Field(
            name="displayName",
            model_field="display_name",
            type=LLDAP_NAME,
            required=True,
            description=(
                "The group's name in lldap. It must be unique, ignoring case. If you change it, "
                "the group is renamed and keeps its members. An LldapMembership refers to it as "
                "groupName."
            ),
        ),
        attributes(
            fields=GROUP_FIELDS,
            instead="spec.displayName",
            read_only=GROUP_READ_ONLY,
            description=(
                "Values of custom attributes. Each needs an LldapAttributeSchema with target Group "
                "that is Ready."
            ),
        ),
        Field(
            name="exactMembers",
            type=Boolean(),
            nullable=True,
            description=(
                "If true, only spec.groups of users, LldapMemberships and includeGroups decide "
                "who is in the group. The operator removes any other member a minute after it "
                "finds that member, except for its own account. If not set, members that were "
                "added in lldap stay."
            ),
        ),
        Field(
            name="allowedNamespaces",
            type=Array(items=_NAMESPACE, is_set=True, max_items=1024),
            nullable=True,
            description=(
                'Other namespaces whose users may join the group; ["*"] allows all. When you '
                "remove a namespace from the list, its users leave the group."
            ),
        ),
        Field(
            name="includeGroups",
            type=Array(items=LLDAP_NAME, is_set=True, max_items=128),
            nullable=True,
            description=(
                "Groups whose members are also members of this group, by their names in lldap, "
                f"up to {MAX_INCLUDE_DEPTH} levels deep. Their LldapGroups must be in this "
                "namespace, or in one of this group's allowedNamespaces. A built-in group must "
                "also allow this namespace."
            ),
        ),
        deletion_policy(
            "Whether the group is deleted in lldap (Delete) or stays (Retain) when this object "
            "is deleted. If not set, a group that the operator created is deleted, and an "
            "adopted group stays."
        ),
    ),
    rules=(
        NAMES_DIFFER,
        Rule(
            field="allowedNamespaces",
            expression=(
                f"!has(self.allowedNamespaces) || !('{ALL_NAMESPACES}' in self.allowedNamespaces) "
                f"|| !(self.displayName.lowerAscii() in {cel_list(NEVER_FOR_ALL)})"
            ),
            holds=lambda spec: (
                ALL_NAMESPACES not in spec.get("allowedNamespaces", ())
                or spec["displayName"].lower() not in NEVER_FOR_ALL
            ),
            message=f"{' and '.join(NEVER_FOR_ALL)} are not for all namespaces: name each one",
        ),
        Rule(
            field="includeGroups",
            expression=(
                "!has(self.includeGroups) || size(self.includeGroups) == 0 || "
                f"!self.displayName.lowerAscii().startsWith('{RESERVED_GROUP_PREFIX}')"
            ),
            holds=lambda spec: (
                not spec.get("includeGroups")
                or not spec["displayName"].lower().startswith(RESERVED_GROUP_PREFIX)
            ),
            message=(
                f"a group whose name begins with {RESERVED_GROUP_PREFIX} is privileged and cannot "
                "have includeGroups: name it in spec.groups of each user"
            ),
        ),
    ),
)

GROUP_MODEL_FIELDS: Final = model_fields(_GROUP_SPEC)
"""Maps the spec's displayName to its name in `lldap.Group` and `GroupSpec`."""

LLDAP_GROUP: Final = Kind(
    kind="LldapGroup",
    plural="lldapgroups",
    short="llg",
    finalizer=f"{GROUP}/group-cleanup",
    description="A group in lldap. Users join it by their spec.groups, or by an LldapMembership.",
    spec=_GROUP_SPEC,
    status=status(
        GROUP_ID,
        UUID,
        ORIGIN,
        MANAGED,
        UNDONE_CHANGES,
        Field(
            name="grantsAccess",
            type=Boolean(),
            description=(
                "True if the group may have members because of spec.allowedNamespaces or "
                "spec.includeGroups. Deleting this object then waits until lldap is reachable."
            ),
        ),
        Field(
            name="memberCount",
            type=Integer(format="int64"),
            description=(
                "The number of members in lldap. It follows the operator's changes after some "
                "seconds, and changes made in lldap at the next poll."
            ),
        ),
        Field(
            name="keptAtGeneration",
            type=Integer(format="int64"),
            description=(
                "The metadata.generation at which the operator found members that only an older "
                "release allowed. They stay until the spec changes."
            ),
        ),
    ),
    columns=columns(
        Column(name="DisplayName", path=".spec.displayName"),
        Column(name="GroupId", path=".status.groupId", type="integer"),
        last=(Column(name="Members", path=".status.memberCount", type="integer", priority=1),),
    ),
    selectable=(".spec.displayName",),
)
