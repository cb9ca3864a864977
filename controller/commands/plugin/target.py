"""Decides which cluster and which lldap a command works on, and opens the way there."""

import os
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager, suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from controller.commands.connections import ROUTE, OperatorDeployment, api_server, routed
from controller.commands.plugin.discovery import find_operator
from controller.commands.plugin.portforward import ForwardError, Tunnels
from controller.commands.plugin.reader import DiscoveryError, Reader
from controller.commands.plugin.settings import operator_environ
from controller.configuration import values
from controller.configuration.config import ConfigError, load_some
from controller.configuration.contradictions import Mistake
from controller.kubernetes.cluster import current_context
from controller.process.clock import SystemClock


@dataclass(frozen=True, slots=True)
class Target:
    """Holds the settings of a command, and the operator from which they were taken, if any."""

    environ: Mapping[str, str]
    operator: OperatorDeployment | None = None


def names_lldap(environ: Mapping[str, str], flags: Mapping[str, Any]) -> bool:
    """Tell whether the user gives the settings, so that no operator is looked for."""
    return bool(environ.get("LLDAP_URL")) or flags.get("lldap_url") is not None


@contextmanager
def operator_target(environ: Mapping[str, str], flags: Mapping[str, Any]) -> Iterator[Target]:
    """Find the operator, and lead the connections within the block to its lldap.

    Raises ConfigError.
    """
    own = load_some(("kubeconfig", "call_seconds", "lldap_instance"), environ, flags, {})
    is_chosen = flags.get("lldap_instance") or environ.get("LLDAP_INSTANCE")
    kubeconfig, seconds, route = own["kubeconfig"], own["call_seconds"], ROUTE.get()
    try:
        context = current_context(kubeconfig, route.context)
    except ConfigError as error:
        if route.context:
            raise
        unset = Mistake("LLDAP_URL", "is not set, so the settings have to come from the cluster")
        raise ConfigError((*error.mistakes, unset)) from None
    # Another shell may switch the current context while the command runs.
    route = replace(route, context=context and context.name)
    with ExitStack() as stack:
        stack.enter_context(routed(route))
        reader = Reader(stack.enter_context(api_server(kubeconfig, seconds, SystemClock())))
        instance = own["lldap_instance"] if is_chosen else None
        found = find_operator(reader, instance, flags.get("operator_namespace"))
        try:
            folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
            settings = operator_environ(found, environ, flags, folder)
        except OSError as error:
            why = f"no temporary file can be written ({error.strerror}). Set TMPDIR"
            raise DiscoveryError(why) from None
        for_kubectl = {
            **os.environ,
            **({"KUBECONFIG": _expanded(kubeconfig)} if kubeconfig else {}),
        }
        tunnels = Tunnels(reader, found.deployment, route.context, for_kubectl, seconds)
        stack.enter_context(closing(tunnels))
        # Opened now, so that a missing permission stops the command before it does anything. An
        # lldap that is down and a URL that is none are for the command to report.
        with suppress(ForwardError, ValueError):
            url = urlsplit(values.url(values.unwrapped(settings["LLDAP_URL"])))
            tunnels.reach(url.hostname or "", url.port or (443 if url.scheme == "https" else 80))
        stack.enter_context(routed(replace(route, reach=tunnels.reach, operator=found.deployment)))
        yield Target(settings, found.deployment)


def _expanded(paths: str) -> str:
    return os.pathsep.join(str(Path(p).expanduser()) for p in paths.split(os.pathsep) if p)
