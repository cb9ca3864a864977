"""Tests that random histories of events leave the access that the model in access/ predicts."""

import os
import random
from collections import Counter
from pathlib import Path

import pytest
import yaml

from tests.fuzz.sequences.access.comparison import Comparison, compare, report
from tests.fuzz.sequences.access.histories import DEFAULTS, History, random_history
from tests.fuzz.sequences.objects import MANY, no_timeout_if_many
from tests.support.samples import ALL_CASES

pytestmark = no_timeout_if_many

FIRST = int(os.environ.get("SEED") or 0)
NUMBERS = range(FIRST, FIRST + (MANY or (20 if ALL_CASES else 5)))
BATCH = 100
WITHOUT = os.environ.get("WITHOUT", "").split()
REGRESSIONS = yaml.safe_load((Path(__file__).parent / "access/regressions.yaml").read_text())


@pytest.fixture(autouse=True)
def _no_unexpected_errors(caplog):
    """Fail the test if the operator logged an exception, which no other check would notice."""
    caplog.set_level("ERROR")
    yield
    assert [each.getMessage() for each in caplog.get_records("call") if each.exc_info] == []


@pytest.mark.slow
@pytest.mark.parametrize("first", NUMBERS[::BATCH])
@pytest.mark.short
def test_operator_matches_access_model_on_random_event_sequences(first):
    counts, numbers = Counter(), range(first, min(first + BATCH, NUMBERS.stop))
    for number in numbers:
        history = random_history(number, WITHOUT)
        wrong, comparison = compare(history)
        if wrong:
            pytest.fail(f"history {number}, shrunk:\n{report(history)}", pytrace=False)
        counts += comparison.counts
    # Limit the rounds with several allowed outcomes and the histories that end early. Otherwise a
    # model that allows everything, or gives up, would pass.
    assert counts["open"] <= max(counts["rounds"] / 20, 3)
    assert counts["ended early"] <= max(len(numbers) / 25, 1)


@pytest.mark.slow
@pytest.mark.parametrize("number", NUMBERS[::8])
def test_uninstall_finishes_and_keeps_accounts_groups_and_secrets_after_random_events(number):
    history, rng = random_history(number, WITHOUT), random.Random(number)
    last = [
        ["stop_lldap"],
        ["delete_all", "team-a", "background"],
        ["reconcile", 50],
        ["stop_operator"],
    ]
    steps = history.steps[: rng.randint(len(history.steps) // 3, len(history.steps))]
    assert_uninstall_deletes_nothing(
        history.settings, steps, [s for s in last if rng.random() < 0.6]
    )


def test_uninstall_finishes_when_retained_membership_outlives_user_crd():
    specs = {"red": {}, "ann": {}, "ann-red": {"deletionPolicy": "Retain"}}
    steps = [*(["create", name, spec] for name, spec in specs.items()), ["settle"]]
    assert_uninstall_deletes_nothing(DEFAULTS, steps, [["stop_operator"]])


def assert_uninstall_deletes_nothing(settings, steps, last_steps):
    comparison = Comparison(settings)
    player, observer = comparison.player, comparison.observer
    for step in steps:
        comparison.play(step)
    for step in last_steps:
        player.play(step)
    facts = observer.facts() | observer.logins().facts()
    assert player.uninstall() == []
    lost = facts - observer.facts() - observer.logins().facts()
    assert [fact for fact in lost if fact.endswith(" exists")] == []


def regression(name):
    """Return the pytest parameter for a saved history.

    A history with the key `fails` is an expected failure, and the key's value is the reason.
    """
    reason = REGRESSIONS[name].get("fails")
    marks = [pytest.mark.xfail(reason=reason, strict=True, raises=AssertionError)] if reason else []
    return pytest.param(name, marks=marks)


@pytest.mark.parametrize("name", [regression(name) for name in REGRESSIONS])
@pytest.mark.sampled(every=4)
def test_operator_matches_access_model_on_saved_regression_sequences(name):
    history = History.of(REGRESSIONS[name])
    wrong, comparison = compare(history)
    assert (wrong, comparison.played) == ([], history.steps)


def test_model_comparison_skips_create_steps_in_terminating_namespace():
    name = "a namespace that waits for a paused built-in group goes when the pause ends"
    history = History.of(REGRESSIONS[name])
    waiting = history.steps[:6]
    refused = [["write_secret", "ann-1"], ["create", "red", {}]]
    wrong, comparison = compare(History(history.settings, [*waiting, *refused]))
    assert (wrong, comparison.played) == ([], waiting)


@pytest.mark.slow
def test_fuzzer_reports_short_failing_sequence_when_operator_never_removes_members(monkeypatch):
    monkeypatch.setattr("lldap.Client.remove_user_from_group", lambda *_: None)
    histories = (random_history(number, ["disabled", "expiresAt"]) for number in range(50))
    text = report(next(each for each in histories if compare(each)[0]))
    shrunk = History.of(yaml.safe_load(text))
    assert "# unwanted: " in text
    assert len(shrunk.steps) <= 8
    assert compare(shrunk)[0]
    monkeypatch.undo()
    assert not compare(shrunk)[0]


@pytest.mark.parametrize(
    ("target", "value", "name", "said"),
    [
        (
            "massdeletion.shrinking.FEWEST_OBJECTS",
            4,
            "a mass deletion with a retained object is restored with its uuids and its members",
            "missing: ann exists",
        ),
        (
            "common.namespaces.NamespaceCheck.wait_for_admin",
            lambda *_: None,
            "the deleted object of a protected account waits until it says Retain",
            "gone too early: cyd",
        ),
    ],
    ids=["mass deletion", "protected account"],
)
def test_model_reports_operator_with_another_rule_for_deletions(
    monkeypatch, target, value, name, said
):
    monkeypatch.setattr(f"controller.reconcilers.{target}", value)
    assert said in compare(History.of(REGRESSIONS[name]))[0]


@pytest.mark.parametrize("edit", [{}, {"groups": []}, {"disabled": True}], ids=str)
def test_unpaused_retained_user_is_in_restored_group_only_if_last_spec_grants_membership(edit):
    name = "a paused user that is being deleted with Retain does not rejoin a restored group"
    history = History.of(REGRESSIONS[name])
    comparison, steps = Comparison(history.settings), list(history.steps)
    steps.insert(steps.index(["delete", "bob", "background"]), ["edit", "bob", edit])
    for step in [*steps, ["rest", "bob", ""], ["settle"]]:
        comparison.player.play(step)
    assert ("bob is in green" in comparison.observer.facts()) == (not edit)
