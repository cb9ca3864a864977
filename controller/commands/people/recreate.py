"""Implements `recreate`, which has the operator recreate accounts that were deleted in lldap."""

import argparse

from controller.api.reasons import Reason
from controller.commands.advice import with_context
from controller.commands.people.users import (
    Users,
    ask_to_recreate,
    is_passing,
    reason_of,
    require_active,
)
from controller.commands.refusals import FAILED, RefusedError, describe_state, reporting
from controller.commands.servers import Servers
from controller.commands.terminal.output import complain, say
from controller.commands.terminal.text import printable
from controller.harness import Resource, is_ready, ready_of
from controller.ownership.entries import lldap_name_of


@reporting
def main(arguments: argparse.Namespace, servers: Servers) -> int:
    """Run the command and return its exit code."""
    users = Users(servers)
    if arguments.all:
        found = [each for each in users.all() if reason_of(each) == Reason.DELETED_IN_LLDAP]
    else:
        found = list(map(users.find, arguments.names))
    for user in found:
        require_active(user)
        if reason_of(user) != Reason.DELETED_IN_LLDAP:
            raise RefusedError(f"nothing was created. {describe_state(user)}")
    if not found:
        complain(f"no LldapUser says {Reason.DELETED_IN_LLDAP}")
    asked = [ask_to_recreate(users, user) for user in found]
    code = 0
    for user in (next(filter(_is_answered, users.watch(each))) for each in asked):
        if is_ready(user):
            text = f"{lldap_name_of(user)} was created again: {ready_of(user.recorded)['message']}"
            say(with_context(printable(text), vars(arguments)))
        else:
            complain(printable(describe_state(user)))
            code = FAILED
    return code


def _is_answered(user: Resource) -> bool:
    return not is_passing(user) and reason_of(user) != Reason.DELETED_IN_LLDAP
