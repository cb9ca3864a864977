"""Workloads that create, update and annotate LldapUsers, or change their accounts in lldap."""

from tests.fuzz.faults.workload import workload


def foreign(bed):
    """Create the unmanaged user ceo and group board, and forbid changes to ceo and admin."""
    bed.directory.make_user("ceo")
    bed.directory.make_group("board", "ceo")
    bed.safety.guard("ceo", "admin")


@workload()
def user_created(bed):
    foreign(bed)
    yield
    bed.user("alice", displayName="Alice", firstName="Al")


@workload()
def first_user_of_a_new_lldap(bed):
    """Create the first user, for whom the operator must add the owner attribute to the schema."""
    yield
    bed.user("alice", lastName="Liddell")


@workload()
def user_with_attributes_created(bed):
    """Apply an LldapUser before the LldapAttributeSchema of its attribute exists."""
    foreign(bed)
    yield
    bed.user("alice", attributes=[{"name": "room", "value": ["12"]}])
    yield
    bed.schema("room")


@workload()
def user_updated(bed):
    foreign(bed)
    bed.schema("room")
    bed.schema("phone")
    bed.settle()
    bed.user("alice", displayName="Alice", attributes=[{"name": "room", "value": ["12"]}])
    yield
    attributes = [{"name": "phone", "value": ["1"]}]
    bed.user("alice", email="new@example.org", lastName="L", attributes=attributes)
    yield
    bed.user("alice", email="newer@example.org")


@workload()
def user_changed_behind_the_operator(bed):
    foreign(bed)
    bed.schema("room")
    bed.settle()
    bed.user("alice", firstName="Al", attributes=[{"name": "room", "value": ["12"]}])
    yield
    bed.directory.set_attribute("alice", "room", "13")
    yield
    bed.directory.set_attribute("alice", "first_name", "X")


@workload()
def user_deleted_in_lldap(bed):
    foreign(bed)
    bed.group("staff")
    bed.user("alice")
    bed.settle()
    bed.membership("alice", "staff")
    yield
    bed.directory.delete_user("alice")


@workload()
def mark_removed_by_its_user(bed):
    foreign(bed)
    bed.user("alice")
    yield
    bed.directory.set_owner_attr("alice", None)


@workload()
def email_conflict_resolved(bed):
    foreign(bed)
    bed.user("alice", email="team@example.org")
    yield
    bed.user("bob", email="Team@example.org")
    yield
    bed.user("bob", email="bob@example.org")


@workload()
def dry_run_ended(bed):
    foreign(bed)
    bed.user("alice", annotations={"lldap-operator.lukidoescode.com/dry-run": "true"})
    yield
    bed.user("alice", annotations={"lldap-operator.lukidoescode.com/dry-run": "false"})


@workload()
def paused_and_resumed(bed):
    foreign(bed)
    bed.user("alice")
    bed.settle()
    bed.user("alice", annotations={"lldap-operator.lukidoescode.com/paused": "true"})
    yield
    bed.user("alice", lastName="L", annotations={"lldap-operator.lukidoescode.com/paused": "true"})
    yield
    bed.user("alice", lastName="L", annotations={})


@workload()
def full_pass_asked(bed):
    foreign(bed)
    bed.secret("pw", b"first-password")
    bed.user(
        "alice",
        passwordPolicy="Manage",
        passwordSecretRef={"name": "pw", "key": "password"},
    )
    bed.group("staff")
    bed.settle()
    bed.membership("alice", "staff")
    yield
    bed.annotate("LldapUser", "alice", "reconcile-at", "now")
    bed.annotate("LldapMembership", "alice-staff", "reconcile-at", "now")


@workload()
def spec_refused_by_lldap_and_corrected(bed):
    foreign(bed)
    bed.schema("floor", kind="Integer")
    bed.settle()
    bed.user("alice")
    yield
    bed.user("alice", attributes=[{"name": "floor", "value": ["many"]}])
    yield
    bed.user("alice", attributes=[{"name": "floor", "value": ["3"]}])


@workload()
def values_declared_and_dropped(bed):
    """Add values to the spec and remove them again. A value that was set by hand must stay."""
    foreign(bed)
    bed.schema("room")
    bed.schema("phone")
    bed.settle()
    bed.user("alice")
    yield
    bed.user("alice", firstName="Al", attributes=[{"name": "room", "value": ["12"]}])
    bed.step()
    bed.directory.set_attribute("alice", "phone", "1")
    bed.user("alice")
