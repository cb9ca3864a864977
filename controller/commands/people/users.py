"""Finds an LldapUser by its username, changes it, and waits for the operator's answer."""

import argparse
import functools
import sys
import threading
from collections.abc import Callable, Iterable, Iterator
from typing import Final

from controller.api import (
    DEFAULT_INSTANCE,
    DRY_RUN_ANNOTATION,
    LLDAP_USER,
    PAUSED_ANNOTATION,
)
from controller.api.commands import command_line, entry_option
from controller.api.reasons import Reason
from controller.commands.connections import pages
from controller.commands.output import complain
from controller.commands.servers import Servers
from controller.commands.validate.findings import nearest
from controller.commands.words import list_names, printable, quoted
from controller.harness import Object, Resource, ready_of
from controller.kubernetes.client import GROUP_PATH, Kube
from controller.kubernetes.resource import instance_of
from controller.ownership.entries import claim_of
from informers import ApiFailure, ListWatch, PatchType, StatusError, StatusKind
from lldap.names import user_key

FAILED: Final = 1
ERROR: Final = 2
POLL_SECONDS: Final = 0.5
# Flux removes what kubectl has set, unless it was set under this name. Argo CD keeps it too.
FIELD_MANAGER: Final = "flux-client-side-apply"

WORKING: Final = frozenset({"", Reason.PENDING, Reason.PROGRESSING, Reason.DRIFTED})
"""The reasons of an object that the operator has not finished with."""
PASSING: Final = WORKING | {
    Reason.DEPENDENCY_NOT_READY,
    Reason.LLDAP_UNAVAILABLE,
    Reason.FORBIDDEN,  # The Pod may not have the operator's new password yet.
    Reason.KUBERNETES_UNAVAILABLE,
}
"""The reasons that may go away without a change of the object."""

Main = Callable[[argparse.Namespace, Servers], int]


class RefusedError(Exception):
    """The command cannot do its job. The message says what to do."""


def reporting(main: Main) -> Main:
    """Turn a command's RefusedError or failed request into a message and an exit code."""

    @functools.wraps(main)
    def run(arguments: argparse.Namespace, servers: Servers) -> int:
        try:
            return main(arguments, servers)
        except RefusedError as refusal:
            complain(printable(str(refusal)))
            return FAILED
        except ApiFailure as error:
            advice = "Check with kubectl version"
            if isinstance(error, StatusError) and error.kind is StatusKind.FORBIDDEN:
                advice = (
                    "Name the object's namespace with -n. You need the ClusterRole "
                    "lldap-operator-help-desk of deploy/plugin-role there"
                )
            complain(printable(f"a request to the cluster failed: {error}. {advice}"))
            return ERROR

    return run


