"""Tests spec.exactMembers of an LldapGroup, which removes members that no object declares."""

import pytest

from controller.api import INSTANCE_LABEL
from controller.configuration.values import Adoption
from informers.transport import RawResponse
from tests.support.bed import Bed
from tests.support.beds import SecondOperatorBed, run, settle
from tests.support.directory import Directory, owner_attr
from tests.support.lifecycle import VIRTUAL, becomes
from tests.support.waiting import while_waiting

BUILT_IN = ("True", "BuiltIn")
MINUTE = 70
RESYNC = 610


@pytest.fixture
def bed(installed_bed):
    return installed_bed


def strangers(bed, *users, group="devs", namespace="team-a", name="devs"):
    """Create the users directly in lldap as members of the group, and wait for a resync."""
    directory = Directory(bed)
    for user in users:
        directory.make_user(user, group)
    bed.clock.advance(RESYNC)
    becomes(
        bed,
        "LldapGroup",
        name,
        BUILT_IN if namespace == VIRTUAL else ("True", "Verified"),
        namespace,
    )
    return directory


def exact(bed, value=True, name="devs", namespace="team-a"):
    bed.merge("LldapGroup", name, {"spec": {"exactMembers": value}}, namespace)


def leaves(bed, directory, user, group="devs"):
    """Assert that the user is still in the group, and is removed once a minute has passed."""
    bed.settle()
    assert user in directory.members(group)
    bed.clock.advance(MINUTE)
    bed.until(lambda: user not in directory.members(group))


def test_exact_members_reports_undeclared_member_and_removes_after_one_minute(bed):
    bed.group("devs")
    bed.membership("alice", "devs")
    bed.user("alice")
    becomes(bed, "LldapMembership", "alice-devs")
    directory = strangers(bed, "mallory")
    bed.clock.advance(RESYNC)
    bed.settle()
    assert directory.members("devs") == {"alice", "mallory"}
    exact(bed)
    bed.until(lambda: "mallory" in bed.message("LldapGroup", "devs"))
    leaves(bed, directory, "mallory")
    assert directory.members("devs") == {"alice"}
    (event,) = [each for each in bed.events.seen if each[2] == "TakenOut"]
    assert "mallory" in event[3]
    assert "mallory" not in bed.message("LldapGroup", "devs")


def test_exact_members_on_lldap_admin_keeps_only_operator_and_declared_admins(bed):
    admins = "default--lldap-admin"
    bed.user("carol", VIRTUAL)
    bed.membership("carol", "lldap_admin", VIRTUAL)
    becomes(bed, "LldapMembership", "carol-lldap-admin", namespace=VIRTUAL)
    # This LldapMembership is in team-a, which may not add users to lldap_admin.
    bed.membership("mallory", "lldap_admin")
    exact(bed, name=admins, namespace=VIRTUAL)
    directory = strangers(bed, "mallory", group="lldap_admin", namespace=VIRTUAL, name=admins)
    leaves(bed, directory, "mallory", "lldap_admin")
    assert directory.members("lldap_admin") == {"admin", "carol"}
    assert bed.get("LldapGroup", admins, VIRTUAL)["spec"]["exactMembers"] is True


def test_exact_members_keeps_members_declared_later_or_under_former_group_name(bed):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    bed.group("devs", exactMembers=True)
    becomes(bed, "LldapGroup", "devs")
    directory = strangers(bed, "alice", "bob", "carol")
    bed.settle()
    bed.user("alice", groups=["devs"])
    bed.user("bob")
    bed.membership("bob", "devs")
    becomes(bed, "LldapMembership", "bob-devs")
    leaves(bed, directory, "carol")
    bed.apply("LldapGroup", "devs", {"displayName": "engineers", "exactMembers": True})
    becomes(bed, "LldapGroup", "devs")
    for seconds in (MINUTE, RESYNC, MINUTE):
        bed.clock.advance(seconds)
        bed.settle()
    assert directory.members("engineers") == {"alice", "bob"}


def test_exact_members_removes_no_member_while_listing_memberships_fails(bed):
    bed.group("devs", exactMembers=True)
    becomes(bed, "LldapGroup", "devs")
    directory = strangers(bed, "mallory")
    bed.settle()

    def refuse(call):
        if call.method == "GET" and call.path.endswith("/lldapmemberships"):
            return RawResponse(503, {}, b"")
        return None

    bed.api_transport.before = refuse
    bed.clock.advance(MINUTE)
    bed.settle()
    assert directory.members("devs") == {"mallory"}
    bed.api_transport.before = lambda _call: None
    bed.clock.advance(MINUTE)
    bed.until(lambda: directory.members("devs") == set())


def test_exact_members_keeps_admins_of_other_instance_or_cluster():
    bed = Bed()
    other = SecondOperatorBed(bed, "other", instance="other", virtual_group_namespace="team-b")
    bed.user("carol", "team-b", labels={INSTANCE_LABEL: "other"})
    spec = {"userName": "carol", "groupName": "lldap_admin"}
    label = {INSTANCE_LABEL: "other"}
    bed.apply("LldapMembership", "carol-admin", spec, "team-b", labels=label)
    forged = {"userName": "mallory", "groupName": "lldap_admin"}
    bed.apply("LldapMembership", "quiet", forged, "team-a", labels={INSTANCE_LABEL: "nobody"})
    Directory(bed).make_user("mallory", "lldap_admin")
    far = owner_attr("uid-9", "far", cluster="cluster-2")
    Directory(bed).make_user("far", "lldap_admin", owner_attr=far)
    settle(bed, other)
    exact(bed, name="default--lldap-admin", namespace=VIRTUAL)
    run(2 * RESYNC, bed, other)
    assert Directory(bed).members("lldap_admin") == {"admin", "carol", "far"}
    assert bed.mutations().count("removeUserFromGroup") == 1


