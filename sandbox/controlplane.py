"""Starts a real etcd and kube-apiserver on 127.0.0.1 for tests."""

import csv
import json
import os
import secrets
import shutil
import socket
import subprocess
import tempfile
import time
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from types import TracebackType
from typing import Any, Self

import requests
import yaml
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa
from kubernetes.client import ApiClient, Configuration

# As in envtest, this environment variable names the folder with etcd and kube-apiserver.
ASSETS_VARIABLE = "KUBEBUILDER_ASSETS"
OPERATOR_NAMESPACE = "lldap-operator"
POLL_SECONDS = 0.2
CALL_SECONDS = 10.0
# These ports lie below Linux's ephemeral port range. Otherwise an outgoing connection could take
# a port after `free_ports` has chosen it and before the server binds to it.
PORTS = range(20000, 32768)
_RECENT_PORTS: deque[int] = deque(maxlen=50)
# The cluster-scoped kinds that `ControlPlane.install` can apply, with their resource names.
INSTALLABLE = {
    "CustomResourceDefinition": "customresourcedefinitions",
    "ValidatingAdmissionPolicy": "validatingadmissionpolicies",
    "ValidatingAdmissionPolicyBinding": "validatingadmissionpolicybindings",
    "ClusterRole": "clusterroles",
    "ClusterRoleBinding": "clusterrolebindings",
}


class Watchdog:
    """A helper process that kills `pids` and removes `folder` when this Python process exits.

    The cleanup also happens if this process is killed with SIGKILL.
    """

    # `read` blocks until the script's stdin pipe closes, which happens when this process exits.
    SCRIPT = 'read -r _; folder=$1; shift; kill -9 "$@" 2>/dev/null; rm -rf "$folder"'

    def __init__(self, folder: Path, *pids: int) -> None:
        self._process = subprocess.Popen(  # noqa: S603 - a constant script and trusted arguments
            ["/bin/sh", "-c", self.SCRIPT, "watchdog", str(folder), *map(str, pids)],
            stdin=subprocess.PIPE,
            # A separate session keeps Ctrl-C in the terminal from killing the watchdog.
            start_new_session=True,
        )

    def call_off(self) -> None:
        """Stop the watchdog, and leave the watched processes and their folder in place."""
        self._process.kill()
        self._process.communicate()


class StartError(RuntimeError):
    """The control plane could not be started.

    If a server exited or was not ready in time, the message ends with the last lines of its log.
    """


class InstallError(RuntimeError):
    """The API server rejected or warned about a manifest, or did not serve a CRD in time."""


@dataclass(frozen=True, slots=True)
class User:
    """A user of the API server, who authenticates with a static bearer token."""

    name: str
    token: str
    groups: tuple[str, ...] = ()

    def __repr__(self) -> str:
        return f"User({self.name!r})"


def _new_user(name: str, *groups: str) -> User:
    return User(name, secrets.token_urlsafe(24), groups)


def _documents(file: Path) -> list[dict[str, Any]]:
    return [d for d in yaml.load_all(file.read_text(), yaml.CSafeLoader) if d]


def free_ports(count: int) -> list[int]:
    """Return `count` distinct ports that are currently free on 127.0.0.1.

    A server may take seconds to bind to its port, and no other server must get the port meanwhile.
    So each worker of pytest-xdist has ports of its own, and recently returned ports are skipped.
    """
    worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
    workers = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))
    found: list[int] = []
    for _ in range(200):
        port = secrets.choice(PORTS[worker::workers])
        if port in _RECENT_PORTS:
            continue
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
        found.append(port)
        _RECENT_PORTS.append(port)
        if len(found) == count:
            return found
    msg = "no free port on 127.0.0.1"
    raise StartError(msg)


