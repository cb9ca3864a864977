"""Holds the example manifest and the links at the top of each kind's reference page."""

from typing import Final, NamedTuple


class Usage(NamedTuple):
    """The example manifest and the links for the reference page of one kind."""

    name: str
    """The metadata.name of the example object."""
    spec: tuple[str, ...]
    """The YAML lines of the example object's spec."""
    guides: dict[str, str]
    """Maps the title of each link to a page in docs/guides/."""
    files: tuple[str, ...]
    """The files in docs/examples/ that the reference page links to."""


USAGE: Final = {
    "LldapUser": Usage(
        "alice",
        (
            "username: alice",
            "email: alice@example.org",
            "groups: [family]",
            "passwordPolicy: Ignore # the password is set in lldap",
        ),
        {"Users": "users.md", "Passwords": "passwords.md", "Deleting": "deleting.md"},
        ("user.yaml", "first-password.yaml", "program.yaml"),
    ),
    "LldapGroup": Usage(
        "family",
        ("displayName: family",),
        {"Groups": "groups.md", "Built-in groups": "admins.md", "Deleting": "deleting.md"},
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
