"""Workloads in which an lldap admin loses privileges, so that open sessions must be ended."""

from tests.fuzz.faults.workload import workload
from tests.fuzz.faults.workloads.common import (
    ADMIN,
    FIRST,
    SYSTEM,
    USER,
    alice,
    edit_admins,
    in_seconds,
    log_in,
)
from tests.fuzz.faults.workloads.users import foreign

DEMOTED = {"groups": [], "password": FIRST, "token": "none"}


def _admin(bed, policy="Manage"):
    foreign(bed)
    edit_admins(bed, allowedNamespaces=["team-a"])
    alice(bed, policy, groups=[ADMIN])
    log_in(bed, policy)


@workload()
def admin_deleted(bed):
    _admin(bed, "Ignore")
    yield
    bed.delete(USER, "alice")
    bed.expect("alice", groups=None, token="none")


@workload()
def admin_demoted(bed):
    _admin(bed)
    yield
    alice(bed, "Manage")
    bed.expect("alice", **DEMOTED)


@workload()
def admin_demoted_with_a_new_password(bed):
    _admin(bed)
    yield
    alice(bed, "Manage")
    bed.secret("pw", "second-password")
    bed.expect("alice", groups=[], password="second-password", token="none")


@workload()
def admin_with_an_own_password_demoted_then_deleted(bed):
    _admin(bed, "Ignore")
    yield
    alice(bed)
    yield
    bed.delete(USER, "alice")
    bed.expect("alice", groups=None, token="none")


@workload()
def admin_disabled(bed):
    _admin(bed, "Ignore")
    yield
    alice(bed, groups=[ADMIN], disabled=True)
    bed.expect("alice", groups=[], password=None, token="none")


@workload()
def admins_namespace_taken_off(bed):
    _admin(bed)
    yield
    edit_admins(bed, allowedNamespaces=None)
    bed.expect("alice", **DEMOTED)


@workload()
def admin_for_an_afternoon(bed):
    foreign(bed)
    alice(bed, "Manage", SYSTEM)
    bed.membership("alice", ADMIN, SYSTEM, expiresAt=in_seconds(bed, 40))
    log_in(bed, "Manage")
    yield
    bed.expect("alice", **DEMOTED)


@workload()
def admin_made_by_hand_taken_out(bed):
    """Use exactMembers to remove an admin who was added by hand and so has no recorded grant."""
    foreign(bed)
    alice(bed, "Manage")
    bed.settle()
    bed.directory.add("alice", ADMIN)
    log_in(bed, "Manage")
    yield
    edit_admins(bed, exactMembers=True)
    bed.expect("alice", **DEMOTED)
