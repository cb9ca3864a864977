"""The servers of a run: a real API server, and an lldap."""

import itertools
import os
import shutil
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any

import yaml

from benchmarks.bare import CallFailed, Connection, LldapConnection
from benchmarks.lldap_server import ROOT, Server, start_lldap
from benchmarks.objects import Job, Object, collection, in_parallel
from sandbox.controlplane import ASSETS_VARIABLE, OPERATOR_NAMESPACE, ControlPlane, free_ports

THREADS = 16
# The number of mutations that the setup sends to lldap in one request.
BATCH = 100
MARK = "kubernetes-owner"
GENERATED_PASSWORDS = "deploy/components/generated-passwords/right.yaml"
CLUSTER_ROLE = "/apis/rbac.authorization.k8s.io/v1/clusterroles/lldap-operator"
BUILT_IN = ("lldap_admin", "lldap_password_manager", "lldap_strict_readonly")


class BenchmarkBed:
    """The API server and the lldap that a benchmark runs against, with helpers to fill them."""

    def __init__(self, plane: ControlPlane, server: Server, folder: Path) -> None:
        self.plane = plane
        self.server = server
        self.lldap = server.url
        self.password = server.password
        (self.metrics_port,) = free_ports(1)
        self.folder = folder
        # The token is reused, because each login makes lldap run a slow password hash.
        self._token = ""
        self._numbers = itertools.count(1)
        self._run = format(int(time.time()) % 10**6, "06d")

    def api(self) -> Connection:
        """Return a new connection to the API server as an administrator."""
        return Connection(self.plane.url, ca=str(self.plane.ca_file), token=self.plane.admin.token)

    def directory(self) -> LldapConnection:
        """Return a new connection to lldap as its admin."""
        connection = LldapConnection(self.lldap, self.password, self._token)
        self._token = connection.token
        return connection

    def versions(self) -> dict[str, str]:
        """Return the versions of the API server and lldap, for the results file."""
        with self.api() as api:
            version = api.call("GET", "/version")
        return {
            "API server": f"{version['major']}.{version['minor']}",
            "lldap": self.server.description,
        }

    def names(self, count: int, what: str = "u") -> list[str]:
        """Return `count` unused names that start with the prefix `what`."""
        number = next(self._numbers)
        return [f"{what}{self._run}-{number}-{each}" for each in range(count)]

    def namespace(self) -> str:
        """Create a namespace and return its name."""
        name = f"bench-{self._run}-{next(self._numbers)}"
        with self.api() as api:
            api.call("POST", "/api/v1/namespaces", {"metadata": {"name": name}})
        return name

    def create(self, namespace: str, objects: list[Object]) -> None:
        """Create the objects in the API server, in parallel."""
        in_parallel(
            self.api,
            objects,
            lambda api, obj: api.call("POST", collection(namespace, obj["kind"]), obj),
        )

    def job(self, work: str, namespace: str) -> Path:
        """Write a file with a contestant's work and credentials, and return its path."""
        path = self.folder / f"job-{next(self._numbers)}.json"
        Job(
            work=work,
            api=self.plane.url,
            ca=str(self.plane.ca_file),
            token=self.plane.operator.token,
            namespace=namespace,
            lldap=self.lldap,
            lldap_password=self.password,
            threads=THREADS,
        ).write(path)
        return path

    def log(self, name: str) -> Path:
        """Return a new path for the output of a process."""
        return self.folder / f"{name}-{next(self._numbers)}.log"

    # --- lldap -----------------------------------------------------------------------------

    def clean_lldap(self) -> None:
        """Delete all accounts and groups except the built-in ones, and add the owner attribute."""
        with self.directory() as lldap:
            found = lldap.graphql("{ users { id } groups { id displayName } }")
            users = [user["id"] for user in found["users"] if user["id"] != "admin"]
            groups = [g["id"] for g in found["groups"] if g["displayName"] not in BUILT_IN]
            self.delete_accounts(users)
            self.change_each("deleteGroup(groupId: $it) { ok }", "Int!", groups)
            for target in ("User", "Group"):
                mutation = (
                    f'mutation {{ add{target}Attribute(name: "{MARK}", attributeType: STRING, '
                    "isList: false, isVisible: false, isEditable: false) { ok } }"
                )
                # The call fails if the attribute already exists.
                with suppress(CallFailed):
                    lldap.graphql(mutation)

    def change_each(self, field: str, type_name: str, items: Sequence[object]) -> None:
        """Run the mutation `field` in batches, with `$it` standing for each item in turn."""
        with self.directory() as lldap:
            for start in range(0, len(items), BATCH):
                lldap.mutate_each(field, type_name, items[start : start + BATCH])

    def create_accounts(self, names: list[str]) -> None:
        """Create accounts directly in lldap, without LldapUsers."""
        users = [{"id": name, "email": f"{name}@example.org"} for name in names]
        self.change_each("createUser(user: $it) { id }", "CreateUserInput!", users)

    def delete_accounts(self, names: list[str]) -> None:
        """Delete the named accounts directly in lldap."""
        self.change_each("deleteUser(userId: $it) { ok }", "String!", names)

    def create_groups(self, names: list[str]) -> None:
        """Create groups directly in lldap, without LldapGroups."""
        self.change_each("createGroup(name: $it) { id }", "String!", names)


