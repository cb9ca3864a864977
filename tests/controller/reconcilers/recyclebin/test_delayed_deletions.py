"""Tests that a Warning, a metric and `doctor` report a mass deletion while it can be undone."""

import logging

import pytest

from controller.ownership.recyclestate import format_time, recycle_state
from sandbox.lldap.faults import lose_answer, on
from tests.controller.reconcilers.recyclebin.helpers import GROUP, USER
from tests.support import manifestfiles, planning
from tests.support.bed import Bed
from tests.support.commandline import run_on

BIN = {"recycle_bin_seconds": 86_400, "deletion_delay_seconds": 300}
THREE = ["ann", "bob", "cy"]


def firm(names, **settings):
    bed = Bed(**settings)
    apply(bed, names)
    return bed


def apply(bed, names, namespace="team-a", **spec):
    for name in names:
        bed.user(name, namespace, **spec)
    bed.run(2)


def prune(bed, names, namespace="team-a"):
    for name in names:
        bed.delete(USER, name, namespace)
    bed.run(4)


def warnings(bed):
    return [(reason, note) for _, kind, reason, note in bed.events.seen if kind == "Warning"]


def delay_warnings(bed):
    return [note for reason, note in warnings(bed) if reason == "DeletionDelayed"]


def actions(bed):
    lines = run_on(bed, "doctor").said.splitlines()
    return [each for each in lines if each.startswith("ACTION  deletion delay")]


def reports(bed):
    """Return the number of Warnings, the value of the metric, and the number of ACTIONs."""
    return len(delay_warnings(bed)), bed.operator.reconcilers.delayed.count(), len(actions(bed))


def end_of_delay(bed, name):
    return format_time(recycle_state(bed.operator.mirror.user(name)).lock_out_at)


def test_mass_deletion_gets_one_warning_which_is_logged_and_says_when_the_delay_ends(caplog):
    names = [f"p{number:02}" for number in range(20)]
    bed = firm(names)
    bed.group("staff")
    bed.run(1)
    bed.delete(GROUP, "staff")
    with caplog.at_level(logging.WARNING):
        prune(bed, names[:10])
        bed.run(40, step=20)
        prune(bed, names[10:])
    ((reason, note),) = warnings(bed)
    assert reason == "DeletionDelayed"
    assert f"From {end_of_delay(bed, 'p00')} on, the accounts lose their passwords" in note
    assert caplog.text.count(note) == 1
    assert reports(bed) == (1, 21, 1)


@pytest.mark.parametrize(
    ("settings", "deleted", "expected"),
    [
        ({}, 2, (0, 0, 0)),
        ({}, 3, (1, 3, 1)),
        ({"recycle_bin_seconds": 0}, 3, (0, 0, 0)),
        (BIN, 2, (0, 0, 0)),
        (BIN, 3, (1, 3, 1)),
        (BIN | {"mass_deletion_threshold": 3}, 3, (0, 0, 0)),
        (BIN | {"mass_deletion_threshold": 9}, 3, (0, 0, 0)),
    ],
)
def test_only_a_mass_deletion_without_the_hold_is_reported(settings, deleted, expected):
    bed = firm(THREE, **settings)
    prune(bed, THREE[:deleted])
    assert reports(bed) == expected


def test_single_leavers_in_an_explicit_recycle_bin_do_not_add_up():
    bed = firm(THREE, **BIN)
    apply(bed, ["dee", "eve"], "team-b")
    prune(bed, ["dee", "eve"], "team-b")
    for name in THREE:
        prune(bed, [name])
        bed.run(40, step=20)
    assert reports(bed) == (0, 0, 0)


@pytest.mark.parametrize("lost_responses", [0, 1])
def test_mass_deletion_is_reported_if_only_one_of_its_accounts_is_not_retained(lost_responses):
    bed = firm(["ann"])
    apply(bed, ["bob", "cy"], deletionPolicy="Retain")
    for name in THREE:
        bed.delete(USER, name)
    bed.run(1)
    bed.lldap.hooks.append(on("updateUser", lose_answer, times=lost_responses))
    bed.run(30, step=2)
    assert reports(bed) == (1, 1, 1)


def test_deletion_of_disabled_accounts_is_not_reported():
    bed = firm(THREE)
    apply(bed, THREE, disabled=True)
    bed.run(10)
    prune(bed, THREE)
    assert recycle_state(bed.operator.mirror.user("ann"))
    assert reports(bed) == (0, 0, 0)


def test_each_namespace_and_each_later_mass_deletion_gets_its_own_warning():
    later = ["fay", "gus", "hal"]
    bed = firm([*THREE, *later])
    apply(bed, ["xia", "yan", "zoe"], "team-b")
    prune(bed, THREE)
    prune(bed, ["xia", "yan", "zoe"], "team-b")
    bed.run(100, step=50)
    prune(bed, later)
    assert reports(bed) == (3, 9, 1)
    assert "of the namespace team-b begin to lose" in run_on(bed, "doctor").said
    assert end_of_delay(bed, "fay") in delay_warnings(bed)[-1]


@pytest.mark.parametrize("end", ["undone", "over"])
def test_reports_outlast_a_restart_and_end_with_the_delay(end):
    bed = firm(THREE)
    prune(bed, THREE)
    bed.start()
    bed.run(100, step=50)
    assert reports(bed)[1:] == (3, 1)
    if end == "undone":
        apply(bed, THREE)
    else:
        bed.run(210, step=70)
    assert reports(bed)[1:] == (0, 0)


def test_doctor_gives_the_time_left_and_the_ways_to_undo_and_to_finish():
    bed = firm(THREE)
    prune(bed, THREE)
    bed.run(99, step=33)
    ran = run_on(bed, "doctor", "--strict")
    assert ran.code == 1
    assert actions(bed) == [
        (
            "ACTION  deletion delay: in 200 seconds, these accounts and groups of the namespace "
            "team-a begin to lose their passwords and members: user ann, user bob, user cy"
        )
    ]
    assert "apply their files again now" in ran.said
    assert "`kubectl lldap deletions --confirm-all`" in ran.said


def test_metric_makes_no_request_to_lldap():
    bed = firm(THREE)
    prune(bed, THREE)
    bed.clear_logs()
    assert (bed.operator.reconcilers.delayed.count(), bed.operations()) == (3, [])


def test_plan_does_not_print_the_warning_with_a_time_of_its_simulation():
    bed = firm([*THREE, "dee"])
    said = str(planning.report(bed, [manifestfiles.user("dee")], "--prune"))
    assert ("move to the recycle bin" in said, "would report" in said) == (True, False)


def test_account_that_waits_for_an_object_of_another_namespace_is_reported():
    bed = firm(["ann"])
    apply(bed, ["ann"], "team-b")
    prune(bed, ["ann"])
    assert reports(bed) == (1, 1, 1)
