"""Workloads that end and restore access through spec.disabled and spec.expiresAt."""

from tests.fuzz.faults.bed import NEW
from tests.fuzz.faults.workload import workload
from tests.fuzz.faults.workloads.common import FIRST, OWN, USER, alice, in_seconds, log_in
from tests.fuzz.faults.workloads.users import foreign

ENABLED = {"Manage": FIRST, "Generate": NEW, "InitialOnly": None, "Ignore": None}
"""The password that a re-enabled account has under each policy. None means no known password."""
LOCKED_OUT = {"groups": [], "password": None, "token": "none"}


def _at_work(bed, policy, **spec):
    foreign(bed)
    bed.group("staff")
    alice(bed, policy, groups=["staff"], **spec)
    log_in(bed, policy)


def _edit(bed, **spec):
    bed.merge(USER, "alice", {"spec": spec})


@workload(each=ENABLED, older_too=True)
def disabled_under(bed, policy):
    _at_work(bed, policy)
    bed.directory.add("alice", "board")
    yield
    _edit(bed, disabled=True)
    bed.expect("alice", **LOCKED_OUT)


@workload(each=ENABLED)
def enabled_under(bed, policy):
    _at_work(bed, policy)
    _edit(bed, disabled=True)
    yield
    _edit(bed, disabled=None)
    bed.expect("alice", groups=["staff"], password=ENABLED[policy], token="none")


@workload(whole_seconds=True, older_too=True)
def disabled_and_enabled_at_once(bed):
    """Enable a user again while the lock-out of the account may be only partly done."""
    foreign(bed)
    alice(bed, "Manage")
    yield
    _edit(bed, disabled=True)
    bed.step()
    _edit(bed, disabled=None)
    bed.expect("alice", password=FIRST)


@workload()
def disabled_until_the_first_day(bed):
    foreign(bed)
    yield
    alice(bed, "InitialOnly", disabled=True)
    yield
    _edit(bed, disabled=None)
    bed.expect("alice", password=FIRST)


@workload()
def disabled_and_retained(bed):
    _at_work(bed, "Generate", deletionPolicy="Retain")
    yield
    _edit(bed, disabled=True)
    bed.delete(USER, "alice")
    bed.expect("alice", **LOCKED_OUT, secrets=["team-a/pw"])


@workload(older_too=True)
def disabled_account_opened_again_in_lldap(bed):
    _at_work(bed, "Ignore")
    _edit(bed, disabled=True)
    yield
    with bed.safety.disturbed():
        bed.directory.add("alice", "board")
        log_in(bed, "Ignore")
    bed.expect("alice", **LOCKED_OUT)


@workload()
def user_expires(bed):
    _at_work(bed, "Manage", expiresAt=in_seconds(bed, 40))
    yield
    bed.expect("alice", **LOCKED_OUT)


@workload()
def expiry_put_off_at_the_last_moment(bed):
    _at_work(bed, "Ignore", expiresAt=in_seconds(bed, 36))
    yield
    _edit(bed, expiresAt=in_seconds(bed, 86_400))
    bed.expect("alice", groups=["staff"], password=OWN, token="own")


@workload()
def membership_renewed(bed):
    foreign(bed)
    bed.group("staff")
    alice(bed)
    bed.membership("alice", "staff", expiresAt=in_seconds(bed, 10))
    yield
    bed.membership("alice", "staff", expiresAt=in_seconds(bed, 86_400))
    bed.expect("alice", groups=["staff"])
