"""What happens to lldap as a whole: restored, installed anew, upgraded; the operator demoted."""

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
    """What was made, changed and deleted since comes again."""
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
    """An empty database, another uuid of the server."""
    _people(bed)
    yield
    bed.lldap.reinstall()


@workload()
def lldap_upgraded(bed):
    """It speaks another version of OPAQUE from now on."""
    _people(bed)
    yield
    bed.lldap.upgrade()
    bed.secret("pw", b"second-password")


@workload()
def operator_demoted_and_promoted(bed):
    """Without its rights it changes nothing, and says so; with them it goes on."""
    _people(bed)
    yield
    bed.directory.remove("admin", "lldap_admin")
    bed.user("bob")
    bed.user("alice", lastName="L", passwordPolicy="Ignore")
    yield
    bed.directory.add("admin", "lldap_admin")
