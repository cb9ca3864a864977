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
from dataclasses import replace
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
from controller.commands.cluster.retries import RetryingTransport
from controller.commands.plugin.discovery import Found, find_operator, find_own_operator
from controller.commands.plugin.mismatches import RunningOperator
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
    """A command's settings, and its connections to the API server and to lldap.

    Settings are loaded and connections opened on first use, so a property or method may raise
    ConfigError. The settings come from the user's flags and environment, until `use_operator`
    replaces the environment with the settings of the operator's Deployment.
    """

    def __init__(
        self,
        flags: Mapping[str, Any],
        environ: Mapping[str, str],
        clock: Clock,
        progress: Progress | None = None,
    ) -> None:
        self.flags = flags
        self.environ = environ
        self.clock = clock
        self.operator: OperatorDeployment | None = None
        self._found: Found | None = None
        self.before_lldap_write: Callable[[float], None] | None = None
        self._detected = detect(environ, terminal=False)
        self._progress = progress
        self.reach: Reach = directly
        self._stack = ExitStack()

    def close(self) -> None:
        """Close the connections and port-forwards, and delete the temporary files."""
        self._stack.close()

    def prompting(self) -> AbstractContextManager[None]:
        """Hide the progress line during the `with` block, so that the block can prompt the user."""
        return self._progress.hidden() if self._progress else nullcontext()

    def describe_context(self) -> str:
        """Return the words that identify the cluster in a message, such as `context prod`."""
        return f"context {self.context.name}" if self.context else "the cluster of this Pod"

    def describe(self) -> str:
        """Return a line that names the kubeconfig context, operator and lldap that are in use."""
        parts = []
        # Ignore an unusable kubeconfig here. A command that needs the cluster reports it later.
        with suppress(ConfigError):
            parts.append(self.describe_context())
        if self.operator:
            parts.append(str(self.operator))
        if self.knows_lldap:
            # `setting` validates the URL. An invalid URL is not printed, as it may hold a password.
            parts.append(f"lldap at {self.setting('lldap_url')}")
        return printable(f"working on {', '.join(parts) or 'no context'}")

    # --- settings ----------------------------------------------------------------------------

    def read_settings(self, *names: str) -> Mapping[str, Any]:
        """Return all valid settings, and raise ConfigError only if a named setting is invalid.

        A setting is left out if its default depends on another setting that is invalid.
        """
        return load_some(names, self.environ, self.flags, self._detected)

    def setting(self, name: str) -> Any:  # noqa: ANN401 - the type of that field of Config
        """Return one setting, even if unrelated settings are invalid or missing."""
        return self.read_settings(name)[name]

    @cached_property
    def config(self) -> Config:
        """The complete configuration. Raises ConfigError if any setting is invalid."""
        return load(self.environ, self.flags, self._detected)

    @cached_property
    def hash_key(self) -> bytes | None:
        """The key with which the operator signs a status, or None if it has none."""
        key_file = self.config.lldap_password_hash_key_file
        return None if key_file is None else values.read_hash_key(key_file)

    @property
    def knows_lldap(self) -> bool:
        """Whether lldap's URL is set, by LLDAP_URL or --lldap-url."""
        return bool(self.environ.get("LLDAP_URL")) or self.flags.get("lldap_url") is not None

    @property
    def chosen_instance(self) -> str | None:
        """The operator instance set by --lldap-instance or LLDAP_INSTANCE, or None without them."""
        instance = self.setting("lldap_instance")
        is_chosen = self.flags.get("lldap_instance") or self.environ.get("LLDAP_INSTANCE")
        return instance if is_chosen else None

    def use_operator(self) -> None:
        """Load the settings from the operator's Deployment, and prepare the connection to lldap.

        Do nothing if the user has set lldap's URL and has not given --operator-namespace.

        The operator's password is sent to a URL of the user's choice only if both
        --operator-namespace and --lldap-url are given. An LLDAP_URL variable is not enough, because
        it may have been exported for another lldap.
        """
        namespace = self.flags.get("operator_namespace")
        own_url = self.flags.get("lldap_url")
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
        # Open the port-forward now, so that a missing RBAC permission stops the command before it
        # does anything. If lldap is down or its URL is invalid, the command reports that later.
        with suppress(ForwardError, ValueError):
            url = urlsplit(values.url(values.unwrapped(own_url or environ["LLDAP_URL"])))
            address = url.hostname or "", url.port or (443 if url.scheme == "https" else 80)
            if own_url:
                tunnels.direct.add(address)
            tunnels.reach(*address)
        self.environ = environ
        self.operator = found.deployment
        self.reach = tunnels.reach
        self._found = found

    def running_operator(self) -> RunningOperator | None:
        """Read the Pods of the operator whose settings the command uses. Raises DiscoveryError.

        That is the operator which `use_operator` has found, or the one in whose Pod the command
        runs. Return None if the settings are the user's own.
        """
        now = self.clock.now()
        if self._found:
            return RunningOperator(self._found, Reader(self.rest), now=now)
        found = self._own_operator
        return RunningOperator(found, Reader(self.rest), self.environ, now=now) if found else None

    @cached_property
    def installed_operator(self) -> OperatorDeployment | None:
        """The operator whose settings the command uses, for advice on where to change them.

        Unlike `operator`, it is also known in the operator's Pod. It is None if the operator cannot
        be found. Call `use_operator` first.
        """
        try:
            found = None if self.operator else self._own_operator
        except ConfigError:
            return None
        return found.deployment if found else self.operator

    @cached_property
    def _own_operator(self) -> Found | None:
        if not (pod_name := self.environ.get("POD_NAME")):
            return None
        return find_own_operator(Reader(self.rest), self.setting("pod_namespace"), pod_name)

    # --- the cluster -------------------------------------------------------------------------

    @cached_property
    def context(self) -> Context | None:
        """The kubeconfig context, or None if the command uses a Pod's service account.

        It is cached, so `kubectl config use-context` in another shell does not affect the command.
        """
        return current_context(self.setting("kubeconfig"), self.flags.get("context"))

    @property
    def rest(self) -> RestClient:
        """A client of the API server, which repeats a request if the server asks for a pause."""
        return RestClient(
            RetryingTransport(self._api, self.clock),
            call_seconds=self.setting("call_seconds"),
            metrics=self._progress,
            monotonic=self.clock.monotonic,
        )

    @cached_property
    def cluster(self) -> ClusterId:
        """The id of this cluster in lldap's owner attributes, or the error from looking it up."""
        cluster = ClusterId(self.config.lldap_cluster_id, self.rest)
        cluster.step()
        return cluster

    @property
    def settings(self) -> Settings:
        """The settings that the operator's reconcilers use.

        If the cluster id is unknown, the settings contain an empty id instead.
        """
        settings = Settings.of(self.config, self.cluster.value or "", self.cluster.default)
        # Without POD_NAME, the host name could be that of an unrelated Pod, such as a CI runner.
        return settings if self.environ.get("POD_NAME") else replace(settings, deployment=None)

    @cached_property
    def _api(self) -> ApiClientTransport:
        context = self.context.name if self.context else None
        # A credential plugin of the kubeconfig may prompt the user on the terminal.
        with self.prompting():
            api = connect(self.setting("kubeconfig"), user_agent=USER_AGENT, context=context)
        return self._stack.enter_context(closing(api))

    # --- lldap -------------------------------------------------------------------------------

    @cached_property
    def credentials(self) -> AdminCredentials:
        """The username and password of the operator's own account in lldap."""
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
        """The client that sets and verifies passwords in lldap."""
        return Passwords(self.session, self.credentials, opaque_clients())

    def _connect_lldap(self) -> HttpTransport:
        transport = lldap_transport(self.config, self.clock, reach=self.reach)
        return self._stack.enter_context(closing(transport))


@contextmanager
def open_servers(flags: Mapping[str, Any]) -> Iterator[Servers]:
    """Yield the `Servers` for a command, and show a progress line if stderr can display one.

    There is no progress line if the command reads its manifests from the keyboard.
    """
    with ExitStack() as stack:
        clock = SystemClock()
        progress = None
        files = (*flags.get("paths", ()), *(flags.get("filename") or ()), flags.get("from_csv"))
        reads_keyboard = "-" in files
        if colour.can_draw(sys.stderr, os.environ) and not (reads_keyboard and os.isatty(0)):
            progress = Progress(flags["command"], sys.stderr, clock)
            stack.enter_context(progress.shown())
        flags = stack.enter_context(_kubeconfig_read_once(flags))
        yield stack.enter_context(closing(Servers(flags, os.environ, clock, progress)))


@contextmanager
def _kubeconfig_read_once(flags: Mapping[str, Any]) -> Iterator[Mapping[str, Any]]:
    """Yield the flags, with a kubeconfig that is a pipe replaced by a temporary copy.

    A pipe such as `<(sops -d config)` can be read only once, but a command reads its kubeconfig
    several times.
    """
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
