"""Workloads for nested groups, which an LldapGroup declares in spec.includeGroups."""

from tests.fuzz.faults.workload import workload
from tests.fuzz.faults.workloads.common import GROUP, alice
from tests.fuzz.faults.workloads.users import foreign


def _nested(bed, **family):
    foreign(bed)
    bed.group("family", **family)
    bed.group("media", includeGroups=["family"])
    bed.group("all", includeGroups=["media"], exactMembers=True)
    bed.settle()


@workload()
def included_group_joined(bed):
    _nested(bed)
    alice(bed)
    yield
    alice(bed, groups=["family"])
    bed.expect("alice", groups=["all", "family", "media"])


@workload()
def included_group_left_in_a_cycle(bed):
    _nested(bed, includeGroups=["all"])
    alice(bed, groups=["family"])
    yield
    alice(bed)
    bed.expect("alice", groups=[])


@workload()
def included_group_left_by_one_who_is_named_too(bed):
    _nested(bed)
    alice(bed, groups=["family"])
    yield
    alice(bed, groups=["media"])
    bed.expect("alice", groups=["all", "media"])


@workload()
def included_groups_exchanged(bed):
    """Replace one included group with another. Their members have no LldapUser."""
    _nested(bed)
    bed.group("friends")
    bed.settle()
    bed.directory.make_user("bob", "family")
    bed.directory.make_user("carol", "friends")
    bed.work(700)
    yield
    bed.group("media", includeGroups=["friends"])
    bed.expect("bob", groups=["family"])
    bed.expect("carol", groups=["all", "friends", "media"])


@workload()
def included_group_deleted(bed):
    _nested(bed)
    alice(bed, groups=["family"])
    yield
    bed.delete(GROUP, "family")
    bed.expect("alice", groups=[])
