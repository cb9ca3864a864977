"""Tests which deletions are final while LLDAP_RECYCLE_BIN_SECONDS is not set, and which are not."""

import datetime

import pytest

from controller.api import DRY_RUN_ANNOTATION, INSTANCE_LABEL, PAUSED_ANNOTATION
from controller.ownership.recyclestate import recycle_state
from controller.reconcilers.massdeletion.wait import (
    LONGEST_WAIT_SECONDS,
    QUIET_SECONDS,
    RENAME_SECONDS,
)
from informers import UnexpectedAnswer
from sandbox.lldap.faults import refuse
from tests.controller.reconcilers.massdeletion.helpers import (
    CHOSEN,
    RETAIN,
    delete,
    fates,
    firm,
    stall,
)
from tests.controller.reconcilers.recyclebin.helpers import GROUP, USER, VERIFIED, is_disabled
from tests.support import manifestfiles, planning
from tests.support.bed import Bed
from tests.support.beds import SecondOperatorBed
from tests.support.commandline import run_on
from tests.support.directory import Directory


@pytest.mark.parametrize(
    ("people", "deleted", "expected"),
    [
        (1, 1, "g"),
        (2, 2, "gg"),
        (3, 3, "bbb"),
        (12, 3, "bbb"),
        (13, 3, "ggg"),
        (24, 4, "gggg"),
        (24, 6, "bbbbbb"),
    ],
)
def test_deletion_is_recycled_only_from_three_objects_and_a_quarter(people, deleted, expected):
    bed, names = firm(people)
    delete(bed, names[:deleted])
    bed.run(QUIET_SECONDS)
    assert fates(bed, names[:deleted]) == expected
    assert bed.names(USER, "team-a") == names[deleted:]


@pytest.mark.parametrize(("seconds", "expected"), [(0, "ggg"), (9000, "bbb")])
def test_explicit_setting_decides_every_deletion_without_a_wait(seconds, expected):
    bed, names = firm(3, deletion_delay_seconds=0, recycle_bin_seconds=seconds)
    delete(bed, names)
    assert fates(bed, names) == expected


@pytest.mark.parametrize(
    ("people", "groups", "kind", "deleted", "is_mass"),
    [
        (4, 13, USER, 4, True),
        (4, 13, USER, 3, False),
        (2, 13, USER, 2, False),
        (24, 5, GROUP, 5, True),
        (24, 5, GROUP, 4, False),
    ],
)
def test_losing_every_object_of_one_kind_is_a_mass_deletion_from_three_on(
    people, groups, kind, deleted, is_mass
):
    bed, names = firm(people)
    for number in range(groups):
        bed.group(f"p{number:02}")
    bed.run(1)
    for name in [f"p{number:02}" for number in range(deleted)]:
        bed.delete(kind, name)
    bed.run(QUIET_SECONDS)
    assert len(bed.operator.reconcilers.sweeper.bin.entries()) == deleted * is_mass
    assert len(bed.names(USER, "team-a") + bed.names(GROUP, "team-a")) == (
        len(names) + groups - deleted
    )


def test_groups_and_retained_objects_count_but_other_namespaces_do_not():
    bed, names = firm(1)
    bed.user("kept", **RETAIN)
    bed.group("staff")
    for number in range(12):
        bed.user(f"other{number}", "team-b")
    bed.run(1)
    delete(bed, ["kept", *names])
    bed.delete(GROUP, "staff")
    bed.delete(USER, "other0", "team-b")
    bed.run(QUIET_SECONDS)
    assert fates(bed, ["kept", *names, "other0"]) == "kbg"
    assert recycle_state(bed.operator.mirror.group_by_name("staff"))


@pytest.mark.parametrize("others", [0, 4])
def test_objects_that_are_created_and_deleted_within_one_second_do_not_add_up(others):
    bed, _ = firm(others)
    names = ["ann", "bob", "cy"]
    for name in names:
        bed.user(name)
        bed.group(f"of-{name}")
        bed.settle()
        bed.delete(GROUP, f"of-{name}")
        delete(bed, [name], gap=4)
    assert fates(bed, names) == "ggg"


