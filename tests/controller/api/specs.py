"""Tables of example specs that the CRDs must accept (ACCEPTED) or reject (REFUSED)."""

from controller.api import KINDS, LLDAP_ATTRIBUTE_SCHEMA, LLDAP_GROUP, LLDAP_MEMBERSHIP, LLDAP_USER
from tests.controller.crd_samples import LEFT_OUT, SECRET, attributes


def each(kind, field, *values):
    """Return an ACCEPTED case for each of the given values of `field`."""
    return [(kind, {field: value}) for value in values]


def refused(kind, field, says, *values):
    """Return a REFUSED case for each value of `field`. The error message must contain `says`."""
    return [(kind, {field: value}, f"spec.{field}", says) for value in values]


def refused_names(kind, says, *names):
    """Return a REFUSED case for each invalid name in `spec.attributes`."""
    return [(kind, attributes("ok", name), "spec.attributes[1].name", says) for name in names]


LONG = "ö" * 255
USERNAMES = ("a" * 255, "Alice.Smith_2-x", "..a", "-", "Pat+home@Example.org", "John Doe", "jörg")
EMAILS = ("", "a" * 251 + "@b.c", "backup@service-account", "none", "ö+tag@bücher.example")
ACCEPTED = [
    *((kind, {}) for kind in KINDS),
    *((kind, {"deletionPolicy": "Retain"}) for kind in KINDS),
    *each(LLDAP_USER, "username", *USERNAMES),
    *each(LLDAP_USER, "email", *EMAILS),
    (LLDAP_USER, {"displayName": "", "firstName": LONG, "lastName": LONG}),
    (LLDAP_USER, attributes(*(f"a{n}" for n in range(64)))),
    (LLDAP_USER, attributes("a" * 64, "avatar", "costCenter", "1abc", "mail-alias", "Group-Id")),
    (LLDAP_USER, {"attributes": [{"name": "phones", "value": []}]}),
    (LLDAP_USER, {"passwordPolicy": "Manage", "passwordSecretRef": SECRET}),
    (LLDAP_USER, {"passwordPolicy": "Generate", "passwordSecretRef": {"name": "login"}}),
    *((LLDAP_USER, {"passwordPolicy": policy}) for policy in ("Generate", "GenerateOnce")),
    (LLDAP_USER, {"passwordPolicy": "Ignore", "passwordSecretRef": {"name": "x", "key": "host"}}),
    (LLDAP_USER, {"passwordPolicy": LEFT_OUT, "passwordSecretRef": SECRET}),
    (LLDAP_USER, {"passwordSecretRef": {"name": "a.b-c", "key": ".Key_1-x"}}),
    (LLDAP_USER, {"passwordSecretRef": {"name": "a" * 253, "key": "k" * 253}}),
    *each(LLDAP_GROUP, "displayName", "G", LONG, "all of us"),
    (LLDAP_GROUP, attributes("avatar", "mail", "first-name")),
    (LLDAP_MEMBERSHIP, {"userName": "with a blank", "groupName": LONG}),
    *each(LLDAP_ATTRIBUTE_SCHEMA, "attributeType", "Integer", "JpegPhoto", "DateTime"),
    *each(LLDAP_ATTRIBUTE_SCHEMA, "attributeName", "a" * 64, "1abc", "mail-alias", "-a-"),
    (LLDAP_ATTRIBUTE_SCHEMA, {"target": "Group", "attributeName": "Avatar"}),
    (LLDAP_ATTRIBUTE_SCHEMA, {"isList": True, "isVisible": True, "isEditable": True}),
]