def test_exact_members_keeps_admins_of_unwatched_namespace():
    bed = Bed(namespaces=frozenset({VIRTUAL, "team-a"}))
    far = owner_attr("uid-9", "far", namespace="team-b", instance="other")
    Directory(bed).make_user("far", "lldap_admin", owner_attr=far)
    near = owner_attr("uid-8", "near", instance="other")
    Directory(bed).make_user("near", "lldap_admin", owner_attr=near)
    bed.settle()
    exact(bed, name="default--lldap-admin", namespace=VIRTUAL)
    bed.run(2 * RESYNC, step=MINUTE)
    assert Directory(bed).members("lldap_admin") == {"admin", "far"}


def test_exact_members_removes_no_member_after_other_cluster_takes_over_group():
    bed = Bed()
    bed.group("devs", exactMembers=True)
    becomes(bed, "LldapGroup", "devs")
    directory = strangers(bed, "far")
    directory.set_group_owner_attr("devs", owner_attr("uid-9", "devs", cluster="cluster-2"))
    bed.clock.advance(MINUTE)
    becomes(bed, "LldapGroup", "devs", ("False", "Conflict"))
    assert directory.members("devs") == {"far"}


@pytest.fixture
def soon_out():
    """Return a test bed in which exactMembers is about to remove alice from devs.

    alice was added directly in lldap, and the status of the LldapGroup already names her.
    """
    bed = Bed()
    bed.user("alice")
    bed.group("devs", exactMembers=True)
    becomes(bed, "LldapGroup", "devs")
    Directory(bed).add("alice", "devs")
    bed.clock.advance(RESYNC)
    bed.until(lambda: "alice" in bed.message("LldapGroup", "devs"))
    return bed


def test_dry_run_names_member_that_exact_members_would_remove(soon_out):
    soon_out.annotate("LldapGroup", "devs", "dry-run")
    soon_out.settle()
    assert "would do: take alice out" in soon_out.message("LldapGroup", "devs")


def test_exact_members_keeps_user_whose_spec_groups_changes_just_before_removal(soon_out):
    def ask(call):
        if call.method == "GET" and call.path.endswith("/team-a/lldapmemberships"):
            soon_out.user("alice", groups=["devs"])

    soon_out.api_transport.before = ask
    soon_out.run(MINUTE, step=10)
    becomes(soon_out, "LldapUser", "alice")
    assert "removeUserFromGroup" not in soon_out.mutations()


def test_exact_members_keeps_user_whose_membership_appears_during_lock_wait(soon_out, monkeypatch):
    def appear():
        soon_out.membership("alice", "devs")
        for informer in soon_out.operator.all_informers:
            informer.reflectors[0].step()

    while_waiting(monkeypatch, soon_out, appear)
    soon_out.run(MINUTE, step=10)
    becomes(soon_out, "LldapMembership", "alice-devs")
    assert "removeUserFromGroup" not in soon_out.mutations()


def test_exact_members_skips_removal_and_event_when_member_has_already_left(soon_out, monkeypatch):
    while_waiting(monkeypatch, soon_out, lambda: Directory(soon_out).remove("alice", "devs"))
    soon_out.run(MINUTE, step=10)
    assert "removeUserFromGroup" not in soon_out.mutations()
    assert "TakenOut" not in soon_out.events.reasons()


def test_membership_adds_user_back_after_removal_raced_with_full_lldap_read(soon_out):
    bed, directory = soon_out, Directory(soon_out)
    live = bed.operator.directory
    read, remove = live.client.read_directory, live.client.remove_user_from_group

    def remove_during_a_read(user, group):
        def read_then_remove(known):
            directory = read(known)
            remove(user, group)
            return directory

        live.client.read_directory = read_then_remove
        live.refresh()
        live.client.read_directory = read

    live.client.remove_user_from_group = remove_during_a_read
    leaves(bed, directory, "alice")
    bed.membership("alice", "devs")
    becomes(bed, "LldapMembership", "alice-devs")
    assert directory.members("devs") == {"alice"}


def test_exact_members_removes_user_despite_memberships_of_nonexistent_instance(soon_out):
    spec = {"userName": "alice", "groupName": "devs"}
    for number in range(3):
        labels = {INSTANCE_LABEL: "nobody"}
        soon_out.apply("LldapMembership", f"m{number}", spec, "team-b", labels=labels)
        soon_out.run(30, step=10)
    assert Directory(soon_out).members("devs") == set()


def test_exact_members_removes_member_even_when_group_attribute_lacks_schema(soon_out):
    soon_out.group("devs", exactMembers=True, attributes=[{"name": "no-schema", "value": ["x"]}])
    leaves(soon_out, Directory(soon_out), "alice")


def test_exact_members_reports_admin_added_in_lldap_within_one_minute():
    bed = Bed()
    bed.settle()
    exact(bed, name="default--lldap-admin", namespace=VIRTUAL)
    bed.settle()
    Directory(bed).make_user("mallory", "lldap_admin")
    bed.run(60)
    assert "mallory" in bed.message("LldapGroup", "default--lldap-admin", VIRTUAL)
