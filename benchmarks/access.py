"""Measures `lldap-operator access` on users with three groups each."""

from collections.abc import Iterator
from contextlib import suppress

from benchmarks import objects
from benchmarks.bare import CallFailed, Connection
from benchmarks.bed import BATCH, MARK, BenchmarkBed
from benchmarks.floor import GROUPS
from benchmarks.objects import Object, collection
from benchmarks.photos import run_command
from benchmarks.results import Run
from controller.access.generated import new_generated
from controller.access.grants import Author, Grant, GrantRecord, Source, format_record
from controller.api.names import GRANTS_ATTRIBUTE
from controller.harness import Resource

SCENARIO = "`access`, three groups each"


def list_access(bed: BenchmarkBed, size: int) -> Iterator[Run]:
    """Measure `access` with a tenth of `size` users, and then with `size` users."""
    bed.clean_lldap()
    namespace = bed.namespace()
    there = 0
    groups = _seed_groups(bed, namespace)
    for count in (max(1, size // 10), size):
        names = bed.names(count - there)
        _seed_users(bed, namespace, names, groups)
        there = count
        values = run_command(bed, namespace, ["access"], f"spec.groups of {namespace}/{names[-1]}")
        yield Run(SCENARIO, "operator", count, values)


def _seed_groups(bed: BenchmarkBed, namespace: str) -> list[Object]:
    names = bed.names(3, "g")
    with bed.api() as api, bed.directory() as lldap:
        made = [
            api.call("POST", collection(namespace, g["kind"]), g) for g in objects.groups(names)
        ]
        # The call fails if an earlier step has already added the attribute.
        with suppress(CallFailed):
            lldap.graphql(
                f'mutation {{ addUserAttribute(name: "{GRANTS_ATTRIBUTE}", attributeType: STRING, '
                "isList: true, isVisible: false, isEditable: false) { ok } }"
            )
        lldap.mutate_each(
            "createGroupWithDetails(request: $it) { id }",
            "CreateGroupInput!",
            [{"displayName": g["spec"]["displayName"], "attributes": [_mark(g)]} for g in made],
        )
        return [each for each in lldap.graphql(GROUPS)["groups"] if each["displayName"] in names]


def _seed_users(bed: BenchmarkBed, namespace: str, names: list[str], groups: list[Object]) -> None:
    """Create objects and accounts as the operator would, but without statuses to save time."""
    group_names = [each["displayName"] for each in groups]
    record = {"name": GRANTS_ATTRIBUTE, "value": _record(namespace, groups)}

    def seed(api: Connection, start: int) -> None:
        batch = names[start : start + BATCH]
        accounts = []
        for wanted in objects.users_in_groups(batch, group_names):
            user = api.call("POST", collection(namespace, "LldapUser"), wanted)
            for group in group_names:
                path = collection(namespace, "LldapMembership")
                api.call("POST", path, new_generated(Resource(user), group))
            account = {"id": user["spec"]["username"], "email": user["spec"]["email"]}
            accounts.append(account | {"attributes": [_mark(user), record]})
        bed.change_each("createUser(user: $it) { id }", "CreateUserInput!", accounts)
        for each in groups:
            add = f"addUserToGroup(userId: $it, groupId: {each['id']}) {{ ok }}"
            bed.change_each(add, "String!", batch)

    objects.in_parallel(bed.api, range(0, len(names), BATCH), seed, threads=4)


def _mark(obj: Object) -> Object:
    return {"name": MARK, "value": [objects.owner_value(obj)]}


def _record(namespace: str, groups: list[Object]) -> list[str]:
    reasons = {
        each["id"]: (
            Grant(
                source=Source.GROUPS,
                group_id=each["id"],
                group_uuid=each["uuid"],
                given=True,
                namespace=namespace,
                name=each["displayName"],
                author=Author(objects.CLUSTER, "default"),
            ),
        )
        for each in groups
    }
    return list(format_record(GrantRecord(reasons)))
