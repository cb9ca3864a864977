"""Words the steps in lldap's web UI that messages advise.

Each phrase names the page and the button with the labels of lldap 0.6.3, and begins in lower case
so that it can continue a sentence. The phrases are short because a condition's message has a limit.
"""

from typing import Final, Literal

Page = Literal["Users", "Groups", "Users or Groups"]
"""The list in the web UI's navigation bar that has the account or group."""

FORGOT_PASSWORD: Final = 'click "Forgot your password?" on lldap\'s login page'  # noqa: S105


def open_entry(page: Page, name: str) -> str:
    """Say how to reach the page of an account or group."""
    return f"open {name} under {page} in lldap's web UI"


def delete_entry(page: Page, name: str) -> str:
    """Say how to delete an account or group."""
    return f"click Delete beside {name} under {page} in lldap's web UI"


def set_password(name: str) -> str:
    """Say how an admin sets the password of an account."""
    return f'{open_entry("Users", name)}, and click "Modify password"'


def add_to_group(name: str) -> str:
    """Say how to add an account to a group."""
    return f'{open_entry("Users", name)}, choose the group, and click "Add to group"'


def remove_from_group(name: str) -> str:
    """Say how to remove an account from a group."""
    return f"{open_entry('Users', name)}, and click the red X beside the group"


def clear_field(page: Page, name: str, attribute: str) -> str:
    """Say how to remove the values of an attribute from one account or group.

    Advice must not say "remove the attribute". The only button for that is on the schema pages,
    and it deletes the values of every account.
    """
    return (
        f"{open_entry(page, name)}, empty the field {attribute.capitalize()}, "
        'and click "Save changes"'
    )


def remove_rows(page: Page, name: str, attribute: str) -> str:
    """Say how to remove the values of a list attribute from one account or group."""
    return (
        f"{open_entry(page, name)}, click the red X beside each row of "
        f'{attribute.capitalize()}, and click "Save changes"'
    )


def delete_from_schema(target: str, attribute: str) -> str:
    """Say how to delete an attribute with all its values. `target` is "user" or "group"."""
    return (
        f'click Delete beside {attribute} under "{target.capitalize()} schema" in lldap\'s web UI'
    )
