"""Provides a stub of lldap and builders for tests of `Mirror`, the in-memory cache of lldap."""

from lldap import (
    AttributeSchema,
    AttributeType,
    Directory,
    Group,
    GroupWithMembers,
    Mirror,
    Schema,
    User,
)
from lldap.models import single
from tests.support.clock import FakeClock

ADMINS = GroupWithMembers(1, "lldap_admin", "server-uuid", "", {}, frozenset({"admin"}))
MAIL = AttributeSchema("mail", AttributeType.STRING)
PHONE = AttributeSchema("phone", AttributeType.STRING)


def user(name, **attributes):
    values = {key: (value,) for key, value in attributes.items()}
    return User(name, f"{name}@b.c", "", "", "", f"uuid-{name}", "", values)


def group(number, *members, name="", **attributes):
    values = {key: (value,) for key, value in attributes.items()}
    return GroupWithMembers(number, name or f"group-{number}", "", "", values, frozenset(members))


class Source:
    """A stub of lldap that returns the given users and groups.

    Each read calls `during` after taking its snapshot, so a test can simulate concurrent changes.
    """

    def __init__(self, *things, schema=None):
        self.users = [thing for thing in things if isinstance(thing, User)]
        self.groups = [ADMINS, *(thing for thing in things if isinstance(thing, GroupWithMembers))]
        self.schema = schema or Schema({"mail": MAIL}, {})
        self.known = []
        self.during = lambda: None

    def read_directory(self, known=()):
        self.known.append(list(known))
        read = Directory(list(self.users), list(self.groups), self.schema)
        self.during()
        return read


def alone(group):
    """Return the group without its members, which is how `Mirror` returns groups."""
    return Group(group.id, group.display_name, group.uuid, group.creation_date, group.attributes)


def mark(attributes):
    return single(attributes, "mark")


def mirror_of(source, clock=None):
    mirror = Mirror("Admin", mark, clock=clock or FakeClock())
    mirror.refresh(source)
    return mirror
