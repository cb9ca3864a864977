"""Implements `password`, which prints generated passwords once the operator has verified them."""

import argparse

from controller.api import PasswordPolicy
from controller.commands.people.generatedpassword import REPLACED, advise_reset, wait_for_password
from controller.commands.people.users import Users
from controller.commands.reading.peoplelist import read_people
from controller.commands.reading.unicodeforms import mended
from controller.commands.refusals import ERROR, Batch, RefusedError, reporting
from controller.commands.servers import Servers
from controller.commands.terminal.output import say
from controller.commands.terminal.text import quoted, table
from controller.configuration.config import mistaken
from controller.harness import Resource
from controller.ownership.entries import lldap_name_of
from lldap.names import email_key, user_key


@reporting
def main(arguments: argparse.Namespace, servers: Servers) -> int:
    """Run the command and return its exit code.

    For one name, print only the password, so that a script can use the output. For several names or
    a CSV file, print a table. If one account's password cannot be printed, report that and go on
    with the rest.
    """
    # Pairs of a username and the address that the list gives, which is "" without a list.
    people = [(user_key(name), "") for name in arguments.names]
    if (arguments.column or arguments.cell) and not arguments.from_csv:
        flag = "--column" if arguments.column else "--cell"
        raise mistaken(flag, "needs --from-csv. Add that, or leave it out")
    if arguments.from_csv:
        listed = read_people(arguments, servers.clock.now())
        if listed.mistakes:
            listed.print_mistakes()
            return ERROR
    users = Users(servers, times_out_once=True)
    if arguments.from_csv:
        listed.normalize(users.usernames())
        people = [(user_key(e.fields["username"]), e.fields["email"]) for e in listed.people]
    if len(arguments.names) == 1:
        say(_read_password(servers, users, users.find(arguments.names[0])))
        return 0

    rows: list[tuple[str, str]] = []

    def add_row(person: tuple[str, str]) -> None:
        username, address = person
        user = users.find(username)
        if address:
            _require_address(user, address)
        rows.append((username, _read_password(servers, users, user)))

    batch = Batch()
    batch.each(add_row, dict.fromkeys(people))
    if rows:
        for line in table([("USERNAME", "PASSWORD"), *rows]):
            say(line)
    return batch.code


def _require_address(user: Resource, address: str) -> None:
    """Raise RefusedError unless the LldapUser has the address that the list gives.

    Otherwise a new person whose username is taken would be handed the password of its holder.
    """
    if email_key(mended(user.spec.get("email", ""), wide=True)) != email_key(address):
        raise RefusedError(
            f"LldapUser {user.key} has the username {lldap_name_of(user)}, but not the address "
            f"{quoted(address)}, so it may belong to another person. Correct that row of the list"
        )


def _read_password(servers: Servers, users: Users, user: Resource) -> str:
    """Return the account's generated password once it works. Raises RefusedError."""
    password = wait_for_password(servers, users, user)
    is_first = user.spec.get("passwordPolicy") == PasswordPolicy.GENERATE_ONCE
    if is_first and users.accounts.has_replaced_first_password(user):
        raise RefusedError(advise_reset(user, REPLACED))
    return password
