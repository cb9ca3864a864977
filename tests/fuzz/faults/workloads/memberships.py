"""Workloads for LldapMemberships and spec.groups, including changes to the user or the group."""

from tests.fuzz.faults.bed import GONE_SECONDS
from tests.fuzz.faults.workload import workload
from tests.fuzz.faults.workloads.users import foreign

KIND = "LldapMembership"


def _ends(bed):
    foreign(bed)
    bed.user("alice")
    bed.group("staff")
    bed.settle()


@workload()
def membership_created(bed):
    _ends(bed)
    yield
    bed.membership("alice", "staff")


@workload()
def membership_before_its_ends(bed):
    foreign(bed)
    yield
    bed.membership("alice", "staff")
    yield
    bed.group("staff")
    yield
    bed.user("alice")


@workload()
def membership_deleted(bed):
    _ends(bed)
    bed.membership("alice", "staff")
    yield
    bed.delete(KIND, "alice-staff")


@workload()
def membership_retained(bed):
    _ends(bed)
    bed.membership("alice", "staff", deletionPolicy="Retain")
    yield
    bed.delete(KIND, "alice-staff")


@workload()
def membership_created_again(bed):
    _ends(bed)
    bed.membership("alice", "staff")
    yield
    bed.delete(KIND, "alice-staff")
    yield
    bed.membership("alice", "staff")


@workload()
def membership_removed_in_lldap(bed):
    _ends(bed)
    bed.membership("alice", "staff")
    yield
    bed.directory.remove("alice", "staff")


@workload()
def membership_follows_a_renamed_group(bed):
    """Rename a group, add an LldapMembership for the new name, then delete the old membership."""
    _ends(bed)
    bed.membership("alice", "staff")
    yield
    bed.apply("LldapGroup", "staff", {"displayName": "people"})
    yield
    bed.membership("alice", "people")
    yield
    bed.delete(KIND, "alice-staff")


@workload()
def membership_means_another_group(bed):
    """Give a group's name to a new group, so that its member moves to the new group."""
    _ends(bed)
    bed.membership("alice", "staff")
    yield
    bed.apply("LldapGroup", "staff", {"displayName": "people"})
    yield
    bed.apply("LldapGroup", "second", {"displayName": "staff"})


@workload()
def membership_of_a_group_that_gives_its_name_away(bed):
    """In one step, rename a group, reuse its old name, and ask for alice to be in both groups."""
    _ends(bed)
    bed.membership("alice", "staff")
    yield
    bed.apply("LldapGroup", "staff", {"displayName": "people"})
    bed.membership("alice", "people")
    bed.apply("LldapGroup", "second", {"displayName": "staff"})


@workload()
def membership_handed_over(bed):
    _ends(bed)
    bed.membership("alice", "staff")
    bed.settle()
    bed.membership("alice", "staff", name="heir")
    yield
    bed.delete(KIND, "alice-staff")


@workload()
def members_of_a_deleted_user(bed):
    _ends(bed)
    bed.membership("alice", "staff")
    yield
    bed.delete("LldapUser", "alice")
    yield
    bed.user("alice")


@workload()
def members_of_a_deleted_group(bed):
    _ends(bed)
    bed.membership("alice", "staff")
    yield
    bed.delete("LldapGroup", "staff")
    yield
    bed.group("staff")
    yield
    bed.delete(KIND, "alice-staff")


@workload()
def membership_of_a_built_in_group(bed):
    bed.user("alice", "lldap-system")
    yield
    bed.membership("alice", "lldap_password_manager", "lldap-system")
    yield
    # Wait until alice is a member. Otherwise a fault could make the operator skip the grant, and
    # the end state would lack the note in her record of grants that a session may be open.
    bed.work(GONE_SECONDS, until=lambda: bed.directory.members("lldap_password_manager"))
    bed.delete(KIND, "alice-lldap-password-manager", "lldap-system")


@workload()
def membership_of_a_built_in_group_from_a_tenant(bed):
    _ends(bed)
    yield
    bed.membership("alice", "lldap_admin")
    yield
    bed.delete(KIND, "alice-lldap-admin")


@workload()
def a_team_comes_and_goes(bed):
    foreign(bed)
    bed.schema("room")
    yield
    bed.group("staff")
    for name in ("alice", "bob"):
        bed.user(name, attributes=[{"name": "room", "value": ["12"]}])
        bed.membership(name, "staff")
    yield
    for name in ("alice", "bob"):
        bed.delete(KIND, f"{name}-staff")
        bed.delete("LldapUser", name)
    bed.delete("LldapGroup", "staff")


@workload()
def groups_of_a_user(bed):
    _ends(bed)
    yield
    bed.user("alice", groups=["staff"])


@workload()
def groups_of_a_user_taken_out(bed):
    _ends(bed)
    bed.user("alice", groups=["staff"])
    yield
    bed.user("alice")


@workload()
def membership_deleted_that_the_user_asks_for(bed):
    _ends(bed)
    bed.membership("alice", "staff")
    bed.settle()
    bed.user("alice", groups=["staff"])
    yield
    bed.delete(KIND, "alice-staff")


@workload()
def exact_members(bed):
    """Turn on exactMembers for a group whose members were added by hand.

    bob is removed. alice ends up as a member, because she gets an LldapMembership.
    """
    _ends(bed)
    bed.user("bob")
    bed.settle()
    bed.directory.add("alice", "staff")
    bed.directory.add("bob", "staff")
    bed.clock.advance(700)
    yield
    bed.group("staff", exactMembers=True)
    yield
    bed.membership("alice", "staff")
