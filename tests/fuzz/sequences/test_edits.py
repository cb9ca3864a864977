"""Tests that lldap's final state depends only on the current specs, not on earlier edits."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.fuzz.sequences.objects import (
    Edit,
    apply,
    edits,
    ends,
    examples,
    new_bed,
    no_timeout_if_many,
    standing,
)

pytestmark = no_timeout_if_many

# Each move is an edit, the seconds to wait after it, and whether the operator restarts.
MOVES = st.lists(
    st.tuples(edits(), st.sampled_from((0, 0, 0, 3, 40)), st.sampled_from((False, False, True))),
    max_size=8,
)


def bring_about(bed, last):
    for edit in last:
        apply(bed, edit)
    bed.run(60, step=10)
    bed.run(700, step=100)


def states(bed, last):
    """Return the Ready status, the Ready reason and `status.managed` of each remaining object."""
    found = {}
    for edit in last:
        if edit.spec is not None:
            managed = bed.get(edit.kind, edit.name)["status"].get("managed")
            found[edit.name] = (*bed.ready(edit.kind, edit.name), managed)
    return found


def end_as_the_last(before, last):
    """Assert that the edits `before` and then `last` give the same result as `last` alone.

    Afterwards, even a restarted operator must write nothing more to lldap.
    """
    edited, fresh = new_bed(), new_bed()
    for edit, seconds, restarts in before:
        apply(edited, edit)
        if restarts:
            edited.step()
            edited.start()
        edited.run(seconds, step=max(1.0, seconds / 4))
    bring_about(edited, last)
    bring_about(fresh, last)
    assert standing(edited) == standing(fresh)
    ready = states(edited, last).values()
    assert {state[:2] for state in ready} <= {("True", "Verified"), ("False", "Conflict")}
    assert sorted(map(str, ready)) == sorted(map(str, states(fresh, last).values()))
    edited.clear_logs()
    edited.start()
    edited.run(1400, step=350)
    assert edited.mutations() == []


def are_undone(good, bad):
    """Assert that applying the `good` specs again undoes the edit `bad`.

    While the edit is in effect, the other users and groups must stay Ready.
    """
    bed = new_bed()
    bring_about(bed, good)
    before, ready = standing(bed), states(bed, good)
    apply(bed, bad)
    bed.run(60, step=10)
    others = [e for e in good if e.kind in {"LldapUser", "LldapGroup"} and e.name != bad.name]
    assert {state[0] for state in states(bed, others).values()} == {"True"}
    bring_about(bed, good)
    assert standing(bed) == before
    assert sorted(map(str, states(bed, good).values())) == sorted(map(str, ready.values()))


@pytest.mark.slow
def test_random_edits_give_same_result_as_applying_only_final_specs():
    examples(25)(given(MOVES, ends())(end_as_the_last))()


@pytest.mark.slow
def test_reapplying_previous_specs_undoes_any_random_edit():
    examples(25)(given(ends(), edits())(are_undone))()


def group(name, display_name, attributes=None):
    spec = {"displayName": display_name, "deletionPolicy": "Delete", "attributes": attributes}
    return Edit("LldapGroup", name, spec)


def test_group_keeps_no_old_attributes_when_spec_is_edited_during_creation():
    """The operator must remember a group that it created, even if the status was not written.

    A reconcile writes no status if the object was edited in the meantime.
    """
    wrong, empty = [{"name": "text", "value": ["a", "b"]}], [{"name": "numbers", "value": []}]
    alice = {"username": "alice", "email": "a@example.org", "passwordPolicy": "Ignore"}
    last = [
        Edit("LldapUser", "alice", alice),
        group("one", "Red"),
        group("two", "Blue"),
        Edit("LldapMembership", "first", {"userName": "alice", "groupName": "Red"}),
        Edit("LldapMembership", "second", {"userName": "alice", "groupName": "Blue"}),
    ]
    before = [(group("one", "Blue", wrong), 0, False), (group("two", "Blue", empty), 0, False)]
    end_as_the_last(before, last)


def test_group_loses_attributes_of_previous_owner_after_hand_over():
    moment = [{"name": "moment", "value": ["2024-05-01T12:00:00+02:00"]}]
    wrong = [{"name": "number", "value": ["1e3"]}]
    before = [group("two", "Blue", moment), group("one", "Blue", wrong)]
    before = [(edit, 0, False) for edit in (*before, Edit("LldapGroup", "two", None))]
    end_as_the_last(before, [group("one", "Red"), group("two", "Blue")])
