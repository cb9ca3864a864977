"""Tests that `plan` warns if a person stays in a group that the person's file does not name."""

import pytest

from controller.api import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION
from tests.support.directory import Directory
from tests.support.manifestfiles import group, membership, user
from tests.support.migration import apply_object
from tests.support.oneadmin import one_admin_bed, restart, wait
from tests.support.planning import apply, lines, plan

NOTHING_TO_DO = (0, "nothing to do")
GROUPS = [group("media"), group("family"), group("kids")]
INCLUDING = group("media", includeGroups=["family"])
RED_X = "open ann under Users in lldap's web UI, and click the red X beside the group"
ADDED_IN_LLDAP = (
    "because the operator does not end a membership that was added in lldap. To end the "
    f"membership, {RED_X}"
)


@pytest.fixture
def bed():
    bed = one_admin_bed()
    apply(bed, GROUPS)
    return bed


def ann(*groups, annotation=None, **spec):
    metadata = {"annotations": {annotation: "true"}} if annotation else {}
    return user("ann", "people", metadata, groups=list(groups), **spec)


def stays(bed, objects, *flags):
    found = (each.removeprefix("warning: ") for each in lines(bed, objects, *flags))
    return [each for each in found if each.startswith("ann stays in")]


def is_member(bed, name="media"):
    wait(bed, 100)
    return "ann" in Directory(bed).members(name)


# --- this apply removes the name from spec.groups ----------------------------------------------


def test_plan_names_membership_that_keeps_removed_group_until_the_file_is_applied(bed):
    apply(bed, [ann("media"), membership("ann", "media")])
    assert plan(bed, [ann()]) == (
        0,
        (
            "warning: ann stays in media, because LldapMembership people/ann-media gives that "
            "group. To end the membership, remove that object's manifest, and run "
            "`kubectl -n people delete lldapmembership ann-media`\nnothing to do"
        ),
    )
    apply(bed, [ann()])
    assert (is_member(bed), plan(bed, [ann()])) == (True, NOTHING_TO_DO)


def test_warning_says_when_a_membership_that_replaces_the_name_expires(bed):
    apply(bed, [ann("media")])
    (warning,) = stays(bed, [ann(), membership("ann", "media", expiresAt="2040-06-30")])
    assert "gives that group until 2040-06-30." in warning


def test_advice_for_membership_with_retain_ends_the_membership(bed):
    apply(bed, [ann("media"), membership("ann", "media", deletionPolicy="Retain")])
    (warning,) = stays(bed, [ann()])
    assert "apply that object without deletionPolicy: Retain. Then remove" in warning
    apply(bed, [ann(), membership("ann", "media")])
    bed.delete("LldapMembership", "ann-media")
    assert not is_member(bed)


@pytest.mark.parametrize("direct", ["family", "kids"])
def test_plan_names_included_group_that_the_person_has_to_leave(bed, direct):
    apply(bed, [INCLUDING, group("family", includeGroups=["kids"]), ann("media", direct)])
    assert stays(bed, [ann(direct)]) == [
        (
            f"ann stays in media, because LldapGroup people/media includes the members of {direct}."
            f" To end the membership, take ann out of {direct}, or change spec.includeGroups of "
            "that LldapGroup"
        )
    ]
    assert stays(bed, [ann()]) == stays(bed, [ann(direct), group("media")]) == []
    apply(bed, [ann()])
    assert not is_member(bed)


def test_plan_names_each_cause_that_keeps_the_person(bed):
    apply(bed, [INCLUDING, ann("media", "family"), membership("ann", "media")])
    first, second = stays(bed, [ann("family")])
    assert ("LldapMembership" in first, "includeGroups" in second) == (True, True)


@pytest.mark.parametrize("annotation", [PAUSED_ANNOTATION, DRY_RUN_ANNOTATION])
def test_plan_names_annotation_that_holds_the_removal_back(bed, annotation):
    apply(bed, [ann("media")])
    (warning,) = stays(bed, [ann(annotation=annotation)])
    assert "because LldapUser people/ann has the annotation paused or dry-run. Remove" in warning


def test_plan_warns_if_removed_name_never_took_over_a_member_that_was_added_in_lldap(bed):
    restart(bed, LLDAP_ALLOW_UNMANAGED_REFERENCES="false")
    apply(bed, [ann()])
    Directory(bed).make_group("club", "ann")
    apply(bed, [ann("club")])
    assert stays(bed, [ann()]) == [f"ann stays in club, {ADDED_IN_LLDAP}"]
    apply(bed, [ann()])
    assert is_member(bed, "club")


