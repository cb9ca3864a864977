"""Workloads for the Secrets that the operator creates under passwordPolicy Generate."""

from tests.fuzz.faults.bed import NEW, OLD
from tests.fuzz.faults.workload import workload
from tests.fuzz.faults.workloads.common import USER, alice
from tests.fuzz.faults.workloads.users import foreign


def _generated(bed, **spec):
    foreign(bed)
    alice(bed, "Generate", **spec)


@workload()
def password_generated(bed):
    foreign(bed)
    yield
    alice(bed, "Generate")
    bed.expect("alice", password=NEW, secrets=["team-a/pw"])


@workload()
def generated_secret_deleted(bed):
    _generated(bed)
    yield
    bed.delete("Secret", "pw")
    bed.expect("alice", password=NEW, secrets=["team-a/pw"])


@workload()
def generated_secret_renamed(bed):
    _generated(bed, secretTemplate={"labels": {"a": "1"}})
    yield
    alice(bed, "Generate", secret="new", secretTemplate={"labels": {"b": "2"}})
    bed.expect("alice", password=OLD, secrets=["team-a/new"])


@workload()
def generated_secret_renamed_and_its_user_deleted(bed):
    _generated(bed)
    yield
    alice(bed, "Generate", secret="new")
    bed.step()
    bed.delete(USER, "alice")
    bed.expect("alice", groups=None, secrets=[])


@workload()
def generated_secret_kept_under_manage(bed):
    _generated(bed)
    yield
    bed.merge(USER, "alice", {"spec": {"passwordPolicy": "Manage"}})
    yield
    bed.delete(USER, "alice")
    bed.expect("alice", groups=None, secrets=["team-a/pw"])
