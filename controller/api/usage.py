"""The example and the links with which each kind's reference page starts."""

from typing import Final, NamedTuple


class Usage(NamedTuple):
    """Holds an example's name and the lines of its spec, and links by their titles."""

    name: str
    spec: tuple[str, ...]
    guides: dict[str, str]
    files: tuple[str, ...]


USAGE: Final = {
    "LldapUser": Usage(
        "alice",
        (
            "username: alice",
            "email: alice@example.org",
            "groups: [family]",
            "passwordPolicy: Ignore # the password is set in lldap",
        ),
        {"Users": "users.md", "Passwords": "passwords.md"},
        ("user.yaml", "program.yaml"),
    ),
    "LldapGroup": Usage(
        "family",
        ("displayName: family",),
        {"Groups": "groups.md", "Built-in groups": "admins.md"},
        ("group.yaml", "built-in-group.yaml"),
    ),
    "LldapMembership": Usage(
        "bob-family",
        ("userName: bob", "groupName: family"),
        {"Memberships": "groups.md#memberships", "Kyverno": "tenants.md#kyverno-policies"},
        ("membership.yaml", "kyverno/default-group.yaml"),
    ),
    "LldapAttributeSchema": Usage(
        "user-phone",
        ("attributeName: phone", "attributeType: String", "target: User"),
        {"Attributes": "attributes.md"},
        ("attribute-schema.yaml",),
    ),
}
