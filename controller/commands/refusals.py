"""Error reporting for the commands that act on accounts, such as `disable` and `password`.

It also builds the command lines that their messages recommend.
"""

import argparse
import functools
import sys
from collections.abc import Callable, Iterable
from typing import Final, TypeVar

from controller.api import LLDAP_USER
from controller.api.commands import FOLDER, account_command, user_command
from controller.commands.servers import Servers
from controller.commands.terminal.output import complain
from controller.commands.terminal.text import name_or_placeholder, printable
from controller.harness import Resource, ready_of
from controller.kubernetes.client import is_forbidden
from controller.kubernetes.resource import instance_of
from controller.ownership.entries import lldap_name_of
from informers import ApiFailure

FAILED: Final = 1
ERROR: Final = 2
T = TypeVar("T")
Main = Callable[[argparse.Namespace, Servers], int]


class RefusedError(Exception):
    """The command did not do all that the user requested. The message is shown to the user."""


class Batch:
    """Processes several accounts, and continues after a failure as kubectl does.

    `code` is the highest exit code of the failures so far.
    """

    code = 0

    def each(self, step: Callable[[T], Resource | None], items: Iterable[T]) -> list[Resource]:
        """Call `step` for each item, and return the results other than None.

        A RefusedError or ApiFailure is printed, and does not stop the remaining items.
        """
        results = []
        for item in items:
            try:
                results.append(step(item))
            except (RefusedError, ApiFailure) as error:
                self.code = max(self.code, _report(error))
        return [each for each in results if each is not None]


def reporting(main: Main) -> Main:
    """Wrap `main` so that a RefusedError or ApiFailure becomes a message and an exit code."""

    @functools.wraps(main)
    def run(arguments: argparse.Namespace, servers: Servers) -> int:
        try:
            return main(arguments, servers)
        except (RefusedError, ApiFailure) as error:
            return _report(error)

    return run


def _report(error: RefusedError | ApiFailure) -> int:
    if isinstance(error, RefusedError):
        complain(printable(str(error)))
        return FAILED
    # The response seems to be from a proxy instead of the API server. The error includes advice.
    if error.intercepted:
        complain(printable(f"a request to the cluster failed: {error}"))
        return ERROR
    advice = "Check with `kubectl version`"
    if is_forbidden(error):
        advice = (
            "Name the object's namespace with -n. If that is refused too, you need the "
            "ClusterRole lldap-operator-help-desk of deploy/plugin-role there, with which you can "
            "take over every account of that namespace, an admin's too"
        )
    complain(printable(f"a request to the cluster failed: {error}. {advice}"))
    return ERROR


def ask_to_continue(servers: Servers) -> None:
    """Ask on the terminal whether to do what the command has announced, unless --yes was given.

    Raises RefusedError if the caller declines or has no terminal.
    """
    if servers.flags["yes"]:
        return
    if sys.stdin is None or not sys.stdin.isatty():
        raise RefusedError("nothing was changed: there is no terminal to ask on. Add --yes")
    with servers.prompting():
        sys.stderr.write("Continue? [y/N] ")
        sys.stderr.flush()
        answer = sys.stdin.readline()
    if answer.strip().lower() not in {"y", "yes"}:
        raise RefusedError("nothing was changed")


def command_for(command: str, *users: Resource) -> str:
    """Return the command line `kubectl lldap COMMAND USERNAME`, to recommend in a message.

    For several LldapUsers, the line has the placeholder NAME instead of a username.
    """
    name = name_or_placeholder([*map(lldap_name_of, users)])
    instance = instance_of(users[0].raw)
    if len({each.namespace for each in users}) > 1:
        return account_command(command, name, instance=instance)
    return user_command(command, name, users[0].namespace, instance)


def editing_command(command: str, user: Resource) -> str:
    """Return the command line of `disable` or `enable` that also edits the LldapUser's manifest.

    The line names the LldapUser's namespace, because a team may read no other namespace.
    """
    name = lldap_name_of(user)
    options = ("-n", user.namespace, *FOLDER)
    return account_command(command, name, options=options, instance=instance_of(user.raw))


def describe_state(resource: Resource) -> str:
    """Return a sentence with the reason and the message of the object's Ready condition."""
    ready = ready_of(resource.recorded)
    return f"{resource.kind} {resource.key} says {ready.get('reason')}: {ready.get('message')}"


def describe_waiting_deletion(resource: Resource) -> str:
    """Say what a Terminating object waits for, and how to lock its account out meanwhile."""
    state = describe_state(resource)
    if resource.kind != LLDAP_USER.kind or resource.spec.get("disabled"):
        return state
    return (
        f"{state}. To lock {lldap_name_of(resource)} out while the deletion waits, apply the "
        "object with `disabled: true`"
    )
