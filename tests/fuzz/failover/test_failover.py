"""Failovers, five or as many as `make failover` asks for, and the history that judges them."""

import os
import random
from itertools import cycle, islice

import pytest

from tests.fuzz.failover.bed import FAKETIME, failover_bed
from tests.fuzz.failover.drill import Drill
from tests.fuzz.failover.faults import CLOCK_STEPS, FAULTS, NO_FAKETIME
from tests.fuzz.failover.history import Holder, Write, idle_leaders, terms, violations

SEED = int(os.environ.get("SEED", "7"))
COUNT = int(os.environ.get("FAILOVERS", len(FAULTS)))


@pytest.mark.slow
@pytest.mark.timeout(180 * COUNT)
def test_after_a_failover_no_write_begins_in_anothers_term(tmp_path):
    with failover_bed(tmp_path, random.Random(SEED)) as bed:
        drill = Drill(bed)
        for number, fault in enumerate(islice(cycle(FAULTS), COUNT), 1):
            print(f"{number:4} {drill.run(fault)}")
        print(f"{len(terms(bed.holders))} terms, {len(bed.writes)} writes")
        assert violations(bed.holders, bed.writes) == []
        assert idle_leaders(bed.holders, bed.writes, drill.disturbed) == []
        assert len(terms(bed.holders)) >= COUNT
        changes = {write.what for write in bed.writes}
        assert "updateUser" in changes
        assert any(what.startswith("PATCH ") for what in changes)


@pytest.mark.slow
def test_wall_clocks_that_jump_move_no_lease(tmp_path):
    if FAKETIME is None:
        pytest.skip(NO_FAKETIME)
    with failover_bed(tmp_path, random.Random(SEED), steppable=True) as bed:
        assert Drill(bed).run(CLOCK_STEPS).fault == CLOCK_STEPS.name
        assert violations(bed.holders, bed.writes) == []


HOLDERS = [Holder(1.0, "a"), Holder(2.0, "a"), Holder(5.0, "b"), Holder(7.0, ""), Holder(8.0, "a")]


@pytest.mark.parametrize(
    ("at", "replica", "says"),
    [
        (0.5, "a", "a w, 0.000 s into the term of nobody"),
        (5.0, "a", "a w, 0.000 s into the term of b"),
        (4.5, "b", "b w, 3.500 s into the term of a"),
        (7.5, "b", "b w, 0.500 s into the term of nobody"),
        (8.5, "b", "b w, 0.500 s into the term of a"),
    ],
)
def test_a_write_in_anothers_term_is_one(at, replica, says):
    own = [Write(at, who, "w") for at, who in ((1.0, "a"), (4.9, "a"), (5.0, "b"), (99.0, "a"))]
    assert violations(HOLDERS, [*own, Write(at, replica, "w")]) == [says]


@pytest.mark.parametrize(
    ("disturbed", "idle"), [([], ["b"]), ([(1.0, 4.0), (7.5, 9.0)], ["b"]), ([(4.0, 6.0)], [])]
)
def test_only_a_round_that_was_repeated_in_its_term_excuses_an_idle_leader(disturbed, idle):
    assert idle_leaders(HOLDERS, [Write(2.0, "a", "w")], disturbed) == idle
