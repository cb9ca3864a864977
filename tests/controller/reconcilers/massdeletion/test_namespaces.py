"""Tests deletions in a namespace that Kubernetes empties, and moves between namespaces."""

import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from controller.api import DRY_RUN_ANNOTATION, LLDAP_USER
from controller.api.names import SUCCESSOR_ANNOTATION
from controller.ownership.recyclestate import recycle_state
from controller.reconcilers.massdeletion.wait import LONGEST_WAIT_SECONDS, QUIET_SECONDS
from tests.controller.reconcilers.massdeletion.helpers import (
    CHOSEN,
    delete,
    fates,
    firm,
)
from tests.controller.reconcilers.recyclebin.helpers import GROUP, USER, VERIFIED, is_disabled
from tests.support import manifestfiles, planning
from tests.support.directory import Directory
from tests.support.kubebed import status_answer


def answer(bed, code, reason, applies):
    refusal = status_answer(code, reason)
    bed.api_transport.before = lambda call: refusal if applies(call) else None


def is_namespace_check(call):
    return call.method == "POST" and call.path.endswith("/lldapmemberships")


def is_list_or_namespace_check(call):
    is_list = call.method == "GET" and call.path.endswith(("/lldapusers", "/lldapgroups"))
    return is_list or is_namespace_check(call)


# --- a namespace that is deleted ---------------------------------------------------------------


def delete_only_the_groups_of_the_namespace(bed, monkeypatch):
    bed.group("staff")
    bed.run(1)
    bed.delete_namespace("team-a")
    while "deletionTimestamp" not in bed.get(GROUP, "staff")["metadata"]:
        bed.api.step()
    monkeypatch.setattr(bed.api, "step", lambda: None)


@pytest.mark.parametrize("has_role_binding", [True, False])
@pytest.mark.parametrize(("people", "is_mass"), [(1, False), (2, True), (12, True)])
def test_group_that_kubernetes_deletes_long_before_the_people_is_recycled(
    people, is_mass, has_role_binding, monkeypatch
):
    bed, names = firm(people)
    delete_only_the_groups_of_the_namespace(bed, monkeypatch)
    if not has_role_binding:
        answer(bed, 403, "Forbidden", is_list_or_namespace_check)
    bed.run(40, step=5)
    group = bed.operator.mirror.group_by_name("staff")
    assert (bool(group and recycle_state(group)), bool(group)) == (is_mass, is_mass)
    assert fates(bed, names) == "k" * people
    monkeypatch.undo()
    bed.run(QUIET_SECONDS)
    assert fates(bed, names) == ("b" if is_mass else "g") * people


def test_group_that_follows_the_people_after_more_than_a_minute_is_recycled(monkeypatch):
    bed, names = firm(5)
    bed.group("staff")
    bed.run(1)
    monkeypatch.setattr(bed.api, "step", lambda: None)
    bed.delete_namespace("team-a")
    delete(bed, names)
    bed.run(65, step=5)
    bed.delete(GROUP, "staff")
    bed.run(QUIET_SECONDS)
    assert recycle_state(bed.operator.mirror.group_by_name("staff"))


@pytest.mark.parametrize(
    "refusal", [(503, "ServiceUnavailable"), (429, "TooManyRequests"), (401, "Unauthorized")]
)
def test_group_waits_for_the_people_if_the_namespace_check_gets_no_answer(refusal, monkeypatch):
    bed, _ = firm(12)
    delete_only_the_groups_of_the_namespace(bed, monkeypatch)
    answer(bed, *refusal, is_namespace_check)
    bed.run(25)
    monkeypatch.undo()
    bed.run(5)
    assert recycle_state(bed.operator.mirror.group_by_name("staff"))


@pytest.mark.parametrize(
    ("code", "reason", "seconds"),
    [(403, "Forbidden", QUIET_SECONDS), (500, "InternalError", LONGEST_WAIT_SECONDS)],
)
def test_admission_webhook_that_refuses_or_is_down_does_not_keep_a_leaver(code, reason, seconds):
    bed, names = firm(12)
    answer(bed, code, reason, is_namespace_check)
    bed.clear_logs()
    delete(bed, names[:1], gap=seconds)
    assert fates(bed, names[:1]) == "g"
    assert sum(is_namespace_check(each.call) for each in bed.api_transport.calls) <= 2


@pytest.mark.parametrize(("people", "fate"), [(1, "g"), (12, "b")])
def test_forbidden_list_does_not_keep_the_access_of_a_leaver(people, fate):
    bed, names = firm(people)
    bed.lldap.set_password(names[0], CHOSEN)
    answer(bed, 403, "Forbidden", is_list_or_namespace_check)
    delete(bed, names[:1], gap=QUIET_SECONDS)
    assert fates(bed, names[:1]) == fate
    bed.run(310, step=31)
    assert bed.login(names[0], CHOSEN) == 401


