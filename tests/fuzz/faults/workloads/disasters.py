"""Workloads in which lldap is restored, reinstalled or upgraded, or demotes the operator."""

from tests.fuzz.faults.workload import workload

USER = "LldapUser"


def _people(bed):
    bed.secret("pw", b"first-password")
    bed.user("alice", passwordPolicy="Manage", passwordSecretRef={"name": "pw", "key": "password"})
    bed.group("staff")
    bed.settle()
    bed.membership("alice", "staff")
    bed.settle()


@workload()
def lldap_restored_to_an_older_state(bed):
    """Restore an old backup of lldap, so that the operator has to repeat its later changes."""
    _people(bed)
    bed.user("gone")
    bed.settle()
    before = bed.lldap.snapshot()
    bed.secret("pw", b"second-password")
    bed.user("bob")
    bed.delete(USER, "gone")
    yield
    bed.lldap.restore(before)


@workload()
def lldap_installed_anew(bed):
    """Reinstall lldap, which empties its database and changes the uuid that identifies it."""
    _people(bed)
    yield
    bed.lldap.reinstall()


@workload()
def lldap_upgraded(bed):
    """Upgrade lldap to another version of the OPAQUE protocol, then change a password."""
    _people(bed)
    yield
    bed.lldap.upgrade()
    bed.secret("pw", b"second-password")


@workload()
def operator_demoted_and_promoted(bed):
    """Remove the operator's account from lldap_admin, edit objects, and add the account back."""
    _people(bed)
    yield
    bed.directory.remove("admin", "lldap_admin")
    bed.user("bob")
    bed.user("alice", lastName="L", passwordPolicy="Ignore")
    yield
    bed.directory.add("admin", "lldap_admin")
