"""Workloads for lone deletions and mass deletions with the shipped defaults.

The checks in ../massdeletions.py report any account or group of a mass deletion that is deleted for
good. A namespace here needs its retained objects to reach three deletions.
"""

from contextlib import contextmanager

from sandbox.lldap.faults import ConnectionLostError
from tests.fuzz.faults.bed import GONE_SECONDS
from tests.fuzz.faults.workload import workload
from tests.fuzz.faults.workloads.common import GROUP, OWN, USER, alice
from tests.fuzz.faults.workloads.users import foreign

# The retained objects go first, so that they may be gone before alice's deletion is decided.
FOLDER = ((GROUP, "club"), (USER, "bob"), (USER, "alice"))


def _apply_folder(bed):
    bed.group("club", deletionPolicy="Retain")
    bed.user("bob", deletionPolicy="Retain")
    alice(bed, groups=["staff"])


def _team(bed, others=0):
    """Create the group staff and `others` further groups, and the three objects of FOLDER."""
    foreign(bed)
    for name in ("staff", *(f"other-{number}" for number in range(others))):
        bed.group(name)
    _apply_folder(bed)
    bed.settle()
    bed.lldap.set_password("alice", OWN)
    bed.directory.add("alice", "board")


def _prune(bed):
    for kind, name in FOLDER:
        bed.delete(kind, name)


@contextmanager
def _lldap_down(bed):
    def refuse(_call, _forward):
        raise ConnectionLostError(sent=False)

    bed.lldap.hooks.insert(0, refuse)
    yield
    bed.lldap.hooks.remove(refuse)


@workload(defaults_only=True)
def lone_leaver_deleted_for_good(bed):
    _team(bed)
    yield
    bed.delete(USER, "alice")
    bed.expect("alice", groups=None)


@workload(defaults_only=True)
def three_of_thirteen_deleted_for_good(bed):
    _team(bed, others=9)
    yield
    _prune(bed)
    bed.expect("alice", groups=None)


@workload(defaults_only=True)
def three_of_twelve_deleted_and_applied_again(bed):
    _team(bed, others=8)
    yield
    _prune(bed)
    yield
    _apply_folder(bed)
    bed.expect("alice", groups=["board", "staff"], password=OWN)


@workload(defaults_only=True)
def mass_deletion_undone_after_an_outage(bed):
    """Prune one object each second while lldap is down, and undo that when lldap is back."""
    _team(bed)
    yield
    with _lldap_down(bed):
        for kind, name in FOLDER:
            bed.delete(kind, name)
            bed.work(1)
        bed.work(90)
    yield
    _apply_folder(bed)
    bed.expect("alice", groups=["board", "staff"], password=OWN)


@workload(defaults_only=True)
def mass_deletion_undone_after_the_lock_out(bed):
    _team(bed)
    yield
    _prune(bed)
    bed.wait_until_gone(USER, "alice")
    bed.work(GONE_SECONDS, until=lambda: bed.safety.stores.password_of("alice") is None)
    _apply_folder(bed)
    bed.expect("alice", groups=["board", "staff"], password=None)
