"""spec.groups of an LldapUser, and the LldapMemberships that the operator keeps for it."""

import json

import pytest

from controller.api import DRY_RUN_ANNOTATION, INSTANCE_LABEL
from controller.api.names import USER_LABEL
from informers.transport import RawResponse
from tests.support.bed import Bed
from tests.support.beds import SecondOperatorBed, run
from tests.support.directory import Directory
from tests.support.lifecycle import VERIFIED, becomes, delete, goes, refusal


@pytest.fixture
def bed(installed_bed):
    return installed_bed


def memberships(bed):
    """Those of team-a that are not being deleted, by their group."""
    found = bed.admin.get(bed.path("LldapMembership", "team-a"))["items"]
    return {each["spec"]["groupName"]: each for each in found}


def alice(bed, *groups, **spec):
    """Alice in these groups, which are there."""
    for group in groups:
        bed.group(group)
        becomes(bed, "LldapGroup", group)
    bed.user("alice", groups=list(groups), **spec)
    directory = Directory(bed)
    bed.until(lambda: all(directory.members(group) == {"alice"} for group in groups))
    return directory


def test_a_user_is_in_the_groups_that_it_names(bed):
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


def test_a_name_taken_out_ends_the_membership(bed):
    directory = alice(bed, "family", "media")
    bed.merge("LldapUser", "alice", {"spec": {"groups": ["media"]}})
    bed.until(lambda: memberships(bed).keys() == {"media"})
    assert directory.members("family") == set()
    bed.merge("LldapUser", "alice", {"spec": {"groups": None}})
    bed.until(lambda: not memberships(bed))
    assert directory.members("media") == set()


def test_a_deleted_one_comes_back_and_nobody_leaves_the_group(bed):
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


def test_one_that_a_person_wrote_counts_and_is_left_alone(bed):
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


def test_a_user_goes_with_its_memberships_and_keeps_its_groups_if_it_stays(bed):
    for policy, stays in (("Delete", False), ("Retain", True)):
        directory = alice(bed, "family", deletionPolicy=policy)
        delete(bed, "LldapUser", "alice")
        bed.until(lambda: not memberships(bed))
        assert directory.has_user("alice") is stays
        assert directory.members("family") == ({"alice"} if stays else set())


def test_who_is_deleted_and_made_anew_stays_in_its_groups(bed):
    alice(bed, "family", deletionPolicy="Retain")
    old = memberships(bed)["family"]["metadata"]["name"]
    bed.annotate("LldapMembership", old, "paused")  # its deletion comes after the new user
    delete(bed, "LldapUser", "alice")
    bed.user("alice", groups=["family"])
    bed.settle()
    bed.clear_logs()
    bed.annotate("LldapMembership", old, "paused", None)
    bed.clock.advance(20)
    becomes(bed, "LldapUser", "alice")
    becomes(bed, "LldapMembership", old)
    assert "removeUserFromGroup" not in bed.operations()


def test_after_a_group_was_renamed_the_new_name_takes_over_in_place(bed):
    directory = alice(bed, "devs")
    bed.apply("LldapGroup", "devs", {"displayName": "engineers"})
    becomes(bed, "LldapGroup", "devs")
    bed.clear_logs()
    bed.merge("LldapUser", "alice", {"spec": {"groups": ["engineers"]}})
    bed.until(lambda: memberships(bed).keys() == {"engineers"})
    assert directory.members("engineers") == {"alice"}
    assert "removeUserFromGroup" not in bed.operations()


def test_what_breaks_a_limit_is_refused(bed):
    bed.user("alice")
    for groups in (["family"] * 2, [""], ["x" * 256], [str(each) for each in range(129)]):
        assert refusal(bed, "LldapUser", "alice", {"spec": {"groups": groups}}) != ""


def test_an_object_in_the_way_is_named_and_left_alone(bed):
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
    """What a policy answers to who creates a membership in payroll, or deletes any."""
    if call.method == "DELETE" or (call.method == "POST" and b"payroll" in call.body):
        body = {"kind": "Status", "code": 403, "reason": "Forbidden", "message": "not payroll"}
        return RawResponse(403, {}, json.dumps(body).encode())
    return None


def test_a_group_that_a_policy_refuses_holds_up_no_other(bed):
    bed.group("media")
    becomes(bed, "LldapGroup", "media")
    bed.api_transport.before = refuse_payroll
    bed.user("alice", groups=["payroll", "media"])
    becomes(bed, "LldapUser", "alice", ("False", "Forbidden"))
    assert "payroll" in bed.message("LldapUser", "alice")
    bed.until(lambda: Directory(bed).members("media") == {"alice"})


def test_a_dry_run_names_the_group_that_a_policy_would_refuse(bed):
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


def test_a_name_that_a_policy_refuses_keeps_nobody_in_the_group(bed):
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


def test_a_membership_that_a_policy_keeps_is_tried_again(bed):
    alice(bed, "family")
    bed.api_transport.before = refuse_payroll
    bed.merge("LldapUser", "alice", {"spec": {"groups": []}})
    becomes(bed, "LldapUser", "alice", ("False", "Forbidden"))
    bed.api_transport.before = lambda _call: None
    bed.until(lambda: not memberships(bed))
    becomes(bed, "LldapUser", "alice")


def test_a_user_that_moves_to_another_instance_has_its_memberships_there():
    bed = Bed()
    other = SecondOperatorBed(bed, "other", instance="other", virtual_group_namespace="team-b")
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


def test_a_dry_run_says_which_memberships_would_be_made(bed):
    bed.user("alice", groups=["family"], annotations={DRY_RUN_ANNOTATION: "true"})
    becomes(bed, "LldapUser", "alice", ("True", "DryRun"))
    assert "create an LldapMembership for family" in bed.message("LldapUser", "alice")
    assert not memberships(bed)
