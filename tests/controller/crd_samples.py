"""Provides sample specs of the four custom resource kinds, and helpers for tests of the API."""

from controller.api import (
    LLDAP_ATTRIBUTE_SCHEMA,
    LLDAP_GROUP,
    LLDAP_MEMBERSHIP,
    LLDAP_USER,
    AttributeSchemaSpec,
    GroupSpec,
    Kind,
    MembershipSpec,
    UserSpec,
)
from tests.support.envtest import Key, manifest

SPECS = {
    LLDAP_USER: {"username": "alice", "email": "alice@example.org", "passwordPolicy": "Ignore"},
    LLDAP_GROUP: {"displayName": "Engineers"},
    LLDAP_MEMBERSHIP: {"userName": "alice", "groupName": "Engineers"},
    LLDAP_ATTRIBUTE_SCHEMA: {
        "attributeName": "department",
        "attributeType": "String",
        "target": "User",
    },
}
PARSERS = {
    LLDAP_USER: UserSpec.parse,
    LLDAP_GROUP: GroupSpec.parse,
    LLDAP_MEMBERSHIP: MembershipSpec.parse,
    LLDAP_ATTRIBUTE_SCHEMA: AttributeSchemaSpec.parse,
}
LEFT_OUT = object()
DRY_RUN = Key("default", "never-stored")


def changed(kind, changes):
    spec = SPECS[kind] | dict(changes)
    return {name: value for name, value in spec.items() if value is not LEFT_OUT}


def attributes(*names):
    return {"attributes": [{"name": name, "value": ["x"]} for name in names]}


SECRET = {"name": "passwords", "key": "alice"}


def case_id(value):
    if isinstance(value, Kind):
        return value.short
    if isinstance(value, dict):
        return ascii({k: "-" if v is LEFT_OUT else v for k, v in value.items()})[:60]
    return value[:60] if isinstance(value, str) else None


def created(admin, kind, key, spec):
    answer = admin.create(kind, manifest(kind, key, spec))
    assert answer.status == 201, answer.body
    return answer.body
