"""Tests the required behaviour of an LldapMembership: apply, references and cleanup."""

import pytest

from controller.api import INSTANCE_LABEL
from tests.acceptance.observations import event_reasons, retry_delays, status_patch_types
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.groups import group_ids
from tests.support.kubectl import APPLY
from tests.support.lifecycle import POLICIES, VIRTUAL, alice_in_devs, becomes, delete, goes

pytestmark = pytest.mark.short

WAITS = ("False", "DependencyNotReady")


def pending_reason(bed):
    return (bed.condition("LldapMembership", "alice-devs", "Pending") or {}).get("reason")


# --- apply ---


def test_new_membership_adds_user_and_writes_status(bed):
    assert alice_in_devs(bed).members("devs") == {"alice"}
    found = bed.get("LldapMembership", "alice-devs")
    assert found["metadata"]["finalizers"] == ["lldap-operator.lukidoescode.com/membership-cleanup"]
    assert found["status"]["userId"] == "alice"
    assert found["status"]["groupId"] == group_ids(bed)["devs"]
    assert found["status"]["observedGeneration"] == 1
    assert status_patch_types(bed, "alice-devs") == {APPLY}


def test_membership_applied_first_waits_for_user_and_group(bed):
    bed.membership("alice", "devs")
    becomes(bed, "LldapMembership", "alice-devs", WAITS)
    bed.user("alice")
    becomes(bed, "LldapUser", "alice")
    becomes(bed, "LldapMembership", "alice-devs", WAITS)
    bed.group("devs")
    becomes(bed, "LldapMembership", "alice-devs")
    assert Directory(bed).members("devs") == {"alice"}


def test_pending_membership_is_retried_after_10_seconds():
    bed = Bed()
    bed.membership("alice", "devs")
    becomes(bed, "LldapMembership", "alice-devs", WAITS)
    assert pending_reason(bed) == "UserNotFound"
    assert retry_delays(bed, "LldapMembership") == [10, 10]


def test_membership_in_lldap_admin_works_only_from_allowed_namespace(bed):
    for namespace in ("team-a", VIRTUAL):
        bed.user(f"user-of-{namespace}", namespace)
        bed.membership(f"user-of-{namespace}", "lldap_admin", namespace, name="rights")
    becomes(bed, "LldapMembership", "rights", namespace=VIRTUAL)
    becomes(bed, "LldapUser", "user-of-team-a")
    bed.settle()
    assert Directory(bed).members("lldap_admin") == {"admin", f"user-of-{VIRTUAL}"}


def test_duplicate_membership_reports_conflict_until_first_membership_is_deleted(bed):
    directory = alice_in_devs(bed)
    bed.membership("alice", "devs", name="second")
    becomes(bed, "LldapMembership", "second", ("False", "Conflict"))
    bed.clear_logs()
    delete(bed, "LldapMembership", "alice-devs")
    becomes(bed, "LldapMembership", "second")
    assert directory.members("devs") == {"alice"}
    assert "removeUserFromGroup" not in bed.operations()


def test_membership_changes_and_errors_emit_events(bed):
    alice_in_devs(bed)
    bed.membership("alice", "devs", name="second")
    becomes(bed, "LldapMembership", "second", ("False", "Conflict"))
    assert "LldapMembership team-a/alice-devs" in bed.message("LldapMembership", "second")
    delete(bed, "LldapMembership", "second")
    delete(bed, "LldapMembership", "alice-devs")
    assert "Conflict" in event_reasons(bed, "LldapMembership second")
    assert event_reasons(bed, "LldapMembership alice-devs") >= {"Added", "Removed"}


# --- references ---


@pytest.mark.parametrize(
    ("user_in", "group_in", "reason"),
    [("team-b", "team-a", "UserNotFound"), ("team-a", "team-b", "GroupNotFound")],
)
def test_membership_does_not_match_objects_of_another_namespace(bed, user_in, group_in, reason):
    bed.user("alice", user_in)
    bed.group("devs", group_in)
    becomes(bed, "LldapUser", "alice", namespace=user_in)
    becomes(bed, "LldapGroup", "devs", namespace=group_in)
    bed.membership("alice", "devs")
    becomes(bed, "LldapMembership", "alice-devs", WAITS)
    assert pending_reason(bed) == reason
    assert Directory(bed).members("devs") == set()


def test_membership_does_not_match_user_of_another_instance(bed, directory):
    directory.make_user("alice")
    bed.user("alice", labels={INSTANCE_LABEL: "other"})
    bed.group("devs")
    bed.membership("alice", "devs")
    becomes(bed, "LldapGroup", "devs")
    becomes(bed, "LldapMembership", "alice-devs", WAITS)
    assert pending_reason(bed) == "UserNotFound"


def test_membership_matches_group_shared_by_another_namespace(bed, directory):
    bed.user("alice")
    bed.group("devs", "team-b", allowedNamespaces=["team-a"])
    bed.membership("alice", "devs")
    becomes(bed, "LldapMembership", "alice-devs")
    assert directory.members("devs") == {"alice"}


def test_membership_message_gives_new_display_name_while_group_is_being_renamed():
    bed = Bed()
    bed.user("alice")
    bed.apply("LldapGroup", "team", {"displayName": "devs"})
    bed.group("ops")
    bed.membership("alice", "devs")
    becomes(bed, "LldapMembership", "alice-devs")
    # Another LldapGroup already has the name "ops", so this rename stays pending.
    bed.apply("LldapGroup", "team", {"displayName": "ops"})
    becomes(bed, "LldapMembership", "alice-devs", WAITS)
    advice = 'LldapGroup team is renaming the group to "ops": write that in a new LldapMembership'
    assert advice in bed.message("LldapMembership", "alice-devs")


# --- cleanup ---


def test_cleanup_removes_member_unless_policy_is_retain(bed):
    bed.group("devs")
    for name, spec in POLICIES.items():
        bed.user(name)
        bed.membership(name, "devs", **spec)
        becomes(bed, "LldapMembership", f"{name}-devs")
        delete(bed, "LldapMembership", f"{name}-devs")
    assert Directory(bed).members("devs") == {"retained"}


@pytest.mark.parametrize(("kind", "name"), [("LldapUser", "alice"), ("LldapGroup", "devs")])
def test_cleanup_succeeds_after_user_or_group_was_deleted(bed, kind, name):
    directory = alice_in_devs(bed)
    delete(bed, kind, name)
    assert not (directory.has_user("alice") and directory.has_group("devs"))
    bed.clear_logs()
    delete(bed, "LldapMembership", "alice-devs")
    assert "removeUserFromGroup" not in bed.operations()


def test_user_group_and_membership_can_be_deleted_in_any_order(bed):
    objects = {"LldapUser": "alice", "LldapGroup": "devs", "LldapMembership": "alice-devs"}
    for first in objects:
        directory = alice_in_devs(bed)
        for kind in sorted(objects, key=lambda kind, first=first: kind != first):
            bed.delete(kind, objects[kind])
        for kind, name in objects.items():
            goes(bed, kind, name)
        bed.until(lambda d=directory: not d.has_user("alice") and not d.has_group("devs"))
