"""Taking, keeping and giving back the Lease, on a server that answers as the API server does."""

import pytest

from controller.process.election import new_identity
from controller.process.loop import FOREVER
from informers import DeadlineExceeded
from tests.controller.process.candidates import TIMES, Candidate, LeaseServer, refused
from tests.support.clock import FakeClock

RELEASED = {"holderIdentity": "", "leaseDurationSeconds": 1}


def fails(_do, _timeout):
    raise refused(500, "InternalError")


def passes(do, _timeout):
    return do()


def after(act):
    """Something happens between sending and the server."""

    def fault(do, _timeout):
        act()
        return do()

    return fault


def hangs(clock, *, done=False):
    """No answer within the deadline; `done`: the server did it all the same."""

    def fault(do, timeout):
        if done:
            do()
        clock.advance(timeout)
        raise DeadlineExceeded("no answer", sent=True)

    return fault


def run(clock, candidate, seconds):
    """Let the candidate step for `seconds` as its loop would."""
    end = clock.monotonic() + seconds
    while clock.monotonic() < end:
        clock.advance(min(candidate.step(), end - clock.monotonic()))


@pytest.fixture
def clock():
    return FakeClock()


# --- taking it -----------------------------------------------------------------------------------


def test_the_first_candidate_creates_the_lease_and_lets_old_calls_run_out(clock):
    server = LeaseServer()
    a = Candidate(server, clock)
    assert a.step() == 2.0
    assert server.lease["spec"] == {
        "holderIdentity": "a",
        "leaseDurationSeconds": 15,
        "acquireTime": "2030-01-01T00:00:00.000000Z",
        "renewTime": "2030-01-01T00:00:00.000000Z",
        "leaseTransitions": 0,
    }
    assert a.status == [False, True]
    run(clock, a, 7.9)
    assert not a.may_write()
    run(clock, a, 0.2)
    assert a.may_write()


def test_who_is_certainly_the_first_waits_for_nobody(clock):
    a = Candidate(LeaseServer(), clock, is_first=True)
    a.step()
    assert a.may_write()


@pytest.mark.parametrize("year", [1999, 2099])
@pytest.mark.parametrize(("duration", "waits"), [(15, 15), (60, 60), (None, 15)])
def test_a_record_that_does_not_change_is_taken_after_its_duration(clock, year, duration, waits):
    """The times in it are not compared with the clock."""
    stamp = f"{year}-01-01T00:00:00.000000Z"
    server = LeaseServer(
        holderIdentity="b", leaseDurationSeconds=duration, renewTime=stamp, leaseTransitions=6
    )
    a = Candidate(server, clock)
    run(clock, a, waits - 0.1)
    assert not a.leads
    run(clock, a, 0.2)
    assert a.leads
    assert not a.may_write()
    assert server.lease["spec"]["leaseTransitions"] == 7


def test_a_record_that_changes_is_alive_and_a_label_is_no_sign_of_life(clock):
    server = LeaseServer(holderIdentity="b", leaseDurationSeconds=15)
    a = Candidate(server, clock)
    for time in range(5):
        server.edit(renewTime=str(time))
        run(clock, a, 10.0)
    assert not a.leads
    server.lease["metadata"]["labels"] = {"touched": "yes"}
    server.edit()
    run(clock, a, 6.0)
    assert a.leads
    assert server.lease["metadata"]["labels"] == {"touched": "yes"}, "what others put there stays"


@pytest.mark.parametrize("deleted", [True, False])
def test_a_lease_that_vanishes_is_no_sign_that_its_holder_stopped(clock, deleted):
    server = LeaseServer(holderIdentity="b", leaseDurationSeconds=15)
    a = Candidate(server, clock, is_first=True)
    a.step()
    if deleted:
        server.lease = None
    else:
        server.edit(holderIdentity="")
    clock.advance(14.9)
    a.step()
    assert not a.leads
    clock.advance(0.1)
    a.step()
    assert a.leads
    assert not a.may_write()


@pytest.mark.parametrize(
    "spec",
    [
        {"holderIdentity": None},
        {"holderIdentity": "", "leaseDurationSeconds": 15},
    ],
)
def test_an_emptied_lease_is_taken_but_not_believed_to_be_released(clock, spec):
    a = Candidate(LeaseServer(**spec), clock)
    a.step()
    assert a.leads
    assert not a.may_write()


def test_taking_with_an_unknown_outcome_is_seen_at_the_next_look(clock):
    server = LeaseServer(**RELEASED)
    a = Candidate(server, clock)
    a.faults.extend([passes, hangs(clock, done=True)])
    a.step()
    assert not a.leads
    a.step()
    assert a.leads
    assert not a.may_write(), "nobody knows any more who was there before"


def test_a_restarted_pod_waits_for_the_lease_of_its_namesake(clock):
    server = LeaseServer()
    old, new = (Candidate(server, clock, new_identity("pod-0")) for _ in range(2))
    assert old.name.startswith("pod-0_")
    old.step()
    run(clock, new, 14.0)
    assert not new.leads


