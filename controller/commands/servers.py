"""The settings of a command, and its connections to the cluster and to lldap."""

import os
import sys
import tempfile
from collections.abc import Callable, Iterator, Mapping
from contextlib import (
    AbstractContextManager,
    ExitStack,
    closing,
    contextmanager,
    nullcontext,
    suppress,
)
from functools import cached_property
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from controller.commands.cluster.connections import (
    USER_AGENT,
    AdminCredentials,
    OperatorDeployment,
    lldap_transport,
    opaque_clients,
    own_credentials,
)
from controller.commands.plugin.discovery import find_operator
from controller.commands.plugin.portforward import ForwardError, Tunnels
from controller.commands.plugin.reader import DiscoveryError, Reader
from controller.commands.plugin.settings import operator_environ
from controller.commands.terminal import colour
from controller.commands.terminal.progress import Progress
from controller.commands.terminal.text import printable
from controller.configuration import values
from controller.configuration.config import Config, ConfigError, detect, load, load_some, mistaken
from controller.configuration.contradictions import Mistake
from controller.configuration.settings import Settings
from controller.kubernetes.cluster import ClusterId, connect, current_context
from controller.kubernetes.context import Context
from controller.process.clock import Clock, SystemClock
from informers import ApiClientTransport, RestClient
from lldap import Client, HttpTransport, Session
from lldap.connection import Reach, directly
from lldap.passwords import Passwords
from lldap.session import NOOP


class Servers:
    """Opens each connection at its first use. Every member may raise ConfigError.

    The settings are the user's own until `use_operator` has been called.
    """

    def __init__(
        self,
        flags: Mapping[str, Any],
        environ: Mapping[str, str],
        clock: Clock,
        progress: Progress | None = None,
        detected: Mapping[str, str] | None = None,
    ) -> None:
        self.flags = flags
        self.environ = environ
        self.clock = clock
        self.operator: OperatorDeployment | None = None
        self.before_lldap_write: Callable[[float], None] | None = None
        self._detected = detect(environ, terminal=False) if detected is None else detected
        self._progress = progress
        self.reach: Reach = directly
        self._stack = ExitStack()

    def close(self) -> None:
        """Close whatever was opened."""
        self._stack.close()

    def prompting(self) -> AbstractContextManager[None]:
        """Leave the terminal to the block."""
        return self._progress.hidden() if self._progress else nullcontext()

    def describe_context(self) -> str:
        """Name the cluster for a message."""
        return f"context {self.context.name}" if self.context else "the cluster of this Pod"

    def describe(self) -> str:
        """Say which context and which lldap a command is about to change."""
        parts = []
        with suppress(ConfigError):  # A command that needs the cluster reports this itself.
            parts.append(self.describe_context())
        if self.operator:
            parts.append(str(self.operator))
        if self.knows_lldap:  # Only a valid URL is quoted, because another could hold a password.
            parts.append(f"lldap at {self.setting('lldap_url')}")
        return printable(f"working on {', '.join(parts) or 'no context'}")

    # --- settings ----------------------------------------------------------------------------

    def read_settings(self, *names: str) -> Mapping[str, Any]:
        """Return some settings, whatever mistakes the others have."""
        return load_some(names, self.environ, self.flags, self._detected)

    def setting(self, name: str) -> Any:  # noqa: ANN401 - the type of that field of Config
        """Return one setting, whatever mistakes the others have."""
        return self.read_settings(name)[name]

    @cached_property
    def config(self) -> Config:
        """All settings."""
        return load(self.environ, self.flags, self._detected)

    @property
    def knows_lldap(self) -> bool:
        """Whether the settings have lldap's URL."""
        return bool(self.environ.get("LLDAP_URL")) or self.flags.get("lldap_url") is not None

    @property
    def chosen_instance(self) -> str | None:
        """The instance that the settings name, if they name one."""
        instance = self.setting("lldap_instance")
        is_chosen = self.flags.get("lldap_instance") or self.environ.get("LLDAP_INSTANCE")
        return instance if is_chosen else None

    def use_operator(self) -> None:
        """Take the settings and the lldap of the cluster's operator, unless LLDAP_URL is set.

        The operator's password goes to another URL only if flags name both the operator and URL.
        """
        namespace, own_url = self.flags.get("operator_namespace"), self.flags.get("lldap_url")
        if self.knows_lldap and not namespace:
            return
        if self.knows_lldap and not own_url:
            why = "is set, so --operator-namespace would have no effect. Leave one of them out."
            raise mistaken("LLDAP_URL", why)
        own = self.read_settings("kubeconfig", "call_seconds", "lldap_instance")
        try:
            context = self.context.name if self.context else None
        except ConfigError as error:
            if self.flags.get("context"):
                raise
            why = "is not set, so the settings have to come from the cluster"
            raise ConfigError((*error.mistakes, Mistake("LLDAP_URL", why))) from None
        reader = Reader(self.rest)
        found = find_operator(reader, self.chosen_instance, namespace)
        try:
            folder = Path(self._stack.enter_context(tempfile.TemporaryDirectory()))
            environ = operator_environ(found, self.environ, self.flags, folder)
        except OSError as error:
            why = f"no temporary file can be written ({error.strerror}). Set TMPDIR"
            raise DiscoveryError(why) from None
        for_kubectl = dict(self.environ)
        if own["kubeconfig"]:
            for_kubectl["KUBECONFIG"] = _expanded(own["kubeconfig"])
        tunnels = Tunnels(reader, found.deployment, context, for_kubectl, own["call_seconds"])
        self._stack.callback(tunnels.close)
        # Opened now, so that a missing permission stops the command before it does anything. An
        # lldap that is down and a URL that is none are for the command to report.
        with suppress(ForwardError, ValueError):
            url = urlsplit(values.url(values.unwrapped(own_url or environ["LLDAP_URL"])))
            address = url.hostname or "", url.port or (443 if url.scheme == "https" else 80)
            if own_url:
                tunnels.direct.add(address)
            tunnels.reach(*address)
        self.environ, self.operator, self.reach = environ, found.deployment, tunnels.reach

    # --- the cluster -------------------------------------------------------------------------

    @cached_property
    def context(self) -> Context | None:
        """The context, or None in a Pod. It stays if another shell switches the current one."""
        return current_context(self.setting("kubeconfig"), self.flags.get("context"))

    @property
    def rest(self) -> RestClient:
        """A client of the API server."""
        return RestClient(
            self._api,
            call_seconds=self.setting("call_seconds"),
            metrics=self._progress,
            now=self.clock.now,
            monotonic=self.clock.monotonic,
        )

    @cached_property
    def cluster(self) -> ClusterId:
        """The cluster's name in owner attributes, or the reason why that is unknown."""
        cluster = ClusterId(self.config.lldap_cluster_id, self.rest)
        cluster.step()
        return cluster

    @property
    def settings(self) -> Settings:
        """The operator's rules. If the cluster's name is unknown, no entry counts as its own."""
        return Settings.of(self.config, self.cluster.value or "")

    @cached_property
    def _api(self) -> ApiClientTransport:
        context = self.context.name if self.context else None
        with self.prompting():  # A credential plugin may prompt.
            api = connect(self.setting("kubeconfig"), user_agent=USER_AGENT, context=context)
        return self._stack.enter_context(closing(api))

    # --- lldap -------------------------------------------------------------------------------

    @cached_property
    def credentials(self) -> AdminCredentials:
        """The operator's account."""
        return own_credentials(self.config)

    @cached_property
    def session(self) -> Session:
        """The session with lldap, which logs in at its first call."""
        return Session(
            self._connect_lldap(),
            self.credentials,
            clock=self.clock,
            call_seconds=self.config.call_seconds,
            before_write=self.before_lldap_write,
            metrics=self._progress or NOOP,
            retry_login=self.credentials.switch_reading,
        )

    @cached_property
    def client(self) -> Client:
        """A client of lldap."""
        return Client(self.session, ids_first=True)

    @cached_property
    def passwords(self) -> Passwords:
        """Sets and tests passwords in lldap."""
        return Passwords(self.session, self.credentials, opaque_clients())

    def _connect_lldap(self) -> HttpTransport:
        transport = lldap_transport(self.config, self.clock, reach=self.reach)
        return self._stack.enter_context(closing(transport))


