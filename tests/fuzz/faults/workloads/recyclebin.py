"""Workloads for the recycle bin (LLDAP_RECYCLE_BIN_SECONDS) and for re-adopting retained groups."""

from tests.fuzz.faults.bed import OLD
from tests.fuzz.faults.workload import workload
from tests.fuzz.faults.workloads.common import ADMIN, GROUP, OWN, USER, alice, edit_admins, log_in
from tests.fuzz.faults.workloads.users import foreign

LONG = {"recycle_bin_seconds": 100_000.0}


def _member(bed, policy, **spec):
    foreign(bed)
    bed.group("staff")
    alice(bed, policy, groups=["staff"], **spec)
    bed.settle()


def _locked_out(bed, kind, name):
    bed.delete(kind, name)
    bed.work(10)


@workload(deletion_delay_seconds=10_000.0, **LONG)
def user_reverted_during_the_delay(bed):
    _member(bed, "Generate")
    yield
    bed.delete(USER, "alice")
    bed.wait_until_gone(USER, "alice")
    alice(bed, "Generate", groups=["staff"])
    bed.expect("alice", groups=["staff"], password=OLD, secrets=["team-a/pw"])


@workload(deletion_delay_seconds=30.0, recycle_bin_seconds=90.0, older_too=True)
def admin_locked_out_and_deleted_by_the_bin(bed):
    edit_admins(bed, allowedNamespaces=["team-a"])
    _member(bed, "Generate")
    bed.directory.add("alice", ADMIN)
    log_in(bed, "Generate")
    yield
    bed.delete(USER, "alice")
    bed.expect("alice", groups=None, secrets=[], token="none")


@workload(deletion_delay_seconds=0.0, **LONG)
def user_restored_after_the_lock_out(bed):
    _member(bed, "Ignore")
    bed.directory.make_group("book-club", "alice")
    bed.lldap.set_password("alice", OWN)
    _locked_out(bed, USER, "alice")
    yield
    alice(bed, groups=["staff"])
    bed.expect("alice", groups=["book-club", "staff"], password=None)


@workload(deletion_delay_seconds=30.0, recycle_bin_seconds=90.0)
def group_renamed_and_deleted_by_the_bin(bed):
    bed.group("staff")
    bed.settle()
    bed.directory.make_user("bob", "staff")
    yield
    bed.delete(GROUP, "staff")
    bed.expect("bob", groups=[])


@workload(deletion_delay_seconds=0.0, **LONG)
def group_emptied_and_restored(bed):
    _member(bed, "Ignore")
    bed.directory.make_user("bob", "staff")
    yield
    _locked_out(bed, GROUP, "staff")
    bed.group("staff")
    bed.expect("bob", groups=["staff"])
    bed.expect("alice", groups=["staff"])


@workload()
def retained_group_taken_back(bed):
    bed.group("staff", deletionPolicy="Retain")
    bed.settle()
    bed.directory.make_user("bob", "staff")
    yield
    bed.delete(GROUP, "staff")
    bed.wait_until_gone(GROUP, "staff")
    bed.apply(GROUP, "second", {"displayName": "staff"})
    bed.expect("bob", groups=["staff"])
