"""Users and groups, the entries of lldap's directory, and what they are called."""

from controller.api import LLDAP_GROUP, LLDAP_USER, Kind, webui
from controller.api.names import RESERVED_GROUP_PREFIX
from controller.configuration.settings import Settings
from controller.harness import Resource, bounded
from lldap import Group, User
from lldap.names import BUILT_IN_GROUPS, LLDAP_ADMIN, group_key, user_key

SHOWN_NAME_BYTES = 128  # of a group's name in a message, which has to say more than that
DISABLED_DOMAIN = "@disabled.invalid"
# The retry interval while an owner is deleted or renamed. No watch event reports the free name.
NAME_FREED_SECONDS = 10.0

Entry = User | Group


def kind_of(subject: Entry | Resource) -> Kind:
    """Return LldapUser or LldapGroup, for an entry or for its object."""
    if isinstance(subject, Resource):
        return LLDAP_USER if subject.kind == LLDAP_USER.kind else LLDAP_GROUP
    return LLDAP_USER if isinstance(subject, User) else LLDAP_GROUP


def name_of(entry: Entry) -> str:
    """Return the entry's name as lldap compares it."""
    return entry.id if isinstance(entry, User) else group_key(entry.display_name)


def lldap_name_of(resource: Resource) -> str:
    """Return the name that an LldapUser or LldapGroup asks for, even in an invalid spec."""
    is_user, spec = resource.kind == LLDAP_USER.kind, resource.spec
    field, key = ("username", user_key) if is_user else ("displayName", group_key)
    name = spec.get(field) if isinstance(spec, dict) else None
    return key(name) if isinstance(name, str) else ""


def describe_entry(entry: Entry) -> str:
    """Name the entry for a message."""
    if isinstance(entry, User):
        return f"user {entry.id}"
    return f"group {bounded(entry.display_name, SHOWN_NAME_BYTES)}"


def is_reserved(group: str) -> bool:
    """Tell whether lldap gives rights by a group of this name, or may come to."""
    return group_key(group).strip().startswith(RESERVED_GROUP_PREFIX)


def virtual_name(instance: str, group: str) -> str:
    """Return the name of a built-in group's object, which can have no underscore."""
    return f"{instance}--{group.replace('_', '-')}"


def virtual_groups(settings: Settings) -> dict[str, str]:
    """Map the key of each built-in group's object to the name of that group."""
    return {
        f"{settings.virtual_group_namespace}/{virtual_name(settings.instance, group)}": group
        for group in sorted(BUILT_IN_GROUPS)
    }


def admin_group_key(settings: Settings) -> str:
    """Return `namespace/name` of the object of lldap_admin."""
    return f"{settings.virtual_group_namespace}/{virtual_name(settings.instance, LLDAP_ADMIN)}"


def is_built_in(group: str) -> bool:
    """Tell whether a group's name is a built-in one.

    Spaces around it do not count: people cannot see them, LDAP ignores them in comparisons, and
    one of lldap's databases ignores those behind.
    """
    return group_key(group).strip() in BUILT_IN_GROUPS


def is_disabled_address(email: str) -> bool:
    """Tell whether it is an address that the operator gives to a disabled account."""
    return email.endswith(DISABLED_DOMAIN) and email.count("@") == 1


def page_of(entry: Entry) -> webui.Page:
    """Return the page of lldap's web UI that lists the account or group."""
    return "Users" if isinstance(entry, User) else "Groups"
