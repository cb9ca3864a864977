"""People are created, and then their manifests are applied to a new cluster with the same lldap."""

from collections.abc import Iterator
from functools import partial

from benchmarks import contestants, objects, throughput
from benchmarks.bed import BenchmarkBed, another_cluster
from benchmarks.results import Run
from controller.api import PasswordPolicy

SCENARIO = "people with first passwords and three groups"
NEW = "new"
REBUILT = "a rebuilt cluster"
PASSWORDS_SET = "passwords set"


def run(bed: BenchmarkBed, size: int) -> Iterator[Run]:
    """Apply the same manifests to a first and a rebuilt cluster, and measure both.

    Both clusters have the same cluster ID. No status or Secret is copied to the rebuilt cluster.
    """
    bed.clean_lldap()
    namespace = bed.namespace()
    names = bed.names(size)
    groups = bed.names(3, "g")
    users = objects.users_in_groups(names, groups)
    for user in users:
        user["spec"]["passwordPolicy"] = PasswordPolicy.GENERATE_ONCE
    counts = {"LldapUser": size, "LldapGroup": 3, "LldapMembership": 3 * size}

    def apply(cluster: BenchmarkBed) -> dict[str, float]:
        cluster.create(namespace, objects.groups(groups) + users)
        before = _passwords(cluster)
        start = partial(contestants.operator, cluster, namespace, "")
        values = throughput.measure(cluster, namespace, counts, start, size=size)
        return values | {PASSWORDS_SET: len(_passwords(cluster) - before)}

    yield Run(SCENARIO, NEW, size, apply(bed))
    with another_cluster(bed, namespace) as rebuilt:
        yield Run(SCENARIO, REBUILT, size, apply(rebuilt))


def _passwords(bed: BenchmarkBed) -> set[tuple[str, str]]:
    """Return each account that has a password, with the date of that password."""
    with bed.directory() as lldap:
        users = lldap.graphql("{ users { id attributes { name value } } }")["users"]
    found = set()
    for user in users:
        values = {each["name"]: each["value"] for each in user["attributes"]}
        if values["password_modified_date"] != values["creation_date"]:
            found.add((user["id"], values["password_modified_date"][0]))
    return found
