"""Tests spec.groups of an LldapUser, and the LldapMemberships that are generated from it."""

import json

import pytest

from controller.api import DRY_RUN_ANNOTATION, INSTANCE_LABEL
from controller.api.names import USER_LABEL
from controller.configuration.values import Adoption
from informers.transport import RawResponse
from tests.support.bed import Bed
from tests.support.beds import SecondOperatorBed, run
from tests.support.directory import Directory
from tests.support.lifecycle import VERIFIED, becomes, delete, goes, refusal


@pytest.fixture
def bed(installed_bed):
    return installed_bed


def memberships(bed):
    """Return the LldapMemberships in the namespace team-a, keyed by group name."""
    found = bed.admin.get(bed.path("LldapMembership", "team-a"))["items"]
    return {each["spec"]["groupName"]: each for each in found}


def alice(bed, *groups, **spec):
    """Create the groups and the LldapUser alice, and wait until she is a member of each group."""
    for group in groups:
        bed.group(group)
        becomes(bed, "LldapGroup", group)
    bed.user("alice", groups=list(groups), **spec)
    directory = Directory(bed)
    bed.until(lambda: all(directory.members(group) == {"alice"} for group in groups))
    return directory


def test_spec_groups_generates_memberships_and_adds_account_to_the_groups(bed):
    bed.user("alice", groups=["family", "media"])
    bed.group("family")
    becomes(bed, "LldapGroup", "family")
    directory = Directory(bed)
    bed.until(lambda: directory.members("family") == {"alice"})
    bed.until(lambda: memberships(bed).keys() == {"family", "media"})
    made = memberships(bed)
    becomes(
        bed, "LldapMembership", made["media"]["metadata"]["name"], ("False", "DependencyNotReady")
    )
    bed.group("media")
    becomes(bed, "LldapGroup", "media")
    bed.until(lambda: directory.members("media") == {"alice"})
    user = bed.get("LldapUser", "alice")["metadata"]
    metadata = made["family"]["metadata"]
    assert metadata["labels"] == {USER_LABEL: "alice"}
    (owner,) = metadata["ownerReferences"]
    assert (owner["kind"], owner["uid"], owner["controller"]) == ("LldapUser", user["uid"], True)


def test_removing_group_from_spec_groups_removes_membership(bed):
    directory = alice(bed, "family", "media")
    bed.merge("LldapUser", "alice", {"spec": {"groups": ["media"]}})
    bed.until(lambda: memberships(bed).keys() == {"media"})
    assert directory.members("family") == set()
    bed.merge("LldapUser", "alice", {"spec": {"groups": None}})
    bed.until(lambda: not memberships(bed))
    assert directory.members("media") == set()


def test_deleted_generated_membership_is_recreated_and_account_stays_in_group(bed):
    alice(bed, "family")
    bed.clear_logs()
    (before,) = memberships(bed).values()
    bed.delete("LldapMembership", before["metadata"]["name"])
    bed.until(
        lambda: (
            before["metadata"]["uid"]
            not in {each["metadata"]["uid"] for each in memberships(bed).values()}
        )
    )
    becomes(bed, "LldapMembership", before["metadata"]["name"])
    assert "removeUserFromGroup" not in bed.operations()


def test_explicit_membership_replaces_generated_membership_and_account_stays_in_group(bed):
    bed.membership("alice", "family", name="by-hand")
    alice(bed, "family")
    becomes(bed, "LldapMembership", "by-hand")
    assert [each["metadata"]["name"] for each in memberships(bed).values()] == ["by-hand"]
    bed.clear_logs()
    delete(bed, "LldapMembership", "by-hand")
    bed.until(lambda: "family" in memberships(bed))
    (kept,) = memberships(bed).values()
    becomes(bed, "LldapMembership", kept["metadata"]["name"])
    bed.membership("alice", "family", name="by-hand")
    goes(bed, "LldapMembership", kept["metadata"]["name"])
    becomes(bed, "LldapMembership", "by-hand")
    assert "removeUserFromGroup" not in bed.operations()


def test_deleting_user_deletes_generated_memberships_but_retained_account_keeps_groups(bed):
    for policy, stays in (("Delete", False), ("Retain", True)):
        directory = alice(bed, "family", deletionPolicy=policy)
        delete(bed, "LldapUser", "alice")
        bed.until(lambda: not memberships(bed))
        assert directory.has_user("alice") is stays
        assert directory.members("family") == ({"alice"} if stays else set())


def test_retained_account_stays_in_its_groups_when_user_is_deleted_and_recreated(bed):
    alice(bed, "family", deletionPolicy="Retain")
    old = memberships(bed)["family"]["metadata"]["name"]
    # Pause the old LldapMembership, so that its deletion finishes after the new LldapUser exists.
    bed.annotate("LldapMembership", old, "paused")
    delete(bed, "LldapUser", "alice")
    bed.user("alice", groups=["family"])
    bed.settle()
    bed.clear_logs()
    bed.annotate("LldapMembership", old, "paused", None)
    bed.clock.advance(20)
    becomes(bed, "LldapUser", "alice")
    becomes(bed, "LldapMembership", old)
    assert "removeUserFromGroup" not in bed.operations()


