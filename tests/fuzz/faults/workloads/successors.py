"""Workloads for hand-overs through the deletion delay or the `successor` annotation."""

from tests.fuzz.faults.bed import OLD
from tests.fuzz.faults.workload import workload
from tests.fuzz.faults.workloads.common import GROUP, OWN, USER, alice
from tests.fuzz.faults.workloads.users import foreign

DELAY = 120.0


def _member(bed, policy="Generate", **spec):
    foreign(bed)
    bed.group("staff")
    alice(bed, policy, groups=["staff"], **spec)
    bed.settle()


@workload(deletion_delay_seconds=DELAY)
def user_deleted_after_the_delay(bed):
    _member(bed)
    yield
    bed.delete(USER, "alice")
    bed.expect("alice", groups=None, secrets=[])


@workload(deletion_delay_seconds=DELAY)
def user_pruned_before_its_successor_is_applied(bed):
    _member(bed)
    yield
    bed.delete(USER, "alice", cascade="foreground")
    yield
    alice(bed, "Generate", object="second", groups=["staff"])
    bed.expect("alice", groups=["staff"], password=OLD, secrets=["team-a/pw"])


@workload(deletion_delay_seconds=DELAY)
def group_pruned_before_its_successor_is_applied(bed):
    foreign(bed)
    bed.group("staff")
    bed.settle()
    bed.directory.make_user("bob", "staff")
    yield
    bed.delete(GROUP, "staff")
    yield
    bed.apply(GROUP, "second", {"displayName": "staff"})
    bed.expect("bob", groups=["staff"])


@workload()
def user_moved_to_its_successor(bed):
    """Move alice to another namespace. She keeps her password, but loses her old groups."""
    _member(bed, "Ignore")
    bed.lldap.set_password("alice", OWN)
    yield
    alice(bed, namespace="team-b")
    bed.annotate(USER, "alice", "successor", "team-b/alice")
    bed.delete(USER, "alice")
    bed.expect("alice", groups=[], password=OWN)


@workload()
def user_kept_for_a_successor_that_comes_later(bed):
    """Retain alice's account for a successor, while a rival LldapUser asks for the same account.

    The rival is in another namespace. An LldapUser in alice's own namespace would take the account
    over, because the named successor does not exist yet.
    """
    _member(bed, "Ignore", deletionPolicy="Retain")
    bed.lldap.set_password("alice", OWN)
    bed.annotate(USER, "alice", "successor", "team-b/alice")
    bed.user("alice", "team-b", object="rival", firstName="Mallory")
    yield
    bed.delete(USER, "alice")
    bed.wait_until_gone(USER, "alice")
    alice(bed, namespace="team-b")
    bed.expect("alice", groups=[], password=OWN)