class Users:
    """The LldapUsers that the flags -n and --lldap-instance select. Raises ApiFailure."""

    def __init__(self, servers: Servers) -> None:
        self._servers = servers
        self._rest = servers.rest
        self._kube = Kube(self._rest)
        self._instance = servers.chosen_instance
        self._namespace: str | None = servers.flags.get("namespace")

    def all(self) -> list[Resource]:
        """List all namespaces, or that of the context if the caller may not."""
        try:
            return self._list()
        except StatusError as error:
            own = self._servers.context and self._servers.context.namespace
            if error.kind is not StatusKind.FORBIDDEN or self._namespace or not own:
                raise
            self._namespace = own
        return self._list()

    def find(self, username: str) -> Resource:
        """Return the object of an account. Raises RefusedError."""
        key = user_key(username)
        try:
            users = self.all()
        except StatusError as error:
            if error.kind is not StatusKind.FORBIDDEN or not self._namespace:
                raise
            # A Role with resourceNames allows no list. Most objects are named after their account.
            users = self._chosen([self._kube.get(LLDAP_USER.kind, self._namespace, key)])
        found = [each for each in users if claim_of(each) == key]
        if not found:
            raise RefusedError(self._describe_unknown(username, users))
        if len({instance_of(each.raw) for each in found}) == 1:
            found = [each for each in found if has_account(each)] or found
        if len(found) > 1:
            names = [f"{each.key} (instance {instance_of(each.raw)})" for each in found]
            raise RefusedError(
                f"several LldapUsers have the username {quoted(username)}: {list_names(names)}. "
                "Choose one with -n or --lldap-instance"
            )
        return found[0]

    def patch(self, user: Resource, body: Object) -> Resource:
        """Merge `body` into the object, unless another object has its name by now."""
        body = {**body, "metadata": {**body.get("metadata", {}), "uid": user.uid}}
        path = self._kube.path(LLDAP_USER.kind, user.namespace, user.name)
        return Resource(
            self._rest.patch(path, body, content_type=PatchType.MERGE, field_manager=FIELD_MANAGER)
        )

    def watch(self, user: Resource) -> Iterator[Resource]:
        """Yield the object again and again. Raises RefusedError when --timeout is over."""
        clock, seconds = self._servers.clock, self._servers.flags["timeout"]
        deadline, uid, pause = clock.monotonic() + seconds, user.uid, threading.Condition()
        while user.uid == uid:
            yield user
            if clock.monotonic() >= deadline:
                why = "Check that the operator runs"
                if reason_of(user) in PASSING - {""}:
                    why = describe_state(user)
                raise RefusedError(
                    f"the operator was not done with {user.key} in {seconds:g} s. {why}"
                )
            with pause:
                clock.wait(pause, POLL_SECONDS)
            try:
                user = Resource(self._kube.get(LLDAP_USER.kind, user.namespace, user.name))
            except StatusError as error:
                if error.kind is not StatusKind.NOT_FOUND:
                    raise
                break
        raise RefusedError(f"LldapUser {user.key} was deleted meanwhile")

    def _list(self) -> list[Resource]:
        scope = f"/namespaces/{self._namespace}" if self._namespace else ""
        source = ListWatch(self._rest, f"{GROUP_PATH}{scope}/{LLDAP_USER.plural}")
        return [user for page in pages(source) for user in self._chosen(page.items)]

    def _chosen(self, objects: Iterable[Object]) -> list[Resource]:
        users = [Resource(each) for each in objects if self._instance in {None, instance_of(each)}]
        for each in users:
            each.spec.pop("attributes", None)  # Pictures would fill the memory.
        return users

    def _describe_unknown(self, username: str, users: list[Resource]) -> str:
        spellings = {
            str(spelling): claim_of(each)
            for each in users
            for spelling in (each.spec.get("email"), each.name, claim_of(each))
        }
        meant = nearest(username, spellings)
        where = f" in namespace {self._namespace}" if self._namespace else ""
        hint = f"; the nearest is {quoted(spellings[meant])}" if meant else ""
        words = ("--access-only", *entry_option(LLDAP_USER, username))
        export = command_line("export", *words, instance=self._instance or DEFAULT_INSTANCE)
        return (
            f"no LldapUser{where} has the username {quoted(username)}{hint}. If lldap has that "
            f"account, first apply what {export} prints"
        )


def reason_of(user: Resource) -> str:
    """Return the reason of Ready, or "" if the operator has not seen the present spec."""
    ready = ready_of(user.recorded)
    is_current = ready.get("observedGeneration", user.generation) == user.generation
    return str(ready.get("reason", "")) if is_current else ""


def has_account(user: Resource) -> bool:
    """Tell whether the status says that the account is this object's."""
    return bool(user.recorded.get("uuid")) and reason_of(user) != Reason.CONFLICT


def describe_state(user: Resource) -> str:
    """Quote the Ready condition."""
    ready = ready_of(user.recorded)
    return f"LldapUser {user.key} says {ready.get('reason')}: {ready.get('message')}"


def command_for(command: str, user: Resource) -> str:
    """Return one of these commands for the same account."""
    words = (claim_of(user), "-n", user.namespace)
    return command_line(command, *words, instance=instance_of(user.raw))


def require_active(user: Resource) -> None:
    """Raise RefusedError if the operator does not follow the object now."""
    if user.deleting:
        raise RefusedError(f"LldapUser {user.key} is being deleted. Apply it again when it is gone")
    for annotation in (PAUSED_ANNOTATION, DRY_RUN_ANNOTATION):
        if user.asks_for(annotation):
            raise RefusedError(
                f"the operator does nothing for LldapUser {user.key} while it has the annotation "
                f"{annotation}. Remove that first"
            )


def confirm(servers: Servers, what: str) -> None:
    """Name the context and what is about to happen, and ask unless --yes. Raises RefusedError."""
    where = f"context {servers.context.name}" if servers.context else "the cluster of this Pod"
    complain(printable(f"In {where}, this {what}."))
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