def test_objects_of_built_in_groups_do_not_count():
    bed = Bed()
    bed.user("ann", "lldap-system")
    bed.run(1)
    bed.delete(GROUP, "", "lldap-system")
    bed.delete(USER, "ann", "lldap-system")
    bed.run(QUIET_SECONDS)
    assert fates(bed, ["ann"]) == "g"


def test_objects_of_other_instances_do_not_count():
    bed, names = firm(3)
    for number in range(12):
        bed.user(f"other{number}", labels={INSTANCE_LABEL: "other"})
    delete(bed, names)
    bed.run(QUIET_SECONDS)
    assert fates(bed, names) == "bbb"


@pytest.mark.parametrize(("seconds", "keeps_password"), [(290, True), (320, False)])
@pytest.mark.parametrize("cascade", ["background", "foreground", "namespace"])
def test_mass_deletion_comes_back_when_its_files_are_applied(cascade, seconds, keeps_password):
    bed = Bed()
    directory = Directory(bed)
    names = ["ann", "bob"]

    def apply():
        bed.group("staff")
        for name in names:
            bed.user(name, groups=["staff"])
        bed.run(20, step=10)
        return [*map(directory.uuid, names), directory.group_uuid("staff")]

    uuids = apply()
    directory.make_group("board", "ann")
    bed.lldap.set_password("ann", CHOSEN)
    if cascade == "namespace":
        bed.delete_namespace("team-a")
    else:
        bed.delete(USER, "", cascade=cascade)
        bed.delete(GROUP, "", cascade=cascade)
    bed.run(5)
    bed.run(seconds - 5, step=(seconds - 5) / 5)
    assert is_disabled(bed, "ann") is not keeps_password
    if cascade == "namespace":
        namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team-a"}}
        bed.admin.post("/api/v1/namespaces", namespace)
    assert apply() == uuids
    assert (directory.members("staff"), directory.members("board")) == ({"ann", "bob"}, {"ann"})
    assert (bed.login("ann", CHOSEN) == 200) is keeps_password


@pytest.mark.parametrize(("delay", "expected"), [(0, 300), (60, 300), (900, 900)])
def test_mass_deletion_stays_seven_days_with_a_delay_of_at_least_five_minutes(delay, expected):
    bed, names = firm(3, deletion_delay_seconds=delay)
    delete(bed, names)
    bed.run(QUIET_SECONDS)
    now = bed.clock.now()
    state = recycle_state(bed.operator.mirror.user("p00"))
    assert state.lock_out_at - now == datetime.timedelta(seconds=expected)
    assert state.delete_at - now == datetime.timedelta(days=7)
    assert not state.held
    lock_out = f"{state.lock_out_at:%Y-%m-%dT%H:%M:%SZ}"
    note = next(note for _, _, reason, note in bed.events.seen if reason == "Recycled")
    assert f"as part of a mass deletion: its password is destroyed at {lock_out}" in note
    assert lock_out in run_on(bed, "doctor").said


def test_mass_deletion_is_deleted_for_good_after_seven_days():
    bed, names = firm(3)
    delete(bed, names)
    bed.run(QUIET_SECONDS)
    bed.run(6 * 86_400, step=86_400)
    assert fates(bed, names) == "bbb"
    bed.run(86_400 + 7200, step=46_800)
    assert fates(bed, names) == "ggg"


# --- the wait ----------------------------------------------------------------------------------


def test_lone_deletion_waits_three_seconds_without_requests_to_lldap_or_warnings():
    bed, names = firm(1)
    bed.clear_logs()
    delete(bed, names)
    bed.run(QUIET_SECONDS - 0.5, step=0.5)
    assert (bed.operations(), bed.api_writes()) == ([], [])
    bed.run(0.5, step=0.5)
    assert fates(bed, names) == "g"
    assert [each for each in bed.events.seen if each[1] == "Warning"] == []


def test_steady_deletions_keep_a_final_deletion_waiting_for_30_seconds_at_most():
    bed, names = firm(70)
    delete(bed, names[:14], gap=2)
    assert fates(bed, names[:1]) == "k"
    delete(bed, names[14:15], gap=LONGEST_WAIT_SECONDS - 28)
    assert fates(bed, names[:2]) == "gk"


