"""Connects to cluster-internal addresses, such as lldap's Service, with `kubectl port-forward`.

The host in the operator's LLDAP_URL decides how a command reaches lldap:

- A Service, such as `lldap.lldap.svc` or `lldap`, is forwarded to a free port of 127.0.0.1.
- For a Service of type ExternalName, the command connects to the external name.
- `localhost` is forwarded from the operator's Pod.
- For any other name or IP address, the command connects directly.

In each case, the command checks lldap's certificate for the URL's host, with the operator's CA.
"""

import errno
import os
import re
import signal
import subprocess
import threading
from collections.abc import Mapping, Sequence
from contextlib import suppress
from ipaddress import ip_address

from controller.commands.cluster.connections import OperatorDeployment
from controller.commands.cluster.permissions import Permission, is_caller_allowed
from controller.commands.plugin.reader import NotAllowedError, Reader
from controller.commands.terminal.text import printable
from informers import ApiFailure

LOOPBACK = "127.0.0.1"
_FORWARDING = re.compile(r"Forwarding from 127\.0\.0\.1:(\d+) ")
_SHORT = re.compile(r"(?P<service>[^.]+)\.(?P<ns>[^.]+)")
_SERVICE = re.compile(rf"((?P<pod>[^.]+)\.)?{_SHORT.pattern}\.svc(\..+)?")


class ForwardError(OSError):
    """A port-forward to the address could not be opened.

    This is an OSError so that the HTTP transport reports it like any other failed connection.
    """

    def __init__(self, why: str) -> None:
        super().__init__(errno.EHOSTUNREACH, printable(why))

    def __str__(self) -> str:
        return str(self.strerror)


class PortForward:
    """A `kubectl port-forward` process on a free local port. Raises ForwardError if it fails."""

    def __init__(self, command: Sequence[str], environ: Mapping[str, str], seconds: float) -> None:
        self.port = 0
        self._last_line = f"no answer within {seconds:g} s"
        self._decided = threading.Event()
        try:
            self._process = subprocess.Popen(  # noqa: S603 - no shell, and no word is an option
                command,
                env=environ,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                errors="replace",
            )
        except OSError as error:
            raise ForwardError(f"kubectl cannot be run ({error.strerror}). Install it") from None
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()
        try:
            self._decided.wait(seconds)
        except BaseException:
            self.close()
            raise
        if not self.port:
            self.close()
            raise ForwardError(f"kubectl port-forward failed ({self._last_line:.300})")

    @property
    def is_running(self) -> bool:
        """Whether kubectl is still running. It exits when the Pod resets a connection."""
        return self._process.poll() is None

    def close(self) -> None:
        """Kill kubectl and its child processes, because `kubectl` may be a wrapper script."""
        for pid in _process_tree(self._process.pid) if self.is_running else ():
            with suppress(ProcessLookupError, PermissionError):
                os.kill(pid, signal.SIGKILL)
        self._process.kill()
        self._process.wait()
        # Limit the wait, because a credential plugin of kubectl may keep the output pipe open.
        self._reader.join(1.0)

    def _read(self) -> None:
        """Read kubectl's output to learn the local port, and keep reading until the output ends.

        kubectl prints a line for each connection, and would block once the pipe is full.
        """
        assert self._process.stdout is not None
        with self._process.stdout as lines:
            for line in lines:
                if found := _FORWARDING.match(line):
                    self.port = int(found[1])
                    self._decided.set()
                elif line.strip():
                    self._last_line = line.strip()
        self._decided.set()


def _process_tree(pid: int) -> list[int]:
    """Return the ids of a process and, if `pgrep` is installed, of its descendants.

    Killing a process group would be simpler. But if kubectl ran in its own process group, its
    credential plugin could not prompt on the terminal.
    """
    try:
        found = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, check=False)  # noqa: S603, S607 - pgrep has no fixed path
    except OSError:
        return [pid]
    return [pid, *(each for child in found.stdout.split() for each in _process_tree(int(child)))]


