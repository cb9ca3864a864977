"""How lldap compares names, and the names that it has built in."""

from lldap.models import Target

LLDAP_ADMIN = "lldap_admin"
LLDAP_PASSWORD_MANAGER = "lldap_password_manager"  # noqa: S105  (the name of a group)
LLDAP_STRICT_READONLY = "lldap_strict_readonly"

BUILT_IN_GROUPS = frozenset({LLDAP_ADMIN, LLDAP_PASSWORD_MANAGER, LLDAP_STRICT_READONLY})

READ_ONLY_ATTRIBUTES = {
    Target.USER: frozenset(
        {"creation_date", "modified_date", "password_modified_date", "user_id", "uuid"}
    ),
    Target.GROUP: frozenset({"creation_date", "group_id", "modified_date", "uuid"}),
}

BUILT_IN_ATTRIBUTES = {
    Target.USER: READ_ONLY_ATTRIBUTES[Target.USER]
    | {"avatar", "display_name", "first_name", "last_name", "mail"},
    Target.GROUP: READ_ONLY_ATTRIBUTES[Target.GROUP] | {"display_name"},
}

_ASCII_LOWER = {upper: upper + 32 for upper in range(ord("A"), ord("Z") + 1)}


def user_key(user_id: str) -> str:
    """Return the user id as lldap stores it: only ASCII letters lose their case."""
    return user_id.lower() if user_id.isascii() else user_id.translate(_ASCII_LOWER)


def may_collate_equally(one: str, other: str) -> bool:
    """Tell whether two stored user ids differ, and a database may still take them for the same.

    MariaDB's collations ignore accents and trailing spaces, and some take all emoji for the same.
    """
    is_plain = one.isascii() and other.isascii()
    return one != other and (not is_plain or one.rstrip(" ") == other.rstrip(" "))


def attribute_key(name: str) -> str:
    """Return the attribute name as lldap stores it: only ASCII letters lose their case."""
    return user_key(name)


def group_key(display_name: str) -> str:
    """Return the key by which lldap compares group names: their Unicode lower case.

    Python and Rust lower alike, final sigma and dotted I included. Rust knows newer letters (55
    that came after Unicode 14, the one of Python 3.11): names that differ in the case of those
    alone are different here and the same in lldap, which then refuses the second.
    """
    return display_name.lower()


def email_key(email: str) -> str:
    """Return the key by which lldap compares e-mail addresses: their Unicode lower case."""
    return email.lower()


def member_of_problem(display_name: str) -> str | None:
    """Say why an LDAP search by `memberOf` finds nobody in a group of this name, or None.

    lldap splits the name in a filter at every comma and `=` and trims the parts.
    """
    if "," in display_name or "=" in display_name:
        cause = "has a comma or ="
    elif display_name != display_name.strip():
        cause = "begins or ends with a blank"
    else:
        return None
    return f"its name {cause}, so applications that filter by memberOf find nobody in it: rename it"
