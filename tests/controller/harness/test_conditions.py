"""Tests for setting conditions, and for truncating and comparing their messages."""

import datetime
import uuid
from dataclasses import dataclass, field

import pytest
from hypothesis import given
from hypothesis import strategies as st

from controller.api import READY
from controller.harness import (
    Object,
    bounded,
    find,
    quoted,
    same_words,
    set_condition,
)
from controller.harness.conditions import escape_controls

START = datetime.datetime(2030, 1, 1, tzinfo=datetime.UTC)


@dataclass
class Thing:
    """A stand-in for Resource with the fields that `set_condition` needs, and a fake clock."""

    status: Object = field(default_factory=dict)
    generation: int = 1
    moment: datetime.datetime = START

    def now(self):
        return self.moment

    def pass_seconds(self, seconds):
        self.moment += datetime.timedelta(seconds=seconds)

    def ready(self):
        return find(self.status, READY)


# --- message truncation --------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("", ""),
        ("short", "short"),
        ("a" * 512, "a" * 512),
        ("a" * 400 + "b" * 170, "a" * 339 + "…" + "b" * 170),
        ("ü" * 256, "ü" * 256),
        # A cut after 339 bytes would split a two-byte character.
        ("ü" * 257, "ü" * 169 + "…" + "ü" * 85),
        ("a" + "€" * 171, "a" + "€" * 112 + "…" + "€" * 56),
        ("\N{GRINNING FACE}" * 200, "\N{GRINNING FACE}" * 84 + "…" + "\N{GRINNING FACE}" * 42),
        ("lone \udcff surrogate", "lone ? surrogate"),
    ],
)
def test_bounded_truncates_long_message_at_character_boundary(text, expected):
    assert bounded(text) == expected


@given(st.text(st.characters(exclude_characters="“")), st.integers(min_value=3, max_value=600))
def test_bounded_keeps_start_and_end_of_any_text_within_byte_limit(text, limit):
    cut = bounded(text, limit)
    assert len(cut.encode()) <= limit
    whole = escape_controls(text).encode(errors="replace").decode()
    splits = [(cut[:n], cut[n + 1 :]) for n, letter in enumerate(cut) if letter == "…"]
    assert cut == whole or any(whole.startswith(a) and whole.endswith(b) for a, b in splits)


COMMAND = f"`kubectl annotate lldapuser kim {'x' * 150}=1. 2`"


@pytest.mark.parametrize("stop", [". ", ", "])
def test_bounded_keeps_a_command_whole_or_leaves_it_out(stop):
    for before in range(0, 600, 7):
        for after in range(0, 600, 37):
            cut = bounded(f"{'a' * before}{stop}Run {COMMAND} {'b' * after}")
            assert len(cut.encode()) <= 512
            assert "`" not in cut.replace(COMMAND, "")


@pytest.mark.parametrize("stop", [". ", ", "])
def test_bounded_closes_a_quotation_that_it_cuts(stop):
    for before in range(100, 520):
        cut = bounded(f"{'a' * before}: “{'q' * 240}”{stop}{'b' * 200}")
        assert len(cut.encode()) <= 512
        assert cut.count("“") == cut.count("”")


def test_bounded_cuts_a_long_cause_and_keeps_the_sentences_of_the_remedy():
    remedy = f"Choose another name. Otherwise run {COMMAND}"
    assert bounded(f"{'a' * 400} is taken. {remedy}").endswith(f"a… {remedy}")


# --- setting a condition -------------------------------------------------------------------------


def test_set_condition_fills_in_all_condition_fields():
    thing = Thing(generation=7)
    set_condition(thing, READY, "True", "Verified", "it is there", now=thing.now)
    assert thing.status["conditions"] == [
        {
            "type": READY,
            "status": "True",
            "reason": "Verified",
            "message": "it is there",
            "observedGeneration": 7,
            "lastTransitionTime": "2030-01-01T00:00:00Z",
        }
    ]


