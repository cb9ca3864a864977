"""Workloads that restart the operator, so that faults are injected into its startup calls."""

from tests.fuzz.faults.workload import workload
from tests.fuzz.faults.workloads.deletions import one_of_each
from tests.fuzz.faults.workloads.users import foreign

USER = "LldapUser"


@workload()
def operator_started(bed):
    """Restart the operator when lldap already matches all objects."""
    one_of_each(bed)
    yield
    bed.start()


@workload()
def operator_started_late(bed):
    """Restart the operator after lldap, a Secret and several objects have changed."""
    one_of_each(bed)
    bed.secret("pw", b"first-password")
    bed.user("bob", passwordPolicy="Manage", passwordSecretRef={"name": "pw", "key": "password"})
    bed.user("carol")
    yield
    bed.directory.delete_user("alice")
    bed.secret("pw", b"second-password")
    bed.delete(USER, "carol")
    bed.group("people")
    bed.start()


@workload()
def operator_started_on_an_empty_lldap(bed):
    """Restart the operator with only LldapUser objects, as in a new installation."""
    foreign(bed)
    bed.user("alice")
    bed.user("bob", displayName="Bob")
    yield
    bed.start()
