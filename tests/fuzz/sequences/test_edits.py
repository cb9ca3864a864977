"""However objects were edited before, what counts is what they say now."""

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

# An edit, the seconds that pass after it, and whether the operator is started anew then.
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
    """Status and reason of Ready, and what is recorded as set by the object."""
    found = {}
    for edit in last:
        if edit.spec is not None:
            managed = bed.get(edit.kind, edit.name)["status"].get("managed")
            found[edit.name] = (*bed.ready(edit.kind, edit.name), managed)
    return found


def end_as_the_last(before, last):
    """And then nothing is written any more, also by another operator."""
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
    """By the edit before, and meanwhile the others are well."""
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
def test_any_edits_end_as_if_there_had_been_only_the_last():
    examples(25)(given(MOVES, ends())(end_as_the_last))()


@pytest.mark.slow
def test_any_edit_is_undone_by_the_one_before():
    examples(25)(given(ends(), edits())(are_undone))()


def group(name, display_name, attributes=None):
    spec = {"displayName": display_name, "deletionPolicy": "Delete", "attributes": attributes}
    return Edit("LldapGroup", name, spec)


def test_what_was_created_while_it_was_edited_keeps_nothing_of_the_old_spec():
    """The status of a pass that was overtaken is not written: what it created has to be known."""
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


def test_what_is_handed_over_keeps_nothing_that_only_the_former_object_declared():
    moment = [{"name": "moment", "value": ["2024-05-01T12:00:00+02:00"]}]
    wrong = [{"name": "number", "value": ["1e3"]}]
    before = [group("two", "Blue", moment), group("one", "Blue", wrong)]
    before = [(edit, 0, False) for edit in (*before, Edit("LldapGroup", "two", None))]
    end_as_the_last(before, [group("one", "Red"), group("two", "Blue")])