def test_set_condition_keeps_other_conditions_and_does_not_mutate_list():
    foreign = {"type": "Audited", "status": "True", "reason": "Fine", "message": "by hand"}
    shared = [foreign]
    thing = Thing({"conditions": shared})
    set_condition(thing, READY, "True", "Verified", "yes", now=thing.now)
    set_condition(thing, READY, "False", "Conflict", "no", now=thing.now)
    assert shared == [foreign]
    assert [c["type"] for c in thing.status["conditions"]] == ["Audited", READY]
    assert thing.status["conditions"][0] is foreign


# --- updating a condition ------------------------------------------------------------------------


def test_set_condition_changes_nothing_when_condition_is_identical():
    thing = Thing()
    set_condition(thing, READY, "True", "Verified", "yes", now=thing.now)
    before = thing.status["conditions"]
    thing.pass_seconds(3600)
    set_condition(thing, READY, "True", "Verified", "yes", now=thing.now)
    assert thing.status["conditions"] is before


STATES = st.tuples(
    st.sampled_from(["True", "False", "Unknown"]),
    st.sampled_from(["Verified", "Conflict"]),
    st.sampled_from(["one", "two", quoted("request 1"), quoted("request 2")]),
    st.integers(min_value=1, max_value=3),
)


@given(st.lists(STATES, max_size=20))
def test_last_transition_time_changes_only_when_condition_status_changes(states):
    thing = Thing()
    last, since = "", ""
    for value, reason, message, generation in states:
        thing.pass_seconds(1)
        thing.generation = generation
        if value != last:
            last, since = value, thing.now().strftime("%Y-%m-%dT%H:%M:%SZ")
        set_condition(thing, READY, value, reason, message, now=thing.now)
        shown = thing.ready()
        assert (shown["status"], shown["reason"]) == (value, reason)
        assert shown["observedGeneration"] == generation
        assert shown["lastTransitionTime"] == since
        assert same_words(shown["message"], message)
        assert len(thing.status["conditions"]) == 1


# --- quoted server messages ----------------------------------------------------------------------


@pytest.mark.parametrize(
    ("one", "other"),
    [
        ("request 4711 failed", "request 12 failed"),
        (f"trace {uuid.UUID(int=1)}", f"trace {uuid.UUID(int=2**100)}"),
        ("at 2030-01-01T00:00:00Z", "at 2030-01-02T11:22:33.456Z"),
        ("<object at 0x7f00dead>", "<object at 0x55aa1234>"),
        ("id=deadbeefcafe gone", "id=abcdefabcdef gone"),
        ("x" * 150 + " tail", "x" * 150 + " other tail"),
    ],
)
def test_same_words_ignores_ids_and_timestamps_in_quoted_server_text(one, other):
    said = [f"lldap refused the change: {quoted(text)}" for text in (one, other)]
    assert same_words(*said)


@pytest.mark.parametrize(
    ("one", "other"),
    [
        # Digits are significant outside a quotation, because they may be part of a name.
        ("user alice1 has it", "user alice2 has it"),
        (f"bob: {quoted('no')}", f"bob2: {quoted('no')}"),
        (quoted("disk full"), quoted("disk gone")),
        ("", quoted("")),
    ],
)
def test_same_words_is_false_when_names_or_wording_differ(one, other):
    assert not same_words(one, other)


def test_same_words_ignores_ids_in_truncated_server_text():
    long = "reason " * 100
    said = [bounded(f"refused: {quoted(f'{number} {long}')}") for number in (1, 22)]
    assert said[0] != said[1]
    assert same_words(*said)


def test_set_condition_keeps_old_message_when_only_request_id_differs():
    thing = Thing()
    set_condition(thing, READY, "False", "Refused", quoted("request 1"), now=thing.now)
    before = thing.status["conditions"]
    set_condition(thing, READY, "False", "Refused", quoted("request 2"), now=thing.now)
    assert thing.status["conditions"] is before
    set_condition(thing, READY, "False", "Refused", quoted("timeout 2"), now=thing.now)
    assert thing.ready()["message"] == "“timeout 2”"


@given(st.text())
def test_quoted_wraps_any_text_in_exactly_one_pair_of_quotation_marks(text):
    shown = quoted(text)
    assert shown.count("“") == shown.count("”") == 1
    assert shown.startswith("“")
    assert shown.endswith("”")