PATHS = ("a,b", "a=b", "a/b", "a\\b", " a", "a ", ".", "..")
MISTAKABLE = ("alice\n", "a\u00a0b", "a\u200bb", "JÖRG", "\u212aim")
BLANK_EMAILS = ("a b@c.d", "a@b.c\n", "a\u00a0@b.c", "a@\u200bb.c", "a\u0000@b.c")
BY_LLDAP = "lldap itself sets"
BUILT_IN = ("mail", "Avatar", "UUID", "first_name", "password_modified_date", "Kubernetes-Owner")
REFUSED = [
    *((kind, {"deletionPolicy": "Keep"}, "spec.deletionPolicy", "Retain") for kind in KINDS),
    *refused(LLDAP_USER, "username", "Required", LEFT_OUT),
    *refused(LLDAP_USER, "username", "at least 1", ""),
    *refused(LLDAP_USER, "username", "255", "a" * 256),
    *refused(LLDAP_USER, "username", "string", 7),
    *refused(LLDAP_USER, "username", "must not contain , = / or \\", *PATHS),
    *refused(LLDAP_USER, "username", "must not contain invisible characters", *MISTAKABLE),
    *refused(LLDAP_USER, "email", "255", "a" * 252 + "@b.c"),
    *refused(LLDAP_USER, "email", "must not contain spaces", *BLANK_EMAILS),
    *refused(LLDAP_USER, "displayName", "255", LONG + "ö"),
    (LLDAP_USER, attributes(*(f"a{n}" for n in range(65))), "spec.attributes", "64"),
    *refused_names(LLDAP_USER, "should match", "größe", "cost_center"),
    *refused_names(LLDAP_USER, "instead of an attribute", "Mail", "display_name", "last_name"),
    *refused_names(LLDAP_USER, BY_LLDAP, "UUID", "user_id", "password_modified_date"),
    *refused_names(LLDAP_USER, "remove the entry", "Kubernetes-Owner"),
    (LLDAP_USER, attributes("a", "A"), "spec.attributes", "keep one entry for each attribute"),
    (LLDAP_USER, {"attributes": [{"name": "a"}]}, "spec.attributes[0].value", "Required"),
    *refused(LLDAP_USER, "passwordPolicy", "Manage", "Never"),
    *(
        (LLDAP_USER, {"passwordPolicy": policy}, "spec.passwordSecretRef", "name your Secret")
        for policy in (LEFT_OUT, "Manage", "InitialOnly")
    ),
    (
        LLDAP_USER,
        {"passwordPolicy": "Manage", "passwordSecretRef": None},
        "spec.passwordSecretRef",
        "name your Secret",
    ),
    (
        LLDAP_USER,
        {"passwordPolicy": "Generate", "passwordSecretRef": {"name": "login", "key": "host"}},
        "spec.passwordSecretRef",
        "leave the key out",
    ),
    *(
        (
            LLDAP_USER,
            {"passwordSecretRef": SECRET | change},
            f"spec.passwordSecretRef.{field}",
            says,
        )
        for field, says, change in (
            ("name", "253", {"name": "a" * 254}),
            ("name", "should match", {"name": "../other"}),
            ("key", "should match", {"key": "a b"}),
        )
    ),
    *refused(LLDAP_GROUP, "displayName", "255", LONG + "ö"),
    *refused_names(LLDAP_GROUP, "set spec.displayName instead", "Display_Name"),
    *refused_names(LLDAP_GROUP, BY_LLDAP, "uuid", "Group_Id", "creation_date"),
    *refused_names(LLDAP_GROUP, "remove the entry", "kubernetes-owner"),
    (LLDAP_GROUP, attributes("a", "A"), "spec.attributes", "keep one entry for each attribute"),
    *refused(LLDAP_MEMBERSHIP, "userName", "at least 1", ""),
    *refused(LLDAP_MEMBERSHIP, "groupName", "255", "g" * 256),
    *refused(LLDAP_ATTRIBUTE_SCHEMA, "attributeName", "should match", "cost_center", "a\n"),
    *refused(LLDAP_ATTRIBUTE_SCHEMA, "attributeName", "choose another", *BUILT_IN),
    (
        LLDAP_ATTRIBUTE_SCHEMA,
        {"target": "Group", "attributeName": "Group_id"},
        "spec.attributeName",
        "choose another",
    ),
    *refused(LLDAP_ATTRIBUTE_SCHEMA, "attributeType", "JpegPhoto", "JPEG_PHOTO"),
    *refused(LLDAP_ATTRIBUTE_SCHEMA, "target", "User", "user"),
    *refused(LLDAP_ATTRIBUTE_SCHEMA, "isList", "boolean", "yes"),
]