class ControlPlane:
    """Runs etcd and kube-apiserver on 127.0.0.1 for the duration of a `with` block.

    The API server has four users: `admin` (in system:masters), `operator` (a service account), and
    the ordinary users `tenant` and `user_editor`. All but `admin` need RBAC objects before they can
    access resources.

    No other cluster component runs by default. Pods are not started, and a deleted namespace stays
    Terminating. Garbage collection needs `start_garbage_collector`. The servers and their files are
    removed even if this process is killed.

    Enter and leave the `with` block in one thread. In between, any thread may call the other
    methods.
    """

    def __init__(self, assets: Path, *, start_seconds: float = 300.0) -> None:
        self.admin = _new_user("admin", "system:masters")
        self.operator = _new_user(
            f"system:serviceaccount:{OPERATOR_NAMESPACE}:lldap-operator",
            "system:serviceaccounts",
            f"system:serviceaccounts:{OPERATOR_NAMESPACE}",
        )
        self.tenant = _new_user("tenant")
        self.user_editor = _new_user("user-editor")
        self.url = ""
        self.folder = Path()
        # Make the path absolute, because the servers run in a different working directory.
        self._assets = assets.resolve()
        self._start_seconds = start_seconds
        self._ports: list[int] = []
        self._servers: dict[str, subprocess.Popen[bytes]] = {}
        self._watchdog: Watchdog | None = None

    @property
    def users(self) -> tuple[User, ...]:
        """The four users that can authenticate to the API server."""
        return self.admin, self.operator, self.tenant, self.user_editor

    @property
    def pids(self) -> list[int]:
        """The process IDs of etcd, kube-apiserver and the optional kube-controller-manager."""
        return [server.pid for server in self._servers.values()]

    @property
    def ca_file(self) -> Path:
        """The path of the API server's self-signed certificate, which clients use as their CA."""
        return self.folder / "certificates" / "apiserver.crt"

    def __enter__(self) -> Self:
        self.folder = Path(tempfile.mkdtemp(prefix="control-plane-"))
        try:
            self._start()
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        self.stop()

    def stop(self) -> None:
        """Kill the servers, and remove their folder with all of etcd's data."""
        self._kill()
        shutil.rmtree(self.folder, ignore_errors=True)

    def restart(self, between: Callable[[Path], object] = lambda _: None) -> None:
        """Kill the servers, and start etcd and kube-apiserver again.

        While they are down, `between` is called with etcd's data directory, which it may modify.
        """
        self._kill()
        between(self.folder / "etcd")
        self._run_servers()

    def start_garbage_collector(self, manager: Path, *others: str) -> None:
        """Start or restart kube-controller-manager with the garbage collector enabled.

        `manager` is the path of the binary, and `others` names additional controllers to enable.
        The garbage collector discovers new kinds only every 30 seconds, so call this method after
        installing CRDs.
        """
        if (running := self._servers.pop(manager.name, None)) is not None:
            running.kill()
            running.wait()
        self._run(
            manager.name,
            f"--kubeconfig={self.write_kubeconfig(self.admin)}",
            f"--controllers={','.join(('garbagecollector', *others))}",
            "--leader-elect=false",
            "--secure-port=0",
            "--kube-api-qps=500",
            folder=manager.parent,
        )
        self._watch()

    def _kill(self) -> None:
        if self._watchdog is not None:
            self._watchdog.call_off()
            self._watchdog = None
        for server in reversed(self._servers.values()):
            server.kill()
            server.wait()
        self._servers.clear()

    def configuration(self, user: User) -> Configuration:
        """Return a configuration for the `kubernetes` client that authenticates as `user`."""
        configuration = Configuration()
        configuration.host = self.url
        configuration.ssl_ca_cert = str(self.ca_file)
        configuration.api_key = {"authorization": f"Bearer {user.token}"}
        configuration.proxy = None
        return configuration

    @contextmanager
    def client(self, user: User) -> Iterator[ApiClient]:
        """Yield an ApiClient that authenticates as `user`, and close its connections afterwards."""
        with ApiClient(self.configuration(user)) as api:
            try:
                yield api
            finally:
                api.rest_client.pool_manager.clear()

    @contextmanager
    def session(self, user: User) -> Iterator[requests.Session]:
        """Yield an HTTP session that authenticates as `user`, and close it afterwards."""
        with requests.Session() as session:
            session.trust_env = False
            session.verify = str(self.ca_file)
            session.headers["Authorization"] = f"Bearer {user.token}"
            yield session

    def install(self, folder: Path, *, serving_seconds: float = 30.0) -> None:
        """Apply the YAML files in `folder` as `admin`, and wait until their CRDs are served.

        Raises InstallError if the API server rejects a manifest, finds an unknown field or returns
        a warning.
        """
        documents = [d for f in sorted(folder.glob("*.yaml")) for d in _documents(f)]
        with self.session(self.admin) as session:
            for document in documents:
                self._apply(session, document)
            deadline = time.monotonic() + serving_seconds
            for document in documents:
                if document["kind"] == "CustomResourceDefinition":
                    self._wait_until_served(session, document, deadline)

    def write_kubeconfig(self, user: User) -> Path:
        """Write a kubeconfig for `user` with mode 0600, and return its path.

        The file is deleted when the control plane stops.
        """
        path = self.folder / f"{user.name.replace(':', '-')}.kubeconfig"
        path.touch(mode=0o600)
        path.write_text(json.dumps(self._kubeconfig(user), indent=2))
        return path

    def _kubeconfig(self, user: User) -> dict[str, Any]:
        cluster = {"server": self.url, "certificate-authority": str(self.ca_file)}
        context = {"cluster": "control-plane", "user": user.name}
        return {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "control-plane", "cluster": cluster}],
            "users": [{"name": user.name, "user": {"token": user.token}}],
            "contexts": [{"name": "control-plane", "context": context}],
            "current-context": "control-plane",
        }

    def _apply(self, session: requests.Session, document: dict[str, Any]) -> None:
        kind = document["kind"]
        name = document["metadata"]["name"]
        answer = session.patch(
            f"{self.url}/apis/{document['apiVersion']}/{INSTALLABLE[kind]}/{name}",
            params={"fieldManager": "install", "fieldValidation": "Strict", "force": "true"},
            headers={"Content-Type": "application/apply-patch+yaml"},
            data=json.dumps(document),
            timeout=CALL_SECONDS,
        )
        complaint = answer.headers.get("Warning") or (not answer.ok and answer.text)
        if complaint:
            raise InstallError(f"{kind} {name}: {complaint}")

    def _wait_until_served(
        self, session: requests.Session, crd: dict[str, Any], deadline: float
    ) -> None:
        """Wait until the objects of `crd` can be listed in every version.

        The CRD's Established condition is not enough, because it can become true two seconds before
        a list request succeeds.
        """
        spec = crd["spec"]
        for version in spec["versions"]:
            path = f"/apis/{spec['group']}/{version['name']}/{spec['names']['plural']}"
            while not session.get(self.url + path, timeout=CALL_SECONDS).ok:
                if time.monotonic() > deadline:
                    raise InstallError(f"{path} is not served")
                time.sleep(POLL_SECONDS)

    def _start(self) -> None:
        self._ports = free_ports(3)
        self.url = f"https://127.0.0.1:{self._ports[2]}"
        self._write_credentials()
        self._run_servers()

    def _run_servers(self) -> None:
        etcd_port, peer_port, api_port = self._ports
        self._run("etcd", *self._etcd_flags(etcd_port, peer_port))
        self._run("kube-apiserver", *self._apiserver_flags(etcd_port, api_port))
        self._watch()
        self._wait_until_ready()

    def _watch(self) -> None:
        """Start a new watchdog, which kills the running servers if this Python process dies."""
        if self._watchdog is not None:
            self._watchdog.call_off()
        self._watchdog = Watchdog(self.folder, *(server.pid for server in self._servers.values()))

    def _write_credentials(self) -> None:
        key = rsa.generate_private_key(public_exponent=65537, key_size=2048)
        pem = key.private_bytes(
            serialization.Encoding.PEM,
            serialization.PrivateFormat.PKCS8,
            serialization.NoEncryption(),
        )
        (self.folder / "service-account.key").write_bytes(pem)
        with (self.folder / "tokens.csv").open("w", newline="") as file:
            for user in self.users:
                # Omit the groups column for a user without groups. The API server would read an
                # empty column as a group with an empty name.
                groups = [",".join(user.groups)] if user.groups else []
                csv.writer(file).writerow([user.token, user.name, f"uid-of-{user.name}", *groups])

    def _etcd_flags(self, port: int, peer_port: int) -> list[str]:
        url = f"http://127.0.0.1:{port}"
        peer_url = f"http://127.0.0.1:{peer_port}"
        return [
            f"--data-dir={self.folder / 'etcd'}",
            f"--listen-client-urls={url}",
            f"--advertise-client-urls={url}",
            f"--listen-peer-urls={peer_url}",
            f"--initial-advertise-peer-urls={peer_url}",
            f"--initial-cluster=default={peer_url}",
            "--unsafe-no-fsync",
        ]

    def _apiserver_flags(self, etcd_port: int, port: int) -> list[str]:
        key = self.folder / "service-account.key"
        return [
            f"--etcd-servers=http://127.0.0.1:{etcd_port}",
            f"--cert-dir={self.folder / 'certificates'}",
            "--bind-address=127.0.0.1",
            f"--secure-port={port}",
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none",
            "--service-cluster-ip-range=10.0.0.0/24",
            "--service-account-issuer=https://kubernetes.default.svc",
            f"--service-account-signing-key-file={key}",
            f"--service-account-key-file={key}",
            f"--token-auth-file={self.folder / 'tokens.csv'}",
            "--authorization-mode=RBAC",
            # No controller creates the default ServiceAccounts here, so this admission plugin would
            # reject pods.
            "--disable-admission-plugins=ServiceAccount",
        ]

    def _run(self, program: str, *flags: str, folder: Path | None = None) -> None:
        with self._log(program).open("wb") as log:
            self._servers[program] = subprocess.Popen(  # noqa: S603 - trusted binaries
                [str((folder or self._assets) / program), *flags],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                cwd=self.folder,
            )

    def _log(self, program: str) -> Path:
        return self.folder / f"{program}.log"

    def _wait_until_ready(self) -> None:
        deadline = time.monotonic() + self._start_seconds
        while not self._ready():
            for program, server in self._servers.items():
                if server.poll() is not None:
                    raise self._start_error(program, f"ended with {server.returncode}")
            if time.monotonic() > deadline:
                what = f"was not ready after {self._start_seconds:g} s"
                raise self._start_error("kube-apiserver", what)
            time.sleep(POLL_SECONDS)

    def _ready(self) -> bool:
        if not self.ca_file.exists():
            return False
        try:
            with self.session(self.admin) as session:
                return session.get(f"{self.url}/readyz", timeout=CALL_SECONDS).ok
        except OSError:
            # The API server is not listening yet, or has not finished writing its certificate.
            return False

    def _start_error(self, program: str, what: str) -> StartError:
        tail = self._log(program).read_text(errors="replace").splitlines()[-15:]
        return StartError("\n".join([f"{program} {what}", *tail]))
