"""Workloads that share an LldapGroup with other namespaces through spec.allowedNamespaces."""

from tests.fuzz.faults.bed import NEW
from tests.fuzz.faults.workload import workload
from tests.fuzz.faults.workloads.common import GROUP, SYSTEM, alice
from tests.fuzz.faults.workloads.users import foreign


def _asking(bed, source, **group):
    foreign(bed)
    bed.group("staff", "team-b", **group)
    alice(bed, groups=["staff"] if source == "groups" else [])
    if source == "membership":
        bed.membership("alice", "staff")


@workload()
def namespace_allowed(bed):
    _asking(bed, "groups")
    yield
    bed.group("staff", "team-b", allowedNamespaces=["team-a"])
    bed.expect("alice", groups=["staff"])


@workload(each=("groups", "membership"))
def namespace_taken_off_that_joined_by(bed, source):
    _asking(bed, source, allowedNamespaces=["team-a"])
    yield
    bed.group("staff", "team-b")
    bed.expect("alice", groups=[])


@workload()
def namespace_taken_off_and_the_group_retained(bed):
    _asking(bed, "groups", allowedNamespaces=["*"])
    yield
    bed.group("staff", "team-b", deletionPolicy="Retain")
    bed.delete(GROUP, "staff", "team-b")
    bed.expect("alice", groups=[])


@workload()
def application_joins_a_built_in_group(bed):
    foreign(bed)
    bed.settle()
    bed.merge(
        GROUP, "default--lldap-strict-readonly", {"spec": {"allowedNamespaces": ["*"]}}, SYSTEM
    )
    yield
    alice(bed, "Generate", groups=["lldap_strict_readonly"])
    bed.expect("alice", groups=["lldap_strict_readonly"], password=NEW, secrets=["team-a/pw"])
