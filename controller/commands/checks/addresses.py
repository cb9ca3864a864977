"""Finds the e-mail addresses of leavers, and builds the messages about an address that is reused.

lldap refuses an address that is in use. It accepts the former address of a leaver, but an
application that identifies people by address may then take the newcomer for the leaver.
"""

import datetime
from collections import defaultdict
from collections.abc import Iterable

from controller.access.specs import has_disabled_address
from controller.harness import Resource
from controller.login.disabled import disabled_reason
from controller.ownership.formerowner import former_emails
from controller.ownership.recyclestate import recycle_state
from lldap import User
from lldap.names import email_key, user_key


def find_former_holders(
    accounts: Iterable[User], users: Iterable[Resource], now: datetime.datetime
) -> dict[str, set[str]]:
    """Map the e-mail addresses of disabled or deleted people to their usernames.

    This covers `spec.email` of LldapUsers that are disabled or expired, and the former addresses of
    accounts in the recycle bin. It also covers a locked-out account that stayed in lldap when its
    LldapUser was deleted.
    """
    found = defaultdict(set)
    for account in accounts:
        if (state := recycle_state(account)) or has_disabled_address(account):
            for address in state.emails if state else former_emails(account):
                found[email_key(address)].add(account.id)
    for spec in (each.spec for each in users if disabled_reason(each, now)):
        found[email_key(str(spec.get("email")))].add(user_key(str(spec.get("username"))))
    return found


def describe_used_address(new: Resource, holder: str, username: str) -> str:
    """Return the refusal of a new LldapUser whose address `holder`, a file or an account, uses.

    `username` is the holder's. The message names the person and the address, because it may be one
    of many lines about a list of people.
    """
    return (
        f"cannot create the user {new.spec['username']}: {holder} already uses "
        f"{new.spec['email']}. Choose another address, or give {username} another one. If the "
        f"new account replaces {username}, disable {username} first, which frees the address"
    )


def describe_reuse(username: str, former: str) -> str:
    """Return the warning that the account `username` gets the address that `former` once had."""
    return (
        f"the address of {username} belonged to {former}, so an application may log {username} in "
        f"as {former}. Unless they are one person, first clear the address in each application"
    )