def test_final_deletion_of_a_group_waits_for_the_deletion_delay():
    bed, _ = firm(0, deletion_delay_seconds=60)
    bed.group("staff")
    bed.run(1)
    bed.delete(GROUP, "staff")
    bed.run(55, step=5)
    assert bed.operator.mirror.group_by_name("staff")
    bed.run(10, step=5)
    assert not bed.operator.mirror.group_by_name("staff")


@pytest.mark.parametrize("step", [-3600, 3600])
def test_wait_ignores_a_step_of_the_wall_clock(step, monkeypatch):
    bed, names = firm(1)
    delete(bed, names)
    now = bed.clock.now
    monkeypatch.setattr(bed.clock, "now", lambda: now() + datetime.timedelta(seconds=step))
    bed.run(QUIET_SECONDS - 1)
    assert fates(bed, names) == "k"
    bed.run(1)
    assert fates(bed, names) == "g"


@pytest.mark.parametrize("last_spec", [{"groups": ["staff"], "disabled": True}, {"groups": []}])
def test_access_that_the_last_spec_takes_away_does_not_wait(last_spec):
    bed = Bed()
    bed.group("staff")
    bed.user("ann", groups=["staff"])
    bed.run(1)
    bed.user("ann", **last_spec)
    delete(bed, ["ann"])
    assert Directory(bed).members("staff") == set()
    assert is_disabled(bed, "ann") is ("disabled" in last_spec)
    bed.run(5)
    assert fates(bed, ["ann"]) == "g"


@pytest.mark.parametrize("names", [["ann"], ["ann", "bob", "cem", "dan"]], ids=["one", "four"])
def test_schema_that_is_deleted_with_its_holders_waits_without_a_warning(names):
    bed = Bed()
    bed.schema("room", deletionPolicy="Delete")
    for name in names:
        bed.user(name, attributes=[{"name": "room", "value": ["1"]}])
    bed.run(1)
    delete(bed, names)
    bed.delete("LldapAttributeSchema", "user-room")
    bed.run(5)
    assert not bed.exists("LldapAttributeSchema", "user-room")
    assert "AttributeInUse" not in bed.events.reasons()


def test_schema_is_not_enqueued_while_another_deleted_object_names_its_attribute():
    bed = Bed()
    bed.schema("room", deletionPolicy="Delete")
    for name in ("ann", "bob"):
        bed.user(name, attributes=[{"name": "room", "value": ["1"]}])
    bed.run(1)
    bed.merge(USER, "bob", {"metadata": {"annotations": {PAUSED_ANNOTATION: "true"}}})
    delete(bed, ["ann", "bob"])
    bed.delete("LldapAttributeSchema", "user-room")
    bed.run(3)
    assert bed.names(USER, "team-a") == ["bob"]
    assert "AttributeInUse" not in bed.events.reasons()


def test_loop_of_deletions_loses_only_its_first_two_accounts():
    bed, names = firm(6)
    delete(bed, names, gap=4)
    assert fates(bed, names) == "ggbbbb"


@pytest.mark.parametrize(("gap", "expected"), [(30, "ggb"), (31, "ggg")])
def test_deletions_count_together_only_within_a_minute(gap, expected):
    bed, names = firm(3)
    delete(bed, names, gap=gap)
    assert fates(bed, names) == expected


# --- replacements ------------------------------------------------------------------------------


@pytest.mark.parametrize("prune_first", [True, False])
def test_renamed_objects_keep_their_accounts_and_a_leaver_among_them_is_gone(prune_first):
    bed, names = firm(4)
    bed.lldap.set_password("p00", CHOSEN)
    delete(bed, names if prune_first else [])
    bed.run(2)
    for name in names[:3]:
        bed.user(name, object=f"new-{name}")
    delete(bed, [] if prune_first else names)
    bed.run(RENAME_SECONDS)
    assert fates(bed, names) == "kkkg"
    assert bed.login("p00", CHOSEN) == 200
    assert bed.ready(USER, "new-p00") == VERIFIED


@pytest.mark.parametrize("prune_first", [True, False])
def test_usernames_corrected_in_one_commit_free_their_addresses_within_seconds(prune_first):
    bed, names = firm(4)
    delete(bed, names if prune_first else [])
    for name in names:
        bed.user(f"{name}-right", email=f"{name}@example.org")
    delete(bed, [] if prune_first else names)
    bed.run(5)
    assert fates(bed, names) == "gggg"
    assert {bed.ready(USER, f"{name}-right") for name in names} == {VERIFIED}