@pytest.mark.parametrize("subject", ["mass deletion", "successor"])
def test_slow_list_of_one_namespace_does_not_delay_another(subject, monkeypatch):
    bed, _ = firm(0)
    for namespace in ("team-a", "team-b"):
        bed.user(namespace, namespace)
        bed.run(1)
    for namespace in ("team-a", "team-b"):
        bed.delete(USER, namespace, namespace)
    bed.settle()
    reconcilers = bed.operator.reconcilers
    has_begun, may_end = threading.Event(), threading.Event()

    def list_slowly(_kind, namespace):
        if namespace == "team-a":
            has_begun.set()
            may_end.wait()
        return iter(())

    def ask(namespace):
        if subject == "successor":
            successors = reconcilers.sweeper.candidates.live_successors
            successors.find_in(namespace, LLDAP_USER, namespace, lambda _: False, 0)
        else:
            resource = bed.operator.cache.get(LLDAP_USER, namespace, namespace)
            reconcilers.recent_deletions.confirm(resource)

    monkeypatch.setattr(bed.operator.kube, "iter_objects", list_slowly)
    with ThreadPoolExecutor() as pool:
        try:
            slow = pool.submit(ask, "team-a")
            assert has_begun.wait(10)
            pool.submit(ask, "team-b").result(10)
            assert not slow.done()
        finally:
            may_end.set()


# --- a file that is moved to another namespace -------------------------------------------------


@pytest.mark.parametrize("prune_first", [True, False])
def test_moved_person_keeps_account_and_password_by_the_advice_of_the_conflict(prune_first):
    bed, (name,) = firm(1)
    uuid = Directory(bed).uuid(name)
    bed.lldap.set_password(name, CHOSEN)
    delete(bed, [name] if prune_first else [], gap=1)
    bed.user(name, "team-b")
    delete(bed, [] if prune_first else [name])
    bed.run(10)
    note = next(note for _, _, reason, note in bed.events.seen if reason == "Recycled")
    assert "because LldapUser team-b/p00 has the same username and e-mail address" in note
    advice = f"apply LldapUser team-a/p00 again with the annotation {SUCCESSOR_ANNOTATION}="
    assert f"{advice}team-b/p00, and delete that object" in bed.message(USER, name, "team-b")

    bed.user(name, annotations={SUCCESSOR_ANNOTATION: "team-b/p00"})
    bed.until(lambda: bed.ready(USER, name) == VERIFIED)
    delete(bed, [name], gap=5)
    assert bed.ready(USER, name, "team-b") == VERIFIED
    assert (Directory(bed).uuid(name), bed.login(name, CHOSEN)) == (uuid, 200)


def test_moved_account_does_not_make_a_leaver_part_of_a_mass_deletion_after_a_restart():
    bed, names = firm(12)
    bed.user(names[0], "team-b")
    delete(bed, names[:1], gap=10)
    bed.start()
    delete(bed, names[1:2], gap=5)
    assert fates(bed, names[:2]) == "bg"


def test_move_that_is_called_off_does_not_make_a_leaver_part_of_a_mass_deletion():
    bed, names = firm(12)
    bed.user(names[0], "team-b")
    delete(bed, names[:1], gap=10)
    bed.delete(USER, names[0], "team-b")
    bed.run(5)
    bed.operator.reconcilers.recent_deletions.read_lldap_once(bed.operator.mirror)
    delete(bed, names[1:2], gap=5)
    assert fates(bed, names[:2]) == "bg"


def test_object_of_another_team_keeps_a_leavers_access_for_five_minutes_only():
    bed, (name,) = firm(1)
    bed.user(name, "team-b")
    delete(bed, [name], gap=QUIET_SECONDS)
    bed.run(305, step=61)
    assert is_disabled(bed, name)


@pytest.mark.parametrize(
    ("spec", "settings"),
    [
        ({"email": "another@example.org"}, {}),
        ({"passwordPolicy": "Generate"}, {}),
        ({"passwordPolicy": "Manage", "passwordSecretRef": {"name": "any"}}, {}),
        ({"annotations": {DRY_RUN_ANNOTATION: "true"}}, {}),
        ({}, {"recycle_bin_seconds": 0}),
    ],
)
def test_deletion_stays_final_unless_the_other_object_needs_the_password(spec, settings):
    bed, (name,) = firm(1, **settings)
    bed.user(name, "team-b", **spec)
    delete(bed, [name], gap=QUIET_SECONDS)
    assert ("Deleted" in bed.events.reasons(), "Recycled" in bed.events.reasons()) == (True, False)


def test_deletion_stays_final_if_the_other_namespaces_object_is_terminating_too():
    bed, (name,) = firm(1)
    bed.user(name, "team-b")
    bed.merge(USER, name, {"metadata": {"finalizers": ["example.org/other"]}}, "team-b")
    bed.delete(USER, name, "team-b")
    delete(bed, [name], gap=QUIET_SECONDS)
    assert bed.exists(USER, name, "team-b")
    assert fates(bed, [name]) == "g"


def test_plan_predicts_that_a_moved_account_is_recycled():
    bed, (name, other) = firm(2)
    bed.user(name, "team-b")
    bed.run(1)
    said = planning.report(bed, [manifestfiles.user(other)], "--prune")
    steps = [step for each in said["changes"] for step in each["steps"]]
    assert "move to the recycle bin" in steps
