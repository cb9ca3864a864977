"""Workloads that set, change and reset an LldapUser's password under different policies."""

from tests.fuzz.faults.workload import workload
from tests.fuzz.faults.workloads.users import foreign

REFERENCE = {"name": "pw", "key": "password"}


def _user(bed, policy, **spec):
    bed.user("alice", passwordPolicy=policy, passwordSecretRef=REFERENCE, **spec)


def _own_password(bed):
    """Change alice's password directly in lldap, as she would in the web UI."""
    bed.lldap.set_password("alice", "alice's own password")


@workload()
def password_managed(bed):
    foreign(bed)
    bed.secret("pw", b"first-password")
    yield
    _user(bed, "Manage")


@workload(whole_seconds=True, older_too=True)
def password_managed_where_dates_are_whole_seconds(bed):
    foreign(bed)
    bed.secret("pw", b"first-password")
    yield
    _user(bed, "Manage")
    yield
    bed.secret("pw", b"second-password")


@workload()
def password_before_its_secret(bed):
    foreign(bed)
    yield
    _user(bed, "Manage")
    yield
    bed.secret("pw", b"first-password")


@workload()
def password_rotated(bed):
    foreign(bed)
    bed.secret("pw", b"first-password")
    _user(bed, "Manage")
    yield
    bed.secret("pw", b"second-password")


@workload()
def secret_deleted_and_made_again(bed):
    foreign(bed)
    bed.secret("pw", b"first-password")
    _user(bed, "Manage")
    yield
    bed.admin.delete("/api/v1/namespaces/team-a/secrets/pw")
    yield
    bed.secret("pw", b"second-password")


@workload()
def managed_password_changed_by_its_user(bed):
    foreign(bed)
    bed.secret("pw", b"first-password")
    _user(bed, "Manage")
    yield
    _own_password(bed)


@workload()
def initial_password(bed):
    foreign(bed)
    bed.secret("pw", b"first-password")
    yield
    _user(bed, "InitialOnly")


@workload(whole_seconds=True, older_too=True)
def initial_password_where_dates_are_whole_seconds(bed):
    foreign(bed)
    bed.secret("pw", b"first-password")
    yield
    _user(bed, "InitialOnly")


@workload()
def initial_password_changed_by_its_user(bed):
    """Under InitialOnly, alice's own password must survive changes to the Secret and the spec."""
    foreign(bed)
    bed.secret("pw", b"first-password")
    _user(bed, "InitialOnly")
    yield
    _own_password(bed)
    bed.secret("pw", b"second-password")
    yield
    _user(bed, "InitialOnly", lastName="L")


@workload()
def initial_password_of_an_adopted_account(bed):
    foreign(bed)
    bed.directory.make_user("alice")
    bed.secret("pw", b"first-password")
    yield
    _user(bed, "InitialOnly")


@workload()
def password_ignored(bed):
    foreign(bed)
    bed.secret("pw", b"first-password")
    yield
    _user(bed, "Ignore")


@workload()
def policies_one_after_the_other(bed):
    foreign(bed)
    bed.secret("pw", b"first-password")
    _user(bed, "Manage")
    yield
    _user(bed, "Ignore")
    yield
    bed.secret("pw", b"second-password")
    _user(bed, "InitialOnly")
    yield
    _user(bed, "Manage")


@workload()
def password_refused_and_corrected(bed):
    foreign(bed)
    bed.secret("pw", b"\xff\xfe")
    yield
    _user(bed, "Manage")
    yield
    bed.secret("pw", b"first-password")


@workload(each=["InitialOnly", "GenerateOnce"])
def first_password_after_ignore(bed, policy):
    foreign(bed)
    if policy == "InitialOnly":
        bed.secret("pw", b"first-password")
    _user(bed, "Ignore")
    yield
    _user(bed, policy)


@workload(whole_seconds=True)
def first_password_generated_and_changed(bed):
    foreign(bed)
    yield
    _user(bed, "GenerateOnce")
    yield
    bed.run(700, step=70)
    _own_password(bed)
    bed.expect("alice", password="alice's own password", secrets=[])


@workload(each=["InitialOnly", "GenerateOnce"], older_too=True)
def password_reset(bed, policy):
    foreign(bed)
    if policy == "InitialOnly":
        bed.secret("pw", b"first-password")
    _user(bed, policy)
    bed.run(3)
    _own_password(bed)
    yield
    bed.annotate("LldapUser", "alice", "reset-password-at", "today")
    first = "first-password" if policy == "InitialOnly" else "a generated first password"
    bed.expect("alice", password=first)


@workload(whole_seconds=True)
def first_password_after_enabling(bed):
    foreign(bed)
    _user(bed, "GenerateOnce")
    bed.run(3)
    _user(bed, "GenerateOnce", disabled=True)
    yield
    _user(bed, "GenerateOnce")
    bed.expect("alice", password="a generated first password", secrets=["team-a/pw"])


@workload()
def key_of_lldap_changed(bed):
    foreign(bed)
    bed.secret("pw", b"first-password")
    _user(bed, "Manage")
    yield
    bed.lldap.change_key()
    bed.safety.stores.forget_passwords()
    # Changing lldap's key also sets admin's password again, so take a new copy of that account.
    bed.safety.guard("admin")
    bed.expect("alice", password="first-password")
