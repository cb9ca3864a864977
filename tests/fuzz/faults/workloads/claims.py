"""Workloads for name conflicts, hand-overs and the adoption of accounts and groups."""

from controller.configuration.values import Adoption
from tests.fuzz.faults.workload import workload
from tests.fuzz.faults.workloads.users import foreign

USER, GROUP = "LldapUser", "LldapGroup"
REFERENCE = {"name": "pw", "key": "password"}


def _two(bed, namespace, policy=None):
    """Create two LldapUsers for the username alice, the second of them in `namespace`."""
    foreign(bed)
    first = {} if policy is None else {"deletionPolicy": policy}
    bed.user("alice", **first)
    bed.group("staff")
    bed.settle()
    bed.membership("alice", "staff")
    bed.settle()
    bed.user("alice", namespace, object="second", email="second@example.org")


@workload()
def user_conflict(bed):
    foreign(bed)
    bed.user("alice")
    yield
    bed.user("Alice", "team-b", object="second", email="second@example.org")
    yield
    bed.delete(USER, "second", "team-b")


@workload()
def user_handed_over(bed):
    _two(bed, "team-a")
    yield
    bed.delete(USER, "alice")


@workload()
def user_handed_over_with_its_password(bed):
    foreign(bed)
    bed.secret("pw", b"first-password")
    policy = "Manage"
    bed.user("alice", passwordPolicy=policy, passwordSecretRef=REFERENCE)
    bed.settle()
    bed.user("alice", object="second", passwordPolicy=policy, passwordSecretRef=REFERENCE)
    yield
    bed.delete(USER, "alice")


@workload()
def user_deleted_and_made_by_another_namespace(bed):
    _two(bed, "team-b", "Delete")
    yield
    bed.delete(USER, "alice")


@workload()
def user_retained_and_adopted_by_another_namespace(bed):
    _two(bed, "team-b", "Retain")
    yield
    bed.delete(USER, "alice")


@workload()
def user_adopted(bed):
    foreign(bed)
    bed.directory.make_user("alice", "board", last_name="By hand")
    yield
    bed.user("alice", firstName="Al")


@workload()
def user_adopted_with_a_managed_password(bed):
    foreign(bed)
    bed.directory.make_user("alice")
    bed.secret("pw", b"first-password")
    yield
    bed.user("alice", passwordPolicy="Manage", passwordSecretRef=REFERENCE)


@workload(adoption=Adoption.NEVER)
def user_not_adopted_then_invited(bed):
    foreign(bed)
    bed.directory.make_user("alice")
    yield
    bed.user("alice", firstName="Al")
    yield
    bed.directory.set_owner_attr("alice", "invite default team-a/alice")
    bed.annotate(USER, "alice", "reconcile-at", "now")


@workload()
def privileged_user_not_adopted(bed):
    foreign(bed)
    bed.directory.make_user("svc", "lldap_strict_readonly")
    bed.safety.guard("svc")
    yield
    bed.user("svc", firstName="Mallory")
    yield
    bed.delete(USER, "svc")


@workload()
def user_becomes_privileged(bed):
    foreign(bed)
    bed.user("alice")
    bed.settle()
    bed.directory.add("alice", "lldap_admin")
    bed.safety.guard("alice")
    bed.work(700)
    yield
    bed.user("alice", firstName="Mallory")
    yield
    bed.delete(USER, "alice")
    bed.expect("alice", groups=["lldap_admin"])


@workload()
def the_operators_own_account(bed):
    foreign(bed)
    yield
    bed.user("Admin", object="admin", firstName="Mallory", deletionPolicy="Delete")
    yield
    bed.delete(USER, "admin")


@workload()
def account_of_another_cluster(bed):
    foreign(bed)
    bed.directory.make_user("far", owner_attr="created cluster-2 default team-a/far 1-2-3")
    bed.safety.guard("far")
    yield
    bed.user("far", firstName="Mallory", deletionPolicy="Delete")
    yield
    bed.delete(USER, "far")


@workload()
def group_adopted(bed):
    foreign(bed)
    bed.directory.make_group("Staff")
    yield
    bed.group("staff")


@workload()
def group_with_members_not_adopted(bed):
    foreign(bed)
    yield
    bed.group("board")
    yield
    bed.delete(GROUP, "board")


@workload(adoption=Adoption.ALWAYS)
def group_with_members_adopted(bed):
    foreign(bed)
    yield
    bed.group("board")
    yield
    bed.wait_until_ready(GROUP, "board")
    bed.delete(GROUP, "board")


@workload()
def group_conflict_and_hand_over(bed):
    foreign(bed)
    bed.user("alice")
    bed.group("staff")
    bed.settle()
    bed.membership("alice", "staff")
    bed.settle()
    bed.apply(GROUP, "second", {"displayName": "STAFF"})
    yield
    bed.delete(GROUP, "staff")


@workload()
def group_deleted_and_made_by_another_namespace(bed):
    foreign(bed)
    bed.group("staff")
    bed.settle()
    bed.apply(GROUP, "second", {"displayName": "staff"}, "team-b")
    yield
    bed.delete(GROUP, "staff")