@pytest.mark.parametrize("prune_first", [True, False])
def test_replacing_one_person_after_another_is_no_mass_deletion(prune_first):
    bed, names = firm(5)
    for name in names:
        delete(bed, [name] if prune_first else [])
        bed.user(f"{name}-right")
        delete(bed, [] if prune_first else [name])
        bed.run(4)
    assert fates(bed, names) == "ggggg"


@pytest.mark.parametrize("prune_first", [True, False])
def test_other_people_from_a_wrong_path_do_not_hide_a_mass_deletion(prune_first):
    bed, names = firm(4)
    delete(bed, names if prune_first else [])
    bed.run(1)
    for number in range(4):
        bed.user(f"stranger{number}")
    delete(bed, [] if prune_first else names)
    bed.run(5)
    assert fates(bed, names) == "bbbb"


def test_wrong_path_is_recycled_if_the_prune_ends_in_the_second_of_the_apply():
    bed, names = firm(4)
    delete(bed, names[:2])
    bed.run(1)
    delete(bed, names[2:])
    for number in range(4):
        bed.user(f"stranger{number}")
    bed.run(5)
    assert fates(bed, names) == "bbbb"


def test_renamed_objects_that_arrive_one_by_one_after_the_prune_keep_their_accounts():
    bed, names = firm(6)
    uuids = [Directory(bed).uuid(name) for name in names]
    delete(bed, names)
    for name in names:
        bed.user(name, object=f"new-{name}")
        bed.run(5)
    assert [Directory(bed).uuid(name) for name in names] == uuids
    assert "Recycled" not in bed.events.reasons()


def test_group_does_not_replace_a_deleted_user_of_the_same_name():
    bed, names = firm(3)
    bed.group(names[0])
    bed.run(1)
    delete(bed, names)
    bed.run(QUIET_SECONDS)
    assert fates(bed, names) == "bbb"


def test_new_people_do_not_extend_the_wait_of_a_leaver():
    bed, names = firm(1)
    delete(bed, names)
    for number in range(3):
        bed.user(f"new{number}")
        bed.run(1)
    assert fates(bed, names) == "g"


def test_copies_in_dry_run_replace_nothing():
    bed, names = firm(6)
    for name in names:
        bed.user(name, object=f"new-{name}", annotations={DRY_RUN_ANNOTATION: "true"})
    delete(bed, names)
    bed.run(5)
    assert fates(bed, names) == "bbbbbb"


def test_leaver_is_gone_after_a_rename_whose_new_objects_came_late():
    bed, names = firm(6)
    delete(bed, names[:5])
    bed.run(5)
    for name in names[:5]:
        bed.user(name, object=f"new-{name}")
    bed.run(5)
    delete(bed, names[5:], gap=QUIET_SECONDS)
    assert fates(bed, names) == "kkkkkg"


# --- the decision holds ------------------------------------------------------------------------


def with_two_retained():
    bed, names = firm(3)
    for name in names[:2]:
        bed.user(name, **RETAIN)
    bed.run(1)
    return bed, names


def test_files_applied_again_during_the_wait_do_not_make_the_rest_final():
    bed, names = with_two_retained()
    delete(bed, names)
    bed.run(1)
    for name in names[:2]:
        bed.user(name, **RETAIN)
    bed.run(5)
    assert fates(bed, names) == "kkb"


def test_deletions_that_a_stalled_watch_has_not_delivered_count(monkeypatch):
    bed, names = firm(2)
    bed.group("staff", **RETAIN)
    bed.run(1)
    stall(bed, GROUP, monkeypatch)
    bed.delete(GROUP, "staff")
    delete(bed, names)
    bed.run(10)
    assert fates(bed, names) == "bb"


def test_long_prune_behind_a_stalled_watch_keeps_its_first_account(monkeypatch):
    bed, names = firm(32)
    delete(bed, names[:1])
    stall(bed, USER, monkeypatch)
    delete(bed, names[1:12], gap=1)
    bed.run(10)
    monkeypatch.undo()
    bed.run(5)
    assert fates(bed, names[:12]) == "b" * 12


