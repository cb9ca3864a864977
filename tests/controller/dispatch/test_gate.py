"""The gate: when it closes, who waits, when it asks, and what it says."""

import logging
import random

import pytest

from controller.dispatch.gate import CHECK_SECONDS, PROBE_SECONDS, Gate
from controller.harness.handler import UNTIL_WOKEN, ReasonedError, fail
from tests.support.clock import FakeClock

ALICE, BOB = ("LldapUser", "a/alice"), ("LldapUser", "a/bob")
DOWN = fail("LldapUnavailable", "lldap does not answer")


class Lldap:
    """What a gate asks, and what it says."""

    def __init__(self):
        self.clock = FakeClock()
        self.asked = []
        self.error = None
        self.woken = []
        self.opened = 0
        self.gate = Gate(
            lambda: self._answer("probe"),
            lambda: self._answer("check"),
            explain=self._explain,
            opened=self._opened,
            clock=self.clock,
            random=random.Random(1),
        )

    def _answer(self, what):
        self.asked.append(what)
        if self.error is not None:
            raise self.error

    def _explain(self, error):
        if isinstance(error, ReasonedError):
            return error
        unknown = fail("LldapUnavailable", "unknown")
        unknown.__cause__ = error
        return unknown

    def _opened(self, keys):
        assert self.gate.is_open
        self.opened += 1
        self.woken = sorted(keys)

    def open(self):
        self.error = None
        self.gate.step()
        assert self.gate.is_open
        self.asked.clear()


@pytest.fixture
def lldap():
    return Lldap()


def refused(gate, key=ALICE):
    with pytest.raises(ReasonedError) as raised:
        gate.check(key)
    return raised.value


def test_it_is_closed_until_the_first_good_probe(lldap):
    assert not lldap.gate.is_open
    assert refused(lldap.gate).reason == "LldapUnavailable"
    before = lldap.gate.probed
    lldap.open()
    assert (before, lldap.gate.probed) == (False, True)
    lldap.gate.check(ALICE)


def test_who_is_turned_away_waits_to_be_woken_and_for_nothing_else(lldap):
    error = refused(lldap.gate)
    assert error.after == UNTIL_WOKEN
    assert lldap.gate.wait(BOB)
    lldap.gate.step()
    assert lldap.woken == [ALICE, BOB]
    assert not lldap.gate.wait(BOB)
    lldap.gate.close(DOWN)
    lldap.gate.step()
    assert lldap.woken == []


def test_one_probe_every_one_to_five_seconds(lldap):
    lldap.error = DOWN
    waits = []
    for _ in range(200):
        waits.append(lldap.gate.step())
        lldap.clock.advance(waits[-1])
    assert PROBE_SECONDS[0] <= min(waits) < 1.5
    assert 4.5 < max(waits) <= PROBE_SECONDS[1]
    assert lldap.asked == ["probe"] * 200


def test_it_looks_again_at_once_unless_the_connection_comes_and_goes(lldap):
    lldap.gate.on_close(lldap.gate.step)
    lldap.open()
    lldap.clock.advance(CHECK_SECONDS)
    lldap.gate.close(DOWN)
    assert lldap.gate.is_open
    for _ in range(60):
        lldap.gate.close(DOWN)
    assert lldap.asked == ["probe"]
    assert lldap.gate.step() == CHECK_SECONDS


def test_while_open_the_rights_are_looked_at_now_and_then_and_nobody_is_told(lldap):
    lldap.open()
    lldap.clock.advance(CHECK_SECONDS - 1)
    assert lldap.gate.step() == 1
    assert lldap.asked == []
    lldap.clock.advance(1)
    assert lldap.gate.step() == CHECK_SECONDS
    assert lldap.asked == ["check"]
    assert lldap.opened == 1  # nothing was read anew, nothing is compared


def test_it_closes_when_the_rights_are_gone(lldap):
    lldap.open()
    lldap.clock.advance(CHECK_SECONDS)
    lldap.error = fail("Forbidden", "not in lldap_admin")
    lldap.gate.step()
    assert refused(lldap.gate).reason == "Forbidden"
    lldap.error = None
    lldap.gate.step()
    assert lldap.asked == ["check", "probe"]
    assert lldap.woken == [ALICE]


# --- words ---------------------------------------------------------------------------------------


def test_it_says_once_that_work_stops_and_once_that_it_goes_on(lldap, caplog):
    caplog.set_level(logging.INFO)
    lldap.open()
    lldap.error = DOWN
    for _ in range(20):
        lldap.gate.close(DOWN)
        lldap.gate.step()
    lldap.open()
    assert [record.getMessage() for record in caplog.records] == [
        "lldap can be used; objects that waited: 0",
        "lldap cannot be used: LldapUnavailable: lldap does not answer",
        "lldap can be used; objects that waited: 0",
    ]


def test_an_error_that_nobody_expects_is_logged_whole_and_closes(lldap, caplog):
    lldap.error = KeyError("x")
    lldap.gate.step()
    lldap.gate.step()
    assert not lldap.gate.is_open
    traces = [record.exc_info for record in caplog.records]
    assert len(traces) == 1
    assert traces[0] is not None
    assert traces[0][1] is lldap.error