class Tunnels:
    """Interprets host names as the operator's Pod would, and port-forwards to in-cluster hosts."""

    def __init__(
        self,
        reader: Reader,
        operator: OperatorDeployment,
        context: str | None,
        environ: Mapping[str, str],
        seconds: float,
    ) -> None:
        self.direct: set[tuple[str, int]] = set()
        """The addresses from the user's --lldap-url, which are reached without a port-forward."""
        self._reader = reader
        self._operator = operator
        self._context = context
        self._environ = environ
        self._seconds = seconds
        self._open: dict[tuple[str, int], PortForward] = {}
        self._failed: dict[tuple[str, int], ForwardError] = {}

    def reach(self, host: str, port: int) -> tuple[str, int]:
        """Return the address to connect to in order to reach `host` and `port`.

        For a host that needs a port-forward, such as lldap's Service, that is the local end of the
        port-forward, which is opened if necessary. Raises ForwardError and DiscoveryError.
        """
        address = host, port
        if address in self.direct:
            return address
        if address in self._failed:
            raise self._failed[address]
        if forward := self._open.get(address):
            if forward.is_running:
                return LOOPBACK, forward.port
            self._open.pop(address).close()
        self._failed[address] = ForwardError(f"the Service {host} leads back to itself")
        try:
            reached = self._connect(host, port)
        except ForwardError as error:
            self._failed[address] = error
            raise
        del self._failed[address]
        return reached

    def close(self) -> None:
        """End all port-forwards."""
        while self._open:
            self._open.popitem()[1].close()

    def _connect(self, host: str, port: int) -> tuple[str, int]:
        located = self._locate(host.lower().rstrip("."))
        if located is None:
            return host, port
        kind, name, namespace = located
        if kind == "service":
            service = self._reader.get("services", name, namespace)
            if service is None:
                raise ForwardError(f"there is no Service {namespace}/{name}")
            if outside := service["spec"].get("externalName"):
                return self.reach(outside, port)
            if not service["spec"].get("selector"):
                raise ForwardError(
                    f"Service {namespace}/{name} selects no Pods, so kubectl cannot forward to it. "
                    f"Add --operator-namespace {self._operator.namespace} --lldap-url URL, with "
                    "the URL at which this machine reaches lldap"
                )
        command = ["kubectl", "port-forward", f"--namespace={namespace}", f"--address={LOOPBACK}"]
        command += [f"--context={self._context}"] if self._context else []
        command += ["--pod-running-timeout=2s", f"{kind}/{name}", f":{port}"]
        try:
            self._open[host, port] = forward = PortForward(command, self._environ, self._seconds)
        except ForwardError as error:
            self._require_permissions(namespace)
            raise ForwardError(f"{error}. See `kubectl -n {namespace} get pods`") from None
        return LOOPBACK, forward.port

    def _locate(self, host: str) -> tuple[str, str, str] | None:
        """Return the kind, name and namespace to port-forward to, or None to connect directly.

        The names of Services are not resolved with the local DNS, where the same name could belong
        to an unrelated server. An IP address is reached directly, unless it is a loopback address.
        """
        own = self._operator
        in_the_pod = "deployment", own.name, own.namespace
        with suppress(ValueError):
            return in_the_pod if ip_address(host.strip("[]")).is_loopback else None
        if host == "localhost":
            return in_the_pod
        if "." not in host:
            return "service", host, own.namespace
        found = _SERVICE.fullmatch(host) or _SHORT.fullmatch(host)
        if found is None:
            return None
        pod = found.groupdict().get("pod")
        service = found["service"]
        namespace = found["ns"]
        # A name such as nas.lan could be the Service `nas` in the namespace `lan`, or an external
        # host. Like the Pod's DNS resolver, treat it as a Service only if that Service exists.
        is_sure = host.endswith((".svc", ".svc.cluster.local"))
        if not (is_sure or self._reader.get("services", service, namespace)):
            return None
        return ("pod", pod, namespace) if pod else ("service", service, namespace)

    def _require_permissions(self, namespace: str) -> None:
        permissions = [
            Permission(verb, "", "pods", namespace=namespace) for verb in ("get", "list")
        ]
        permissions.append(Permission("create", "", "pods", "portforward", namespace))
        with suppress(ApiFailure):
            if missing := [
                each for each in permissions if not is_caller_allowed(self._reader.rest, each)
            ]:
                raise NotAllowedError(*missing)
