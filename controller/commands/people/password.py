"""Implements `password`, which prints generated passwords once the operator has verified them."""

import argparse

from controller.api import PasswordPolicy
from controller.commands.people.generatedpassword import REPLACED, advise_reset, wait_for_password
from controller.commands.people.users import Users
from controller.commands.reading.peoplelist import read_people
from controller.commands.refusals import ERROR, Batch, RefusedError, reporting
from controller.commands.servers import Servers
from controller.commands.terminal.output import say
from controller.commands.terminal.text import table
from lldap.names import user_key


@reporting
def main(arguments: argparse.Namespace, servers: Servers) -> int:
    """Run the command and return its exit code.

    For one name, print only the password, so that a script can use the output. For several names or
    a CSV file, print a table. If one account's password cannot be printed, report that and go on
    with the rest.
    """
    names = arguments.names
    if arguments.from_csv:
        listed = read_people(arguments.from_csv)
        if listed.mistakes:
            listed.print_mistakes()
            return ERROR
        names = [each.fields["username"] for each in listed.people]
    users = Users(servers)
    if len(arguments.names) == 1:
        say(_read_password(servers, users, arguments.names[0]))
        return 0

    rows: list[tuple[str, str]] = []

    def add_row(username: str) -> None:
        rows.append((username, _read_password(servers, users, username)))

    batch = Batch()
    batch.each(add_row, dict.fromkeys(map(user_key, names)))
    if rows:
        for line in table([("USERNAME", "PASSWORD"), *rows]):
            say(line)
    return batch.code


def _read_password(servers: Servers, users: Users, username: str) -> str:
    """Return the account's generated password once it works. Raises RefusedError."""
    user = users.find(username)
    password = wait_for_password(servers, users, user)
    is_first = user.spec.get("passwordPolicy") == PasswordPolicy.GENERATE_ONCE
    if is_first and users.accounts.has_replaced_first_password(user):
        raise RefusedError(advise_reset(user, REPLACED))
    return password