@contextmanager
def open_servers(flags: Mapping[str, Any]) -> Iterator[Servers]:
    """Yield the servers of a command line, and show its progress on a terminal."""
    with ExitStack() as stack:
        clock, progress = SystemClock(), None
        reads_keyboard = "-" in (*flags.get("paths", ()), *(flags.get("filename") or ()))
        if colour.can_draw(sys.stderr, os.environ) and not (reads_keyboard and os.isatty(0)):
            progress = Progress(flags["command"], sys.stderr, clock)
            stack.enter_context(progress.shown())
        flags = stack.enter_context(_kubeconfig_read_once(flags))
        yield stack.enter_context(closing(Servers(flags, os.environ, clock, progress)))


@contextmanager
def _kubeconfig_read_once(flags: Mapping[str, Any]) -> Iterator[Mapping[str, Any]]:
    """Copy a kubeconfig that is a pipe, as from `<(sops -d config)`: it is read several times."""
    named = flags.get("kubeconfig") or os.environ.get("KUBECONFIG")
    if not (named and "context" in flags and os.path.exists(named) and Path(named).is_fifo()):  # noqa: PTH110 - it never raises
        yield flags
        return
    with tempfile.NamedTemporaryFile() as copy:
        try:
            copy.write(values.read_file(Path(named)))
        except ValueError as error:
            raise mistaken("KUBECONFIG", str(error)) from None
        copy.flush()
        yield {**flags, "kubeconfig": copy.name}


def _expanded(paths: str) -> str:
    return os.pathsep.join(str(Path(p).expanduser()) for p in paths.split(os.pathsep) if p)
