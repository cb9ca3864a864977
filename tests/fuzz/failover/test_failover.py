"""Tests failovers between two replicas, and the checks in history.py that judge them.

Each fault in `FAULTS` runs once, but a plain `make test` normally stops after the first one.
`make failover` runs many more failovers.
"""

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
@pytest.mark.short
def test_replicas_write_only_while_holding_lease_during_failovers(tmp_path, pytestconfig):
    is_short = pytestconfig.getoption("short")
    count = COUNT
    with failover_bed(tmp_path, random.Random(SEED)) as bed:
        drill = Drill(bed)
        for number, fault in enumerate(islice(cycle(FAULTS), COUNT), 1):
            print(f"{number:4} {drill.run(fault)}")
            # On a slow machine, the first failover can end before a replica has updated a user.
            if is_short and any(write.what == "updateUser" for write in bed.writes):
                count = number
                break
        print(f"{len(terms(bed.holders))} terms, {len(bed.writes)} writes")
        assert violations(bed.holders, bed.writes) == []
        assert idle_leaders(bed.holders, bed.writes, drill.disturbed) == []
        assert len(terms(bed.holders)) >= count
        changes = {write.what for write in bed.writes}
        assert "updateUser" in changes
        assert any(what.startswith("PATCH ") for what in changes)


@pytest.mark.slow
def test_leader_keeps_lease_when_wall_clocks_jump(tmp_path):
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
def test_violations_reports_write_by_replica_that_does_not_hold_lease(at, replica, says):
    own = [Write(at, who, "w") for at, who in ((1.0, "a"), (4.9, "a"), (5.0, "b"), (99.0, "a"))]
    assert violations(HOLDERS, [*own, Write(at, replica, "w")]) == [says]


@pytest.mark.parametrize(
    ("disturbed", "idle"), [([], ["b"]), ([(1.0, 4.0), (7.5, 9.0)], ["b"]), ([(4.0, 6.0)], [])]
)
def test_idle_leaders_reports_leader_without_writes_unless_term_overlaps_retried_failover(
    disturbed, idle
):
    assert idle_leaders(HOLDERS, [Write(2.0, "a", "w")], disturbed) == idle
