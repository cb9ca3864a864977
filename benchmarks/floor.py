"""The floor: a baseline whose threads make only the necessary calls to the two servers.

It handles no failures, concurrent writers or later changes, so it shows the best speed that the
servers and Python allow.
"""

import signal
import sys
from collections.abc import Callable
from pathlib import Path

from benchmarks.bare import APPLY, JSON_PATCH, Connection, LldapConnection
from benchmarks.objects import (
    FINALIZERS,
    Job,
    Object,
    collection,
    in_parallel,
    memberships,
    owner_value,
    ready_status,
)
from controller.api import API_VERSION

CREATE_USER = "mutation($user: CreateUserInput!) { createUser(user: $user) { id uuid } }"
ADD_MEMBER = (
    "mutation($user: String!, $group: Int!) "
    "{ addUserToGroup(userId: $user, groupId: $group) { ok } }"
)
CREATE_GROUP = (
    "mutation($group: CreateGroupInput!) "
    "{ createGroupWithDetails(request: $group) { id uuid displayName } }"
)
DELETE_USER = "mutation($user: String!) { deleteUser(userId: $user) { ok } }"
GROUPS = "{ groups { id uuid displayName } }"


class Worker:
    """One thread's connections to the API server and lldap, and the calls for each kind."""

    def __init__(self, job: Job, token: str, shared: "Shared") -> None:
        self._job = job
        self._api = Connection(job.api, ca=job.ca, token=job.token)
        self._lldap = LldapConnection(job.lldap, job.lldap_password, token)
        self._shared = shared

    def close(self) -> None:
        """Close both connections."""
        self._api.close()
        self._lldap.close()

    def user(self, obj: Object) -> None:
        """Add the finalizer, create the account, join `spec.groups`, and write the status."""
        version = self._add_finalizer(obj)
        spec = obj["spec"]
        user = {
            "id": spec["username"],
            "email": spec["email"],
            "displayName": spec["displayName"],
            "attributes": [{"name": "kubernetes-owner", "value": [owner_value(obj)]}],
        }
        made = self._lldap.graphql(CREATE_USER, {"user": user})["createUser"]
        for name in spec.get("groups", ()):
            self._join(obj, name)
        self._apply_status(obj, version, userId=made["id"], uuid=made["uuid"], origin="Created")

    def group(self, obj: Object) -> None:
        """Add the finalizer, create the group in lldap, and write the status."""
        version = self._add_finalizer(obj)
        name = obj["spec"]["displayName"]
        owner_attr = {"name": "kubernetes-owner", "value": [owner_value(obj)]}
        group = {"displayName": name, "attributes": [owner_attr]}
        made = self._lldap.graphql(CREATE_GROUP, {"group": group})["createGroupWithDetails"]
        self._shared.note(made)
        self._apply_status(obj, version, groupId=made["id"], uuid=made["uuid"], origin="Created")

    def membership(self, obj: Object) -> None:
        """Add the finalizer, add the account to the group, and write the status."""
        self._add_member(obj, self._add_finalizer(obj))

    def _join(self, user: Object, group: str) -> None:
        """Create an LldapMembership with its finalizer, add the member, and write the status."""
        (obj,) = memberships([user["spec"]["username"]], [group])
        owner = {"apiVersion": API_VERSION, "kind": user["kind"], "controller": True}
        owner |= {key: user["metadata"][key] for key in ("name", "uid")}
        obj["metadata"] |= {"ownerReferences": [owner], "finalizers": [FINALIZERS[obj["kind"]]]}
        made = self._api.call("POST", collection(self._job.namespace, obj["kind"]), obj)
        self._add_member(made, made["metadata"]["resourceVersion"])

    def _add_member(self, obj: Object, version: str) -> None:
        spec = obj["spec"]
        group = self._shared.groups[spec["groupName"]]
        self._lldap.graphql(ADD_MEMBER, {"user": spec["userName"], "group": group["id"]})
        edge = {"userId": spec["userName"], "groupId": group["id"], "groupUuid": group["uuid"]}
        self._apply_status(obj, version, **edge)

    def deleted_user(self, obj: Object) -> None:
        """Delete the account in lldap, and remove the LldapUser's finalizer."""
        self._lldap.graphql(DELETE_USER, {"user": obj["spec"]["username"]})
        self._remove_finalizer(obj)

    def say_ready(self, obj: Object) -> None:
        """Write a Ready status without changing lldap."""
        self._apply_status(obj, obj["metadata"]["resourceVersion"])

    def _path(self, obj: Object) -> str:
        return f"{collection(self._job.namespace, obj['kind'])}/{obj['metadata']['name']}"

    def _add_finalizer(self, obj: Object) -> str:
        metadata = obj["metadata"]
        patch = [
            {"op": "test", "path": "/metadata/uid", "value": metadata["uid"]},
            {
                "op": "test",
                "path": "/metadata/resourceVersion",
                "value": metadata["resourceVersion"],
            },
            {"op": "add", "path": "/metadata/finalizers", "value": [FINALIZERS[obj["kind"]]]},
        ]
        answer = self._api.call("PATCH", self._path(obj), patch, JSON_PATCH)
        version: str = answer["metadata"]["resourceVersion"]
        return version

    def _remove_finalizer(self, obj: Object) -> None:
        patch = [
            {"op": "test", "path": "/metadata/uid", "value": obj["metadata"]["uid"]},
            {"op": "remove", "path": "/metadata/finalizers/0"},
        ]
        self._api.call("PATCH", self._path(obj), patch, JSON_PATCH)

    def _apply_status(self, obj: Object, version: str, **fields: object) -> None:
        body = {
            "apiVersion": API_VERSION,
            "kind": obj["kind"],
            "metadata": {"name": obj["metadata"]["name"], "resourceVersion": version},
            "status": ready_status(obj, **fields),
        }
        path = f"{self._path(obj)}/status?fieldManager=lldap-operator&force=true"
        self._api.call("PATCH", path, body, APPLY)


class Shared:
    """The groups in lldap by display name, shared by all threads."""

    def __init__(self, lldap: LldapConnection) -> None:
        self.groups: dict[str, Object] = {}
        for group in lldap.graphql(GROUPS)["groups"]:
            self.note(group)

    def note(self, group: Object) -> None:
        """Remember a group. No lock is needed, because groups are created before their members."""
        self.groups[group["displayName"]] = group


Do = Callable[[Worker, Object], None]

_WORK: dict[str, dict[str, Do]] = {
    "users": {"LldapUser": Worker.user},
    "memberships": {"LldapMembership": Worker.membership},
    "deletions": {"LldapUser": Worker.deleted_user},
    "mixed": {
        "LldapGroup": Worker.group,
        "LldapUser": Worker.user,
        "LldapMembership": Worker.membership,
    },
}


def run(job: Job) -> None:
    """List the job's objects, and then process them, one kind after the other."""
    api = Connection(job.api, ca=job.ca, token=job.token)
    lldap = LldapConnection(job.lldap, job.lldap_password)
    kinds = _WORK[job.work]
    listed = {kind: api.call("GET", collection(job.namespace, kind))["items"] for kind in kinds}
    shared = Shared(lldap)
    api.close()
    lldap.close()
    for kind, do in kinds.items():
        in_parallel(lambda: Worker(job, lldap.token, shared), listed[kind], do, job.threads)


if __name__ == "__main__":
    run(Job.read(Path(sys.argv[1])))
    # Stay alive, because /proc reports the peak memory only of a running process.
    signal.pause()