def test_plan_advises_web_ui_if_the_operator_may_not_remove_an_admin(bed):
    apply(bed, [ann("lldap_admin")])
    restart(bed, LLDAP_VIRTUAL_GROUP_NAMESPACE="team-b")
    wait(bed, 100)
    assert stays(bed, [ann()]) == [
        (
            "ann stays in lldap_admin, because the operator cannot apply the removal. To end the "
            f"membership, {RED_X}"
        )
    ]
    apply(bed, [ann()])
    assert is_member(bed, "lldap_admin")


def test_plan_follows_a_renamed_group(bed):
    films = INCLUDING | {"spec": INCLUDING["spec"] | {"displayName": "films"}}
    apply(bed, [INCLUDING, ann("media", "family")])
    assert stays(bed, [films, ann("films", "family")]) == []
    apply(bed, [films])
    assert stays(bed, [ann("films", "family")]) == []
    (warning,) = stays(bed, [ann("family")])
    assert warning.startswith("ann stays in films, because LldapGroup people/media includes")


def test_plan_warns_if_the_object_is_renamed_in_the_same_apply(bed):
    apply(bed, [INCLUDING, ann("media", "family")])
    renamed = ann("family") | {"metadata": {"name": "ann-lee"}}
    (warning,) = stays(bed, [INCLUDING, *GROUPS[1:], renamed], "--prune")
    assert warning.startswith("ann stays in media")


@pytest.mark.parametrize(
    ("objects", "flags"),
    [
        ([ann(disabled=True)], []),
        ([ann(), membership("ann", "media", expiresAt="2020-01-01")], []),
        ([ann(), *GROUPS], ["--prune"]),
        ([ann(), membership("ann", "media"), *GROUPS[1:]], ["--prune"]),
        ([ann("Media")], []),
        ([ann("media", "kids")], []),
    ],
    ids=["disabled", "expired", "membership pruned", "group pruned", "other case", "no removal"],
)
def test_no_warning_if_the_person_leaves_or_the_file_names_the_group(bed, objects, flags):
    apply(bed, [ann("media"), membership("ann", "media")])
    assert stays(bed, objects, *flags) == []


def test_removing_one_group_gives_no_warning_about_other_groups(bed):
    apply(bed, [INCLUDING, ann("kids", "family")])
    Directory(bed).make_group("club", "ann")
    wait(bed)
    assert lines(bed, [ann("family")])[:-1] == ["~ ann leaves kids"]


# --- this apply adopts the account -------------------------------------------------------------


def test_plan_warns_of_groups_that_were_taken_out_before_the_adoption(bed):
    Directory(bed).make_user("ann", "media", "family", "lldap_admin")
    assert stays(bed, [ann("media", "family", "lldap_admin")]) == []
    assert stays(bed, [ann("family")]) == [f"ann stays in lldap_admin, media, {ADDED_IN_LLDAP}"]
    apply(bed, [ann("family")])
    assert (is_member(bed, "lldap_admin"), plan(bed, [ann("family")])) == (True, NOTHING_TO_DO)


@pytest.mark.parametrize(
    "objects",
    [
        [ann("family"), INCLUDING],
        [ann("family"), membership("ann", "media")],
        [ann("family"), group("media", exactMembers=True)],
        [ann(disabled=True)],
        [ann(annotation=DRY_RUN_ANNOTATION)],
        [ann("family", "${TEAM}")],
    ],
    ids=["included", "membership", "exactMembers", "disabled", "dry-run", "variable"],
)
def test_no_warning_if_an_object_gives_the_group_or_the_adopted_person_may_leave(bed, objects):
    Directory(bed).make_user("ann", "media", "family")
    assert stays(bed, objects) == []


def test_plan_warns_if_the_end_of_a_dry_run_adopts_the_account(bed):
    Directory(bed).make_user("ann", "media")
    apply(bed, [ann(annotation=DRY_RUN_ANNOTATION)])
    assert stays(bed, [ann()]) == [f"ann stays in media, {ADDED_IN_LLDAP}"]


def test_no_warning_for_applied_object_that_the_operator_has_not_reconciled_yet(bed):
    Directory(bed).make_user("ann", "media")
    apply_object(bed, ann())
    assert "adopt" in lines(bed, [ann()])[0]
    assert stays(bed, [ann()]) == []
