"""`enable` ends a lock-out, and prints the new first password."""

import argparse

from controller.commands.output import say
from controller.commands.people.password import wait_for_password
from controller.commands.people.users import Users, reporting, require_active
from controller.commands.servers import Servers


@reporting
def main(arguments: argparse.Namespace, servers: Servers) -> int:
    """Run the command and return its exit code."""
    users = Users(servers)
    user = users.find(arguments.name)
    require_active(user)
    say(wait_for_password(servers, users, users.patch(user, {"spec": {"disabled": None}})))
    return 0