def test_rename_behind_a_stalled_watch_keeps_its_account(monkeypatch):
    bed, names = firm(1)
    uuid = Directory(bed).uuid("p00")
    delete(bed, names, gap=1)
    stall(bed, USER, monkeypatch)
    bed.user("p00", object="renamed")
    bed.run(40)
    monkeypatch.undo()
    bed.run(5)
    assert (Directory(bed).uuid("p00"), bed.ready(USER, "renamed")) == (uuid, VERIFIED)


def test_failing_list_keeps_the_account_but_not_the_access_that_its_last_spec_ends(monkeypatch):
    def fail(*_):
        raise UnexpectedAnswer("the response is not a list of objects")

    bed, names = firm(1)
    monkeypatch.setattr(bed.operator.kube, "iter_objects", fail)
    delete(bed, names, gap=5)
    bed.user("p00", disabled=True)
    bed.run(2)
    assert is_disabled(bed, "p00")
    monkeypatch.undo()
    bed.run(60, step=10)
    assert fates(bed, names) == "g"


def test_final_deletions_that_are_due_together_share_one_list_of_each_kind():
    bed, names = firm(24)
    bed.clear_logs()
    delete(bed, names[:4])
    bed.run(QUIET_SECONDS)
    paths = [each.call.path for each in bed.api_transport.calls]
    assert (paths.count(bed.path(USER)), paths.count(bed.path(GROUP))) == (1, 1)
    assert fates(bed, names[:4]) == "gggg"


def test_restart_during_the_wait_still_counts_the_retained_objects():
    bed, names = with_two_retained()
    delete(bed, names)
    bed.run(1)
    assert bed.names(USER, "team-a") == names[2:]
    bed.start()
    for name in names[:2]:
        bed.user(name, **RETAIN)
    bed.run(5)
    assert fates(bed, names) == "kkb"


@pytest.mark.parametrize("restarts", [False, True])
def test_mass_deletion_during_an_outage_of_lldap_is_recycled(restarts):
    bed, names = with_two_retained()
    bed.lldap.hooks.append(refuse)
    delete(bed, names, gap=1)
    bed.run(600, step=100)
    for number in range(12):
        bed.user(f"new{number}")
    if restarts:
        bed.start()
    bed.run(600, step=100)
    bed.lldap.hooks.clear()
    bed.until(lambda: not any(bed.exists(USER, name) for name in names), seconds=120)
    assert fates(bed, names) == "kkb"


def test_lone_deletions_during_an_outage_of_lldap_stay_final_after_a_restart():
    bed, names = firm(3)
    bed.lldap.hooks.append(refuse)
    for name in names:
        delete(bed, [name])
        bed.run(100, step=50)
    bed.start()
    bed.lldap.hooks.clear()
    bed.run(10)
    assert fates(bed, names) == "ggg"


def test_retained_objects_alone_do_not_wait_for_lldap():
    bed, names = with_two_retained()
    bed.lldap.hooks.append(refuse)
    delete(bed, names[:2])
    bed.run(QUIET_SECONDS + 1)
    assert bed.names(USER, "team-a") == names[2:]


def test_retained_objects_stop_waiting_for_lldap_once_no_deletion_could_be_final():
    bed, names = with_two_retained()
    bed.lldap.hooks.append(refuse)
    bed.delete_namespace("team-a")
    bed.run(60, step=10)
    assert bed.names(USER, "team-a") == names
    bed.merge(USER, names[2], {"spec": RETAIN})
    bed.run(30, step=10)
    assert not any(bed.exists(USER, name) for name in names)


def test_retained_object_does_not_wait_for_lldap_because_of_a_much_older_deletion():
    bed, names = with_two_retained()
    bed.lldap.hooks.append(refuse)
    delete(bed, names[2:])
    bed.run(100, step=50)
    delete(bed, names[:1], gap=4)
    assert bed.names(USER, "team-a") == names[1:]


def test_loop_of_deletions_stays_a_mass_deletion_after_a_restart():
    bed, names = firm(6)
    delete(bed, names[:3], gap=4)
    bed.start()
    delete(bed, names[3:], gap=4)
    assert fates(bed, names) == "ggbbbb"


def test_new_leader_counts_the_deletions_that_the_former_leader_made_final():
    bed, names = firm(6)
    standby = SecondOperatorBed(bed, "standby")
    standby.has_looked = lambda: False
    for name in names[:2]:
        standby.settle()
        delete(bed, [name], gap=4)
    standby.settle()
    del standby.has_looked
    delete(standby, names[2:], gap=4)
    assert fates(standby, names) == "ggbbbb"


