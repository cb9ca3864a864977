"""Runs command lines through `cli.main`, so that a test sees what a user sees."""

import io
import os
from contextlib import ExitStack, closing, contextmanager, redirect_stderr, redirect_stdout
from dataclasses import asdict, dataclass
from types import SimpleNamespace
from unittest.mock import patch

from controller.commands import cli, servers
from controller.commands.cluster import connections
from controller.commands.table import PLUGIN
from controller.configuration.config import VARIABLES, mistaken
from controller.kubernetes.cluster import connect
from controller.kubernetes.context import Context
from informers import RestClient
from sandbox.lldap.transport import InProcessTransport
from tests.support.bed import ADMIN_PASSWORD, HASH_KEY_FILE


@dataclass
class Outcome:
    """The exit code and output of a command. It can be unpacked as `code, out, err`."""

    code: int
    out: str
    err: str
    said: str
    """Stdout and stderr interleaved, in the order in which a terminal shows them."""

    def __iter__(self):
        return iter((self.code, self.out, self.err))


class Keyboard(io.BytesIO):
    """A standard input stream that claims to be a terminal."""

    def isatty(self):
        return True


class _Stream(io.StringIO):
    def __init__(self, screen):
        super().__init__()
        self._screen = screen

    def write(self, text):
        self._screen.write(text)
        return super().write(text)


def run_cli(*words, program=PLUGIN, environ=(), stdin=None, new_servers=None):
    """Run a command in this process, and return its Outcome. `stdin` is a binary stream.

    By default, the command opens its own connections to lldap and the API server. If `new_servers`
    is given, the command uses the `Servers` that `new_servers(flags)` returns instead.
    """
    screen = io.StringIO()
    with ExitStack() as stack:
        out = stack.enter_context(redirect_stdout(_Stream(screen)))
        err = stack.enter_context(redirect_stderr(_Stream(screen)))
        stack.enter_context(patch("sys.stdin", io.TextIOWrapper(stdin or io.BytesIO(), "utf-8")))
        if environ:
            stack.enter_context(patch.dict(os.environ, environ))
        if new_servers:
            stack.enter_context(
                patch.object(servers, "open_servers", lambda flags: closing(new_servers(flags)))
            )
        try:
            code = cli.main([*map(str, words)], program)
        except SystemExit as end:
            code = end.code
    return Outcome(code, out.getvalue(), err.getvalue(), screen.getvalue())


def run_on(bed, *words, program=PLUGIN, stdin=None, meanwhile=None, new_servers=None, **options):
    """Run a command against a test bed's servers. `options` are passed to BedServers.

    Whenever the command waits, advance the bed's clock and call `meanwhile`. The default for
    `meanwhile` is `bed.settle`, which lets the operator work.
    """

    def wait(_condition, seconds):
        bed.clock.advance(seconds)
        (meanwhile or bed.settle)()

    def with_clock(flags):
        made = new_servers(flags) if new_servers else BedServers(bed, flags, **options)
        made.clock = SimpleNamespace(now=bed.clock.now, monotonic=bed.clock.monotonic, wait=wait)
        return made

    with patch.object(connections, "Argon2", lambda _permits: bed.stretch):
        return run_cli(*words, program=program, stdin=stdin, new_servers=with_clock)


def settings_of(bed):
    """Return the minimal environment variables that a command needs to work with the test bed."""
    rules = bed.operator.settings
    return {
        "LLDAP_URL": "http://lldap",
        "LLDAP_ADMIN_PASSWORD": ADMIN_PASSWORD,
        "LLDAP_CLUSTER_ID": rules.cluster,
        "LLDAP_VIRTUAL_GROUP_NAMESPACE": rules.virtual_group_namespace,
    }


def operator_settings(bed):
    """Return the settings of the bed's operator as the environment variables of its Deployment."""
    rules = asdict(bed.operator.settings)
    named = {f"LLDAP_{name.upper()}": rules[name] for name in rules if f"lldap_{name}" in VARIABLES}
    named["WATCH_NAMESPACES"] = rules["namespaces"]
    named["LLDAP_PASSWORD_HASH_KEY_FILE"] = HASH_KEY_FILE
    return settings_of(bed) | {
        name: ",".join(value) if isinstance(value, (tuple, set, frozenset)) else str(value)
        for name, value in named.items()
        if value is not None
    }


class BedServers(servers.Servers):
    """Connects a command to a test bed's in-memory lldap and API server.

    `cluster=False` simulates a missing kubeconfig. `namespace` is the namespace of the kubeconfig's
    context. `rest` is an API client to use instead of `bed.admin`.
    """

    def __init__(self, bed, flags=(), environ=None, *, cluster=True, namespace=None, rest=None):
        environ = operator_settings(bed) if environ is None else environ
        super().__init__(flags or {}, environ, bed.clock)
        self.context = Context("home", namespace)
        self._bed, self._has_cluster, self._rest = bed, cluster, rest

    @property
    def rest(self):
        if not self._has_cluster:
            raise mistaken("KUBECONFIG", "names no file")
        return self._rest or self._bed.admin

    def _connect_lldap(self):
        return InProcessTransport(self._bed.lldap, caller="command")


@contextmanager
def api_server(kubeconfig, call_seconds, clock):
    with closing(connect(kubeconfig, user_agent="tests")) as transport:
        yield RestClient(transport, call_seconds=call_seconds, monotonic=clock.monotonic)