@contextmanager
def bed() -> Iterator[BenchmarkBed]:
    """Start the servers for a `with` block, and stop them when the block ends."""
    with ExitStack() as stack:
        folder = Path(tempfile.mkdtemp(prefix="benchmarks-"))
        stack.push(lambda kind, _error, _trace: _tidy(folder, failed=kind is not None))
        assets = os.environ.get(ASSETS_VARIABLE)
        if not assets:
            raise SystemExit(f"{ASSETS_VARIABLE} must name the folder of etcd and kube-apiserver")
        plane = stack.enter_context(ControlPlane(Path(assets)))
        made = BenchmarkBed(plane, stack.enter_context(start_lldap(folder)), folder)
        _install(made, folder / "roles")
        yield made


@contextmanager
def another_cluster(first: BenchmarkBed, namespace: str) -> Iterator[BenchmarkBed]:
    """Start a second API server with `namespace`, and yield a bed that shares the first lldap."""
    folder = Path(tempfile.mkdtemp(dir=first.folder))
    with ControlPlane(Path(os.environ[ASSETS_VARIABLE])) as plane:
        made = BenchmarkBed(plane, first.server, folder)
        _install(made, folder / "roles")
        with made.api() as api:
            api.call("POST", "/api/v1/namespaces", {"metadata": {"name": namespace}})
        yield made


def _tidy(folder: Path, *, failed: bool) -> None:
    """Remove the folder. After a failure, keep the logs and remove only the job files."""
    if not failed:
        shutil.rmtree(folder, ignore_errors=True)
        return
    for file in folder.rglob("job-*.json"):
        file.unlink()
    print(f"the logs are in {folder}", file=sys.stderr)


def _install(made: BenchmarkBed, roles: Path) -> None:
    """Install the CRDs and the RBAC permissions that the operator has in a cluster."""
    made.plane.install(ROOT / "deploy" / "crds")
    roles.mkdir()
    shipped = ROOT / "deploy" / "operator"
    for file in sorted(shipped.glob("clusterrole*.yaml")):
        shutil.copy(file, roles)
    made.plane.install(roles)
    with made.api() as api:
        api.call("POST", "/api/v1/namespaces", {"metadata": {"name": OPERATOR_NAMESPACE}})
        secrets = yaml.safe_load((ROOT / GENERATED_PASSWORDS).read_text())
        api.call("PATCH", CLUSTER_ROLE, secrets, "application/json-patch+json")
        for name in ("role", "rolebinding"):
            document: Any = yaml.safe_load((shipped / f"{name}.yaml").read_text())
            path = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{OPERATOR_NAMESPACE}/{name}s"
            api.call("POST", path, document)