def test_paused_object_of_a_mass_deletion_is_recycled_when_it_is_resumed_much_later():
    bed, names = firm(3)
    bed.annotate(USER, "p00", "paused")
    delete(bed, names)
    bed.run(5)
    for name in names[1:]:
        bed.user(name)
    bed.user("later")
    bed.run(1000, step=500)
    delete(bed, ["later"], gap=4)
    bed.annotate(USER, "p00", "paused", None)
    bed.settle()
    assert fates(bed, [*names, "later"]) == "bkkg"


def test_deletion_in_its_delay_is_recycled_as_soon_as_it_becomes_one_of_many():
    bed, names = firm(3, deletion_delay_seconds=600)
    delete(bed, names, gap=10)
    assert fates(bed, names) == "bbb"


@pytest.mark.parametrize(("applied", "expected"), [(3, "g"), (2, "b")])
def test_next_deletion_continues_a_mass_deletion_unless_all_its_files_are_back(applied, expected):
    bed, names = firm(6)
    delete(bed, names[:3])
    bed.run(5)
    for name in names[:applied]:
        bed.user(name)
    bed.run(5)
    delete(bed, names[3:4], gap=4)
    assert fates(bed, names[3:4]) == expected


def test_restored_person_who_is_deleted_again_within_the_minute_is_gone():
    bed, names = firm(3)
    delete(bed, names)
    bed.run(5)
    for name in names:
        bed.user(name)
    bed.run(5)
    delete(bed, names[:1], gap=4)
    assert fates(bed, names) == "gkk"


# --- previews ----------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("count", "words", "fate"),
    [
        (2, "delete user p00 (its password is destroyed at once)", "g"),
        (3, "move user p00 to the recycle bin (its password is destroyed after 300 s)", "b"),
    ],
)
def test_dry_run_predicts_the_real_deletion(count, words, fate):
    bed, names = firm(3)
    for name in names:
        bed.annotate(USER, name, "dry-run")
    delete(bed, names[:count], gap=10)
    assert f"would do: {words};" in bed.message(USER, "p00")
    bed.run(1000, step=500)
    bed.annotate(USER, "p00", "dry-run", None)
    bed.settle()
    assert fates(bed, ["p00"]) == fate


@pytest.mark.parametrize(
    ("count", "steps", "fate"),
    [
        (2, ["delete the account", "its password is destroyed at once"], "g"),
        (3, ["move to the recycle bin", "its password is destroyed after 5 minutes"], "b"),
    ],
)
def test_plan_predicts_the_real_deletion(count, steps, fate):
    bed, names = firm(4)
    said = planning.report(bed, [manifestfiles.user(each) for each in names[count:]], "--prune")
    planned = {each["name"]: each["steps"] for each in said["changes"]}
    assert planned == dict.fromkeys(names[:count], steps)
    delete(bed, names[:count])
    bed.run(QUIET_SECONDS)
    assert fates(bed, names[:count]) == fate * count


def test_doctor_says_which_deletions_can_be_undone():
    bed, _ = firm(1)
    said = " ".join(run_on(bed, "doctor").said.split())
    assert (
        "5 minutes. Only a mass deletion, or one by Argo CD, Flux or a Helm hook, can be undone"
        in said
    )


def test_dry_run_of_a_long_prune_reads_lldap_only_after_the_wait():
    bed, names = firm(8)
    for name in names:
        bed.annotate(USER, name, "dry-run")
    bed.run(1)
    bed.clear_logs()
    delete(bed, names, gap=2)
    assert bed.operations() == []


def test_requests_for_each_person_do_not_grow_with_the_length_of_a_prune():
    def requests(count):
        bed, names = firm(count)
        bed.clear_logs()
        for name in names:
            bed.delete(USER, name)
            bed.run(0.5, step=0.5)
        bed.run(QUIET_SECONDS)
        assert fates(bed, names) == "b" * count
        return len(bed.operations()) / count, len(bed.api_writes()) / count

    (few_lldap, few_api), (many_lldap, many_api) = requests(4), requests(40)
    assert many_lldap <= few_lldap
    assert many_api <= few_api
