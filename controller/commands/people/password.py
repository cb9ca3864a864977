"""`password` prints a generated password once the operator has tested it."""

import argparse

from controller.api import PasswordPolicy
from controller.commands.people.generatedpassword import REPLACED, advise_reset, wait_for_password
from controller.commands.people.users import (
    Users,
)
from controller.commands.refusals import (
    RefusedError,
    reporting,
)
from controller.commands.servers import Servers
from controller.commands.terminal.output import say


@reporting
def main(arguments: argparse.Namespace, servers: Servers) -> int:
    """Run the command and return its exit code."""
    users = Users(servers)
    user = users.find(arguments.name)
    password = wait_for_password(servers, users, user)
    is_first = user.spec.get("passwordPolicy") == PasswordPolicy.GENERATE_ONCE
    if is_first and users.accounts.has_replaced_first_password(user):
        raise RefusedError(advise_reset(user, REPLACED))
    say(password)
    return 0
