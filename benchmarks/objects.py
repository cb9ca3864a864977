"""Build the Kubernetes objects of a benchmark, and describe a measured program's job."""

import itertools
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import asdict, dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, Protocol, TypeVar

import orjson

from controller.api import (
    API_VERSION,
    KINDS,
    LLDAP_GROUP,
    LLDAP_MEMBERSHIP,
    LLDAP_USER,
)

Object = dict[str, Any]


class Closable(Protocol):
    """A connection that `in_parallel` opens for each thread and closes at the end."""

    def close(self) -> None: ...


C = TypeVar("C", bound=Closable)
T = TypeVar("T")

PLURALS = {kind.kind: kind.plural for kind in KINDS} | {"Secret": "secrets"}
FINALIZERS = {kind.kind: kind.finalizer for kind in KINDS}
CREATORS = 8
CLUSTER = "benchmark"


@dataclass(frozen=True, slots=True)
class Job:
    """The work and server credentials that a measured program reads from a file."""

    work: str
    api: str
    ca: str
    token: str
    namespace: str
    lldap: str
    lldap_password: str
    threads: int

    def write(self, path: Path) -> None:
        """Write the job to a file that only the current user can read."""
        path.touch(mode=0o600)
        path.write_bytes(orjson.dumps(asdict(self)))

    @classmethod
    def read(cls, path: Path) -> "Job":
        """Read a job from a file."""
        return cls(**orjson.loads(path.read_bytes()))


def collection(namespace: str, kind: str) -> str:
    """Return the API path for the objects of a kind in a namespace."""
    base = "/api/v1" if kind == "Secret" else f"/apis/{API_VERSION}"
    return f"{base}/namespaces/{namespace}/{PLURALS[kind]}"


def owner_value(obj: Object) -> str:
    """Return the value of the owner attribute that the operator would write for `obj`."""
    metadata = obj["metadata"]
    where = f"{metadata['namespace']}/{metadata['name']}"
    return f"created {CLUSTER} default {where} {metadata['uid']}"


def ready_status(obj: Object, **fields: object) -> Object:
    """Return a status that is Ready for the object's current generation."""
    generation = obj["metadata"]["generation"]
    condition = {
        "type": "Ready",
        "status": "True",
        "reason": "Verified",
        "message": "it is in lldap as declared",
        "observedGeneration": generation,
        "lastTransitionTime": datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ"),
    }
    known = {"instance": "default", "observedGeneration": generation, "conditions": [condition]}
    return fields | known


def _object(kind: str, name: str, spec: Object) -> Object:
    metadata = {"name": name}
    return {"apiVersion": API_VERSION, "kind": kind, "metadata": metadata, "spec": spec}


def users(names: Iterable[str], *, passwords: bool = False) -> list[Object]:
    """Return an LldapUser for each name. With `passwords`, each refers to its own Secret."""
    return [_user(name, passwords=passwords) for name in names]


def users_in_groups(names: Iterable[str], group_names: Sequence[str]) -> list[Object]:
    """Return an LldapUser for each name, with all of `group_names` in `spec.groups`."""
    return [user | {"spec": user["spec"] | {"groups": group_names}} for user in users(names)]


def _user(name: str, *, passwords: bool) -> Object:
    spec: Object = {
        "username": name,
        "email": f"{name}@example.org",
        "displayName": f"The user {name}",
    }
    if passwords:
        spec["passwordSecretRef"] = {"name": f"secret-{name}", "key": "password"}
    else:
        spec["passwordPolicy"] = "Ignore"
    return _object(LLDAP_USER.kind, name, spec)


def secrets(names: Iterable[str], password: str = "first") -> list[Object]:
    """Return the password Secrets for the LldapUsers with these names."""
    return [
        {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": f"secret-{name}"},
            "stringData": {"password": f"{password}-of-{name}"},
        }
        for name in names
    ]


def groups(names: Iterable[str]) -> list[Object]:
    """Return an LldapGroup for each name."""
    return [_object(LLDAP_GROUP.kind, name, {"displayName": name}) for name in names]


def memberships(names: Sequence[str], group_names: Sequence[str]) -> list[Object]:
    """Return an LldapMembership for each user, assigning the groups round-robin."""
    return [
        _object(LLDAP_MEMBERSHIP.kind, f"{name}-in-{group}", {"userName": name, "groupName": group})
        for name, group in zip(names, itertools.cycle(group_names), strict=False)
    ]


def in_parallel(
    connect: Callable[[], C],
    items: Iterable[T],
    do: Callable[[C, T], object],
    threads: int = CREATORS,
) -> None:
    """Call `do(connection, item)` for each item, in threads that each have their own connection."""
    # The threads share this iterator, so each item is processed once.
    todo = iter(list(items))

    def work(_number: int) -> None:
        with closing(connect()) as connection:
            for item in todo:
                do(connection, item)

    with ThreadPoolExecutor(threads) as pool:
        # Reading the results raises any exception from a thread.
        list(pool.map(work, range(threads)))
