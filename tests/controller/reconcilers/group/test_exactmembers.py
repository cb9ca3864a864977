"""spec.exactMembers of an LldapGroup: who is in it without an LldapMembership leaves."""

import pytest

from controller.api import INSTANCE_LABEL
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
    """The group, with users in it that somebody put there in lldap."""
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
    """Work until the user has left, a minute later."""
    bed.settle()
    assert user in directory.members(group)
    bed.clock.advance(MINUTE)
    bed.until(lambda: user not in directory.members(group))


def test_who_has_no_membership_leaves_after_a_minute_and_is_named(bed):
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


def test_nobody_is_an_admin_quietly_but_the_operator(bed):
    admins = "default--lldap-admin"
    bed.user("carol", VIRTUAL)
    bed.membership("carol", "lldap_admin", VIRTUAL)
    becomes(bed, "LldapMembership", "carol-lldap-admin", namespace=VIRTUAL)
    bed.membership("mallory", "lldap_admin")  # in a namespace that makes no admins
    exact(bed, name=admins, namespace=VIRTUAL)
    directory = strangers(bed, "mallory", group="lldap_admin", namespace=VIRTUAL, name=admins)
    leaves(bed, directory, "mallory", "lldap_admin")
    assert directory.members("lldap_admin") == {"admin", "carol"}
    assert bed.get("LldapGroup", admins, VIRTUAL)["spec"]["exactMembers"] is True


def test_memberships_that_come_later_or_have_the_old_name_count(bed):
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


def test_without_an_answer_about_the_memberships_everybody_stays(bed):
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


def test_admins_of_another_instance_or_cluster_of_the_same_lldap_stay():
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


def test_admins_of_a_namespace_that_is_not_watched_stay():
    bed = Bed(namespaces=frozenset({VIRTUAL, "team-a"}))
    far = owner_attr("uid-9", "far", namespace="team-b", instance="other")
    Directory(bed).make_user("far", "lldap_admin", owner_attr=far)
    near = owner_attr("uid-8", "near", instance="other")
    Directory(bed).make_user("near", "lldap_admin", owner_attr=near)
    bed.settle()
    exact(bed, name="default--lldap-admin", namespace=VIRTUAL)
    bed.run(2 * RESYNC, step=MINUTE)
    assert Directory(bed).members("lldap_admin") == {"admin", "far"}


def test_nobody_leaves_a_group_that_has_another_owner_by_now():
    bed = Bed()
    bed.group("devs", exactMembers=True)
    becomes(bed, "LldapGroup", "devs")
    directory = strangers(bed, "far")
    directory.set_group_mark("devs", owner_attr("uid-9", "devs", cluster="cluster-2"))
    bed.clock.advance(MINUTE)
    becomes(bed, "LldapGroup", "devs", ("False", "Conflict"))
    assert directory.members("devs") == {"far"}


@pytest.fixture
def soon_out():
    """Alice is in devs without an LldapMembership, and was named."""
    bed = Bed()
    bed.user("alice")
    bed.group("devs", exactMembers=True)
    becomes(bed, "LldapGroup", "devs")
    Directory(bed).add("alice", "devs")
    bed.clock.advance(RESYNC)
    bed.until(lambda: "alice" in bed.message("LldapGroup", "devs"))
    return bed


def test_a_dry_run_says_who_would_be_taken_out(soon_out):
    soon_out.annotate("LldapGroup", "devs", "dry-run")
    soon_out.settle()
    assert "would do: take alice out" in soon_out.message("LldapGroup", "devs")


def test_who_asks_for_the_group_before_the_operator_can_know_stays(soon_out):
    def ask(call):
        if call.method == "GET" and call.path.endswith("/team-a/lldapmemberships"):
            soon_out.user("alice", groups=["devs"])

    soon_out.api_transport.before = ask
    soon_out.run(MINUTE, step=10)
    becomes(soon_out, "LldapUser", "alice")
    assert "removeUserFromGroup" not in soon_out.mutations()


def test_who_gets_a_membership_while_the_operator_waits_for_locks_stays(soon_out, monkeypatch):
    def appear():
        soon_out.membership("alice", "devs")
        for informer in soon_out.operator.all_informers:
            informer.reflectors[0].step()

    while_waiting(monkeypatch, soon_out, appear)
    soon_out.run(MINUTE, step=10)
    becomes(soon_out, "LldapMembership", "alice-devs")
    assert "removeUserFromGroup" not in soon_out.mutations()


def test_who_leaves_by_another_hand_was_not_taken_out(soon_out, monkeypatch):
    while_waiting(monkeypatch, soon_out, lambda: Directory(soon_out).remove("alice", "devs"))
    soon_out.run(MINUTE, step=10)
    assert "removeUserFromGroup" not in soon_out.mutations()
    assert "TakenOut" not in soon_out.events.reasons()


def test_who_left_while_all_of_lldap_was_read_comes_back_with_a_membership(soon_out):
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


def test_new_memberships_of_an_instance_that_does_not_exist_spare_nobody(soon_out):
    spec = {"userName": "alice", "groupName": "devs"}
    for number in range(3):
        labels = {INSTANCE_LABEL: "nobody"}
        soon_out.apply("LldapMembership", f"m{number}", spec, "team-b", labels=labels)
        soon_out.run(30, step=10)
    assert Directory(soon_out).members("devs") == set()


def test_a_failure_of_the_group_itself_spares_nobody(soon_out):
    soon_out.group("devs", exactMembers=True, attributes=[{"name": "no-schema", "value": ["x"]}])
    leaves(soon_out, Directory(soon_out), "alice")


def test_a_new_admin_is_noticed_within_a_minute():
    bed = Bed()
    bed.settle()
    exact(bed, name="default--lldap-admin", namespace=VIRTUAL)
    bed.settle()
    Directory(bed).make_user("mallory", "lldap_admin")
    bed.run(60)
    assert "mallory" in bed.message("LldapGroup", "default--lldap-admin", VIRTUAL)