def test_updating_spec_groups_after_group_rename_keeps_account_in_the_group(bed):
    directory = alice(bed, "devs")
    bed.apply("LldapGroup", "devs", {"displayName": "engineers"})
    becomes(bed, "LldapGroup", "devs")
    bed.clear_logs()
    bed.merge("LldapUser", "alice", {"spec": {"groups": ["engineers"]}})
    bed.until(lambda: memberships(bed).keys() == {"engineers"})
    assert directory.members("engineers") == {"alice"}
    assert "removeUserFromGroup" not in bed.operations()


def test_api_server_rejects_duplicate_empty_overlong_or_too_many_group_names(bed):
    bed.user("alice")
    for groups in (["family"] * 2, [""], ["x" * 256], [str(each) for each in range(129)]):
        assert refusal(bed, "LldapUser", "alice", {"spec": {"groups": groups}}) != ""


def test_user_reports_conflict_when_name_of_generated_membership_is_taken(bed):
    alice(bed, "family")
    (kept,) = memberships(bed).values()
    name = kept["metadata"]["name"]
    bed.merge("LldapUser", "alice", {"spec": {"groups": []}})
    goes(bed, "LldapMembership", name)
    bed.membership("bob", "media", name=name)
    bed.merge("LldapUser", "alice", {"spec": {"groups": ["family"]}})
    becomes(bed, "LldapUser", "alice", ("False", "Conflict"))
    assert name in bed.message("LldapUser", "alice")
    delete(bed, "LldapMembership", name)
    bed.clock.advance(20)
    becomes(bed, "LldapUser", "alice")
    assert memberships(bed).keys() == {"family"}


def refuse_payroll(call):
    """Act as an admission policy that denies all deletions and new memberships in payroll."""
    if call.method == "DELETE" or (call.method == "POST" and b"payroll" in call.body):
        body = {"kind": "Status", "code": 403, "reason": "Forbidden", "message": "not payroll"}
        return RawResponse(403, {}, json.dumps(body).encode())
    return None


def test_membership_denied_by_admission_policy_does_not_block_other_groups(bed):
    bed.group("media")
    becomes(bed, "LldapGroup", "media")
    bed.api_transport.before = refuse_payroll
    bed.user("alice", groups=["payroll", "media"])
    becomes(bed, "LldapUser", "alice", ("False", "Forbidden"))
    assert "payroll" in bed.message("LldapUser", "alice")
    bed.until(lambda: Directory(bed).members("media") == {"alice"})


def test_dry_run_reports_membership_that_admission_policy_would_deny(bed):
    bed.group("media")
    bed.group("payroll")
    becomes(bed, "LldapGroup", "media")
    becomes(bed, "LldapGroup", "payroll")
    bed.api_transport.before = refuse_payroll
    bed.user("alice", groups=["payroll", "media"], annotations={DRY_RUN_ANNOTATION: "true"})
    becomes(bed, "LldapUser", "alice", ("True", "DryRun"))
    does, _, reports = bed.message("LldapUser", "alice").partition("report Forbidden")
    assert "add alice to media" in does
    assert "payroll" not in does
    assert "not payroll" in reports
    assert not memberships(bed)


def test_spec_groups_entry_denied_by_admission_policy_does_not_keep_account_in_group(bed):
    bed.group("payroll")
    bed.user("alice")
    bed.membership("alice", "payroll")
    becomes(bed, "LldapMembership", "alice-payroll")
    bed.api_transport.before = refuse_payroll
    bed.merge("LldapUser", "alice", {"spec": {"groups": ["payroll"]}})
    becomes(bed, "LldapUser", "alice")
    delete(bed, "LldapMembership", "alice-payroll")
    becomes(bed, "LldapUser", "alice", ("False", "Forbidden"))
    assert Directory(bed).members("payroll") == set()


def test_membership_deletion_denied_by_admission_policy_is_retried(bed):
    alice(bed, "family")
    bed.api_transport.before = refuse_payroll
    bed.merge("LldapUser", "alice", {"spec": {"groups": []}})
    becomes(bed, "LldapUser", "alice", ("False", "Forbidden"))
    bed.api_transport.before = lambda _call: None
    bed.until(lambda: not memberships(bed))
    becomes(bed, "LldapUser", "alice")


def test_moving_user_to_another_instance_recreates_its_generated_memberships():
    bed = Bed()
    other = SecondOperatorBed(
        bed,
        "other",
        instance="other",
        virtual_group_namespace="team-b",
        adoption=Adoption.IF_UNPRIVILEGED,
    )
    bed.group("devs")
    bed.user("alice", groups=["devs"])
    run(5, bed, other)
    (before,) = memberships(bed).values()
    label = {"metadata": {"labels": {INSTANCE_LABEL: "other"}}}
    bed.merge("LldapUser", "alice", label)
    run(30, bed, other)
    (after,) = memberships(bed).values()
    assert after["metadata"]["uid"] != before["metadata"]["uid"]
    assert after["metadata"]["labels"] == {INSTANCE_LABEL: "other", USER_LABEL: "alice"}
    assert bed.ready("LldapUser", "alice") == VERIFIED
    assert Directory(bed).members("devs") == {"alice"}


def test_dry_run_lists_generated_memberships_without_creating_them(bed):
    bed.user("alice", groups=["family"], annotations={DRY_RUN_ANNOTATION: "true"})
    becomes(bed, "LldapUser", "alice", ("True", "DryRun"))
    assert "create an LldapMembership for family" in bed.message("LldapUser", "alice")
    assert not memberships(bed)