def test_a_candidate_asks_once_in_a_retry_period_with_jitter(clock):
    server = LeaseServer()
    a, b = Candidate(server, clock, "a"), Candidate(server, clock, "b")
    a.step()
    server.calls.clear()
    waits = [b.step() for _ in range(100)]
    b.broken = fails
    waits += [b.step() for _ in range(100)]
    assert server.calls == [("b", "GET")] * 200
    assert 2.0 <= min(waits) < 2.2
    assert 4.2 < max(waits) < 4.4


# --- keeping it ----------------------------------------------------------------------------------


@pytest.fixture
def server():
    return LeaseServer(**RELEASED)


@pytest.fixture
def leader(server, clock):
    """It found a release, so it may write at once."""
    a = Candidate(server, clock)
    a.step()
    assert a.may_write()
    clock.advance(2.0)
    server.calls.clear()
    return a


def test_renewing_is_one_put_that_changes_only_the_time(leader, server):
    before = dict(server.lease["spec"])
    assert leader.step() == 2.0
    assert server.calls == [("a", "PUT")]
    assert server.lease["spec"] == {**before, "renewTime": "2030-01-01T00:00:02.000000Z"}


@pytest.mark.parametrize(
    ("age", "timeout", "may"),
    [(0.0, 14.0, True), (0.0, 14.1, False), (6.0, 8.0, True), (6.1, 8.0, False), (14.0, 0, True)],
)
def test_no_call_may_outlive_the_lease(leader, clock, age, timeout, may):
    """The lease counts from before the renewal was sent, however late the answer comes."""
    leader.faults.append(lambda do, _timeout: (do(), clock.advance(age))[0])
    leader.step()
    if age < TIMES.renew:
        assert leader.may_write(timeout) is may


def test_failed_renewals_are_tried_again_until_the_deadline(leader, server, clock):
    leader.broken = fails
    run(clock, leader, 7.9)
    assert len(server.calls) == 4
    assert leader.leads
    run(clock, leader, 0.2)
    assert len(leader.lost) == 1
    assert leader.status == [False, True, False]
    assert leader.step() == FOREVER
    assert not leader.may_write(0.0)


def test_a_call_that_hangs_costs_no_more_than_the_deadline(leader, clock):
    leader.timeouts.clear()
    leader.broken = hangs(clock)
    run(clock, leader, 20.0)
    assert leader.timeouts == [5.0, 1.0]
    assert len(leader.lost) == 1


def test_another_holder_is_a_loss(leader, server):
    server.edit(holderIdentity="b")
    leader.step()
    leader.step()
    assert leader.lost == ["b holds it"]
    assert server.lease["spec"]["holderIdentity"] == "b"


@pytest.mark.parametrize("edit", ["labelled", "emptied", "deleted"])
def test_a_leader_puts_right_what_others_did_to_its_lease(leader, server, clock, edit):
    if edit == "deleted":
        server.lease = None
    else:
        server.edit(**{"emptied": {"holderIdentity": ""}, "labelled": {"strategy": "x"}}[edit])
    run(clock, leader, 4.0)
    assert server.lease["spec"]["holderIdentity"] == "a"
    assert leader.lost == []
    assert leader.slow_paths == 1


@pytest.mark.parametrize(
    "answer", [{"metadata": {}, "spec": {}}, {"metadata": {"resourceVersion": "1"}, "spec": {}}]
)
def test_an_answer_that_does_not_show_the_renewal_is_none(leader, clock, answer):
    leader.faults.append(lambda _do, _timeout: answer)
    leader.step()
    assert leader.elector.term.renewed_at == clock.monotonic() - 2.0


def test_liveness_fails_only_for_a_leader_whose_lease_is_over(leader, clock):
    clock.advance(13.0)
    assert leader.elector.check() is None
    clock.advance(0.1)
    assert "has not been renewed" in str(leader.elector.check())


# --- giving it back ------------------------------------------------------------------------------


def test_a_lease_that_is_given_back_is_taken_at_once(leader, server, clock):
    seen = []
    leader.faults.append(after(lambda: seen.append(leader.may_write())))
    leader.elector.release()
    assert seen == [False]
    assert server.lease["spec"] == {
        "holderIdentity": "",
        "leaseDurationSeconds": 1,
        "acquireTime": "2030-01-01T00:00:02.000000Z",
        "renewTime": "2030-01-01T00:00:02.000000Z",
        "leaseTransitions": 1,
    }
    assert leader.step() == FOREVER
    b = Candidate(server, clock, "b")
    b.step()
    assert b.may_write()


def test_a_lease_whose_taking_was_not_answered_is_given_back_too(server, clock):
    a = Candidate(server, clock)
    a.faults.extend([passes, hangs(clock, done=True)])
    a.step()
    a.elector.release()
    assert server.lease["spec"]["holderIdentity"] == ""


def test_a_lease_that_was_lost_or_is_another_ones_is_not_given_back(leader, server, clock):
    b = Candidate(server, clock, "b")
    b.step()
    b.elector.release()
    assert server.lease["spec"]["holderIdentity"] == "a"
    clock.advance(TIMES.renew)
    leader.step()
    server.calls.clear()
    leader.elector.release()
    assert server.calls == [], "its work may not have ended"


def test_a_release_that_fails_does_not_raise(leader, caplog):
    leader.broken = fails
    leader.elector.release()
    assert "was not released" in caplog.text
