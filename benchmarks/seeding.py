"""Users as the operator leaves them, made with fewer calls than it needs.

A restart shows that they are the same: it writes nothing.
"""

from benchmarks import objects
from benchmarks.bare import APPLY, Connection
from benchmarks.bed import BATCH, MARK, Bed
from benchmarks.floor import GROUPS
from benchmarks.objects import Object


def seed_users(bed: Bed, namespace: str, names: list[str]) -> None:
    """Objects with finalizer and status, and their marked accounts."""
    path = objects.collection(namespace, "LldapUser")
    with bed.directory() as lldap:
        groups = lldap.graphql(GROUPS)["groups"]
    server = next(group["uuid"] for group in groups if group["displayName"] == "lldap_admin")

    def seed(api: Connection, start: int) -> None:
        users = objects.users(names[start : start + BATCH])
        for user in users:
            user["metadata"]["finalizers"] = [objects.FINALIZERS["LldapUser"]]
        users = [api.call("POST", path, user) for user in users]
        with bed.directory() as lldap:
            made = lldap.mutate_each(
                "createUser(user: $it) { uuid }", "CreateUserInput!", map(_account, users)
            )
        for user, account in zip(users, made, strict=True):
            status = f"{path}/{user['metadata']['name']}/status?fieldManager=lldap-operator"
            api.call("PATCH", status, _with_status(user, account["uuid"], server), APPLY)

    objects.in_parallel(bed.api, range(0, len(names), BATCH), seed, threads=4)


def _account(user: Object) -> Object:
    spec = user["spec"]
    return {
        "id": spec["username"],
        "email": spec["email"],
        "displayName": spec["displayName"],
        "attributes": [{"name": MARK, "value": [objects.mark_of(user)]}],
    }


def _with_status(user: Object, uuid: str, server: str) -> Object:
    name = user["metadata"]["name"]
    status = objects.ready_status(user, userId=name, uuid=uuid, server=server, origin="Created")
    status["managed"] = ["displayName", "email"]
    status["conditions"][0]["message"] = f"user {name} is in lldap as declared"
    head = {key: user[key] for key in ("apiVersion", "kind")}
    return head | {"metadata": {"name": name}, "status": status}
