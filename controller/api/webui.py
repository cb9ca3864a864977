"""Provides the instructions for lldap's web UI that the operator includes in its messages.

The phrases describe the pages and buttons of lldap 0.6.4. Each begins in lower case, so that it can
continue a sentence. The phrases are short because the message of a condition has a maximum length.
"""

from typing import Final, Literal

Page = Literal["Users", "Groups", "Users or Groups"]
"""The item in the navigation bar of lldap's web UI under which an account or group is listed.

"Users or Groups" is for a message that applies to both accounts and groups.
"""

FORGOT_PASSWORD: Final = 'click "Forgot your password?" on lldap\'s login page'  # noqa: S105


def open_entry(page: Page, name: str) -> str:
    """Return instructions for opening the page of an account or group in lldap's web UI."""
    return f"open {name} under {page} in lldap's web UI"


def delete_entry(page: Page, name: str) -> str:
    """Return instructions for deleting an account or group in lldap's web UI."""
    return f"click Delete beside {name} under {page} in lldap's web UI"


def set_password(name: str) -> str:
    """Return instructions with which an admin sets an account's password in lldap's web UI."""
    return f'{open_entry("Users", name)}, and click "Modify password"'


def add_to_group(name: str) -> str:
    """Return instructions for adding an account to a group in lldap's web UI."""
    return f'{open_entry("Users", name)}, choose the group, and click "Add to group"'


def remove_from_group(name: str) -> str:
    """Return instructions for removing an account from a group in lldap's web UI."""
    return f"{open_entry('Users', name)}, and click the red X beside the group"


def set_field(page: Page, name: str, attribute: str, value: str) -> str:
    """Return instructions for setting an attribute of one account or group in lldap's web UI."""
    return (
        f'{open_entry(page, name)}, set the field {attribute.capitalize()} to "{value}", '
        'and click "Save changes"'
    )


def clear_field(page: Page, name: str, attribute: str) -> str:
    """Return instructions for clearing an attribute of one account or group in lldap's web UI.

    The text must not say "remove the attribute". That would lead users to the Delete button on the
    schema page, which deletes the attribute's values from every account or group.
    """
    return (
        f"{open_entry(page, name)}, empty the field {attribute.capitalize()}, "
        'and click "Save changes"'
    )


def remove_rows(page: Page, name: str, attribute: str) -> str:
    """Return instructions for clearing a list attribute of one account or group in the web UI."""
    return (
        f"{open_entry(page, name)}, click the red X beside each row of "
        f'{attribute.capitalize()}, and click "Save changes"'
    )


def delete_from_schema(target: str, attribute: str) -> str:
    """Return instructions for deleting an attribute from lldap's schema, with all its values.

    `target` is "user" or "group".
    """
    return (
        f'click Delete beside {attribute} under "{target.capitalize()} schema" in lldap\'s web UI'
    )
