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


def _expect_demoted(bed):
    """Expect that alice is logged out, or else that lldap has taken her session's privileges."""
    token = "none" if bed.lldap.is_before_0_6_4 else "own"
    bed.expect("alice", groups=[], password=FIRST, token=token)


def _admin(bed, policy="Manage"):
    foreign(bed)
    edit_admins(bed, allowedNamespaces=["team-a"])
    alice(bed, policy, groups=[ADMIN])
    log_in(bed, policy)


@workload(older_too=True)
def admin_deleted(bed):
    _admin(bed, "Ignore")
    yield
    bed.delete(USER, "alice")
    bed.expect("alice", groups=None, token="none")


@workload(older_too=True)
def admin_demoted(bed):
    _admin(bed)
    yield
    alice(bed, "Manage")
    _expect_demoted(bed)


@workload(older_too=True)
def admin_demoted_with_a_new_password(bed):
    _admin(bed)
    yield
    alice(bed, "Manage")
    bed.secret("pw", "second-password")
    bed.expect("alice", groups=[], password="second-password", token="none")


@workload(older_too=True)
def admin_with_an_own_password_demoted_then_deleted(bed):
    _admin(bed, "Ignore")
    yield
    alice(bed)
    yield
    bed.delete(USER, "alice")
    bed.expect("alice", groups=None, token="none")


@workload(older_too=True)
def admin_disabled(bed):
    _admin(bed, "Ignore")
    yield
    alice(bed, groups=[ADMIN], disabled=True)
    bed.expect("alice", groups=[], password=None, token="none")


@workload(older_too=True)
def admins_namespace_taken_off(bed):
    _admin(bed)
    yield
    edit_admins(bed, allowedNamespaces=None)
    _expect_demoted(bed)


@workload(older_too=True)
def admin_for_an_afternoon(bed):
    foreign(bed)
    alice(bed, "Manage", SYSTEM)
    bed.membership("alice", ADMIN, SYSTEM, expiresAt=in_seconds(bed, 40))
    log_in(bed, "Manage")
    yield
    _expect_demoted(bed)


@workload(older_too=True)
def admin_made_by_hand_taken_out(bed):
    """Use exactMembers to remove an admin who was added by hand and so has no recorded grant."""
    foreign(bed)
    alice(bed, "Manage")
    bed.settle()
    bed.directory.add("alice", ADMIN)
    log_in(bed, "Manage")
    yield
    edit_admins(bed, exactMembers=True)
    _expect_demoted(bed)
