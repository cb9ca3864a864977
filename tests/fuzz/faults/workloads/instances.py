"""Workloads that move objects between operator instances by changing the instance label."""

from controller.api import INSTANCE_LABEL
from tests.fuzz.faults.workload import workload
from tests.fuzz.faults.workloads.users import foreign

USER, GROUP = "LldapUser", "LldapGroup"
SECRET = {
    "passwordPolicy": "Manage",
    "passwordSecretRef": {"name": "pw", "key": "password"},
}


def _relabel(bed, kind, name, instance):
    bed.merge(kind, name, {"metadata": {"labels": {INSTANCE_LABEL: instance}}})


@workload()
def user_goes_to_another_instance(bed):
    foreign(bed)
    bed.secret("pw", b"first-password")
    bed.user("alice", **SECRET)
    yield
    _relabel(bed, USER, "alice", "beside")


@workload()
def user_goes_and_comes_back(bed):
    foreign(bed)
    bed.user("alice")
    yield
    _relabel(bed, USER, "alice", "beside")
    yield
    _relabel(bed, USER, "alice", "default")


@workload()
def group_goes_to_another_instance(bed):
    foreign(bed)
    bed.user("alice")
    bed.group("staff")
    bed.settle()
    bed.membership("alice", "staff")
    yield
    _relabel(bed, "LldapMembership", "alice-staff", None)
    _relabel(bed, GROUP, "staff", "beside")


@workload()
def attribute_goes_to_another_instance(bed):
    foreign(bed)
    bed.schema("room", deletionPolicy="Delete")
    yield
    _relabel(bed, "LldapAttributeSchema", "user-room", "beside")


@workload()
def user_held_by_another_instance(bed):
    """Relabel an LldapUser that another instance has not released, then clear status.instance."""
    foreign(bed)
    bed.user("alice", labels={INSTANCE_LABEL: "beside"})
    bed.settle()
    bed.forge(USER, "alice", {"instance": "beside"})
    yield
    _relabel(bed, USER, "alice", "default")
    yield
    bed.forge(USER, "alice", {"instance": None})


@workload()
def held_user_deleted(bed):
    foreign(bed)
    bed.user("alice", labels={INSTANCE_LABEL: "beside"})
    bed.settle()
    bed.forge(USER, "alice", {"instance": "beside"})
    yield
    _relabel(bed, USER, "alice", "default")
    yield
    bed.delete(USER, "alice")
