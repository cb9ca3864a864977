"""Tests many groups that include the same people: their cost, and that nobody keeps access."""

import re

import pytest

from controller.access import decision, gather
from tests.support.access import groups_of
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.including import ONE_TEAM, SHAPES, STAFF_OF_TEAMS, THREE_OF_FIVE, reconcile_all
from tests.support.planning import apply, plan

PEOPLE = 3


def count_calls(monkeypatch, module, name, work):
    calls, original = [], getattr(module, name)
    with monkeypatch.context() as patch:
        patch.setattr(module, name, lambda *args: calls.append(args) or original(*args))
        work()
    return len(calls)


def organisation(shape, applications):
    bed = Bed()
    apply(bed, shape.manifests(PEOPLE, applications))
    bed.run(30, step=15)
    return bed


def resync(bed, _shape):
    reconcile_all(bed)


def join(bed, shape):
    apply(bed, [shape.person(PEOPLE)])
    bed.run(30, step=15)
    assert "app-1" in groups_of(bed, f"person-{PEOPLE}")


def plan_join(bed, shape):
    assert "app-1 (through" in plan(bed, [shape.person(PEOPLE)])[1]


def preview(bed, _shape):
    bed.annotate("LldapGroup", "app-0", "dry-run")
    bed.settle()
    assert bed.ready("LldapGroup", "app-0")[1] == "DryRun"


def decisions(monkeypatch, shape, applications, work):
    bed = organisation(shape, applications)
    return count_calls(monkeypatch, decision, "decide", lambda: work(bed, shape))


@pytest.mark.parametrize("work", [resync, join, plan_join])
@pytest.mark.parametrize("name", [ONE_TEAM, THREE_OF_FIVE, STAFF_OF_TEAMS])
def test_three_times_as_many_including_groups_need_at_most_three_times_the_decisions(
    monkeypatch, name, work
):
    few, many = (decisions(monkeypatch, SHAPES[name], count, work) for count in (5, 15))
    assert few < many <= 3 * few


def test_dry_run_of_one_group_decides_no_other_including_group(monkeypatch):
    few, many = (decisions(monkeypatch, SHAPES[ONE_TEAM], count, preview) for count in (2, 6))
    assert few == many > 0


def test_lists_with_one_name_are_followed_without_visiting_all_groups_of_the_account(monkeypatch):
    def visits(name):
        bed = organisation(SHAPES[name], 5)
        return count_calls(monkeypatch, gather, "names_in_reach", lambda: reconcile_all(bed))

    assert visits(ONE_TEAM) == 0 < visits(THREE_OF_FIVE)


def with_wiki_and_mail(bed, *, has_object):
    """Put ann into `writers`, which `wiki` includes, and into `staff`, which `mail` includes."""
    for name, included in (("wiki", "writers"), ("mail", "staff")):
        bed.group(included)
        bed.group(name, includeGroups=[included])
    if has_object:
        bed.user("ann")
    else:
        Directory(bed).make_user("ann")
    bed.settle()
    for name in ("writers", "staff"):
        Directory(bed).add("ann", name)
    bed.run(30, step=15)
    assert groups_of(bed, "ann") == {"writers", "wiki", "staff", "mail"}


def take_a_used_name(bed):
    Directory(bed).make_group("taken")
    bed.merge("LldapGroup", "wiki", {"spec": {"displayName": "taken"}})


OBSTACLES = {
    "missing group": lambda bed: bed.group("wiki", includeGroups=["writers", "missing"]),
    "unknown attribute": lambda bed: bed.merge(
        "LldapGroup", "wiki", {"spec": {"attributes": [{"name": "none", "value": ["x"]}]}}
    ),
    "name is taken": take_a_used_name,
    "included group is renamed": lambda bed: bed.merge(
        "LldapGroup", "writers", {"spec": {"displayName": "authors"}}
    ),
}


@pytest.mark.parametrize("has_object", [True, False], ids=["LldapUser", "no LldapUser"])
@pytest.mark.parametrize("obstruct", OBSTACLES.values(), ids=OBSTACLES)
def test_including_group_that_is_not_ready_removes_member_without_another_groups_help(
    bed, obstruct, has_object
):
    with_wiki_and_mail(bed, has_object=has_object)
    obstruct(bed)
    bed.run(30, step=15)
    assert bed.ready("LldapGroup", "wiki")[0] == "False"
    (included,) = groups_of(bed, "ann") & {"writers", "authors"}
    Directory(bed).remove("ann", included)
    bed.until(lambda: groups_of(bed, "ann") == {"staff", "mail"}, seconds=30)


def test_removal_by_one_group_also_covers_group_that_includes_it_under_its_former_name(bed):
    """Only the full plan finds `portal`, so this fails if the plan of the check is carried out."""
    with_wiki_and_mail(bed, has_object=False)
    bed.group("portal", includeGroups=["wiki"])
    bed.settle()
    bed.merge("LldapGroup", "wiki", {"spec": {"displayName": "handbook"}})
    bed.settle()
    assert {"handbook", "portal"} <= groups_of(bed, "ann")
    bed.merge("LldapGroup", "wiki", {"spec": {"includeGroups": []}})
    bed.settle()
    assert groups_of(bed, "ann") == {"writers", "staff", "mail"}


def preview_of(bed, group, **spec):
    bed.annotate("LldapGroup", group, "dry-run")
    bed.merge("LldapGroup", group, {"spec": spec})
    bed.settle()
    return bed.message("LldapGroup", group)


def test_preview_of_exact_members_names_removal_from_group_and_from_including_group(bed):
    with_wiki_and_mail(bed, has_object=False)
    message = preview_of(bed, "writers", exactMembers=True)
    assert set(re.findall(r"take ann out of (\w+)", message)) == {"writers", "wiki"}, message


def test_preview_names_removal_from_group_that_includes_the_group_under_its_former_name(bed):
    with_wiki_and_mail(bed, has_object=False)
    bed.group("portal", includeGroups=["wiki"])
    bed.settle()
    bed.merge("LldapGroup", "wiki", {"spec": {"displayName": "handbook"}})
    bed.settle()
    message = preview_of(bed, "wiki", includeGroups=[])
    assert set(re.findall(r"take ann out of (\w+)", message)) == {"handbook", "portal"}, message
