"""What the harness makes of an API server that does not take its writes."""

import pytest

from controller.harness import Resource
from controller.harness.handler import DONE, LATER, fail, progressing
from informers import ConnectionFailed
from tests.support.handlers import FooHandler, HarnessBed
from tests.support.kubebed import FINALIZER, on_write, raw_answer, status_answer

PATCH_TYPED = "failed to create typed patch object: .status.x: field not declared in schema"

REST = (600.0, False, True)  # a rest: terminal
BACK_OFF = (None, True, False)

# What the API server answers to every write of that part: what follows, what is told.
ANSWERS = {
    "403": (status_answer(403, "Forbidden"), BACK_OFF, ["Forbidden"]),
    "401": (status_answer(401, "Unauthorized"), BACK_OFF, ["Forbidden"]),
    "410": (status_answer(410, "Gone"), BACK_OFF, ["KubernetesUnavailable"]),
    "422": (status_answer(422, "Invalid", causes=[{"field": "spec.email"}]), REST, ["InvalidSpec"]),
    "429": (status_answer(429, "TooManyRequests"), BACK_OFF, ["KubernetesUnavailable"]),
    "500": (status_answer(500, "InternalError"), BACK_OFF, ["KubernetesUnavailable"]),
    "500, the CRD is too old": (
        status_answer(500, "InternalError", PATCH_TYPED),
        REST,
        ["UnsupportedServer"],
    ),
    "502 of a proxy": (raw_answer(502, b"<html>"), BACK_OFF, ["KubernetesUnavailable"]),
    "200 and garbage": (raw_answer(200, b"<html>"), BACK_OFF, ["KubernetesUnavailable"]),
    "200 and no object": (raw_answer(200, b"{}"), BACK_OFF, ["KubernetesUnavailable"]),
    "no connection": (ConnectionFailed("refused", sent=False), BACK_OFF, ["KubernetesUnavailable"]),
}
each_answer = pytest.mark.parametrize(
    ("answer", "expected", "told"), list(ANSWERS.values()), ids=list(ANSWERS)
)


@pytest.fixture
def bed():
    return HarnessBed()


def plain(result):
    return result.requeue_after, result.rate_limited, result.terminal


def works(_call):
    return None


@each_answer
def test_a_status_that_is_not_taken(bed, answer, expected, told):
    bed.create()
    bed.transport.before = on_write(answer, part="/status")
    result = bed.run()
    assert plain(result) == expected
    assert result.error is not None
    assert [reason for _, reason, _ in bed.events] == told
    assert bed.get().recorded == {}
    bed.transport.before = works
    bed.run()
    assert bed.shown()[:2] == ("True", "Verified")


@each_answer
def test_a_finalizer_that_is_not_taken_shows_on_the_object(bed, answer, expected, told):
    bed.create()
    bed.transport.before = on_write(answer, part="/alice")
    handler = FooHandler()
    assert plain(bed.run(handler)) == expected
    assert handler.calls == []  # nothing is done that nobody would undo
    assert bed.shown()[:2] == ("False", told[0])
    assert [reason for _, reason, _ in bed.events] == told


def test_a_finalizer_that_does_not_come_off_shows_on_the_object(bed):
    bed.create(finalizers=[FINALIZER])
    bed.delete()
    bed.transport.before = on_write(status_answer(403, "Forbidden"), part="/alice")
    assert plain(bed.run()) == BACK_OFF
    assert bed.shown()[:2] == ("False", "Forbidden")
    bed.transport.before = works
    assert bed.run() == DONE
    assert not bed.exists()


@pytest.mark.parametrize("part", ["/status", "/alice"])
def test_an_object_that_is_gone_is_forgotten_and_no_error(bed, part):
    bed.create()

    def remove(call):
        if call.method == "PATCH" and call.path.endswith(part):
            bed.merge({"metadata": {"finalizers": None}})
            bed.delete()

    bed.transport.before = remove
    assert bed.run() == DONE
    assert bed.events == []


def test_a_conflict_for_ever_is_left_to_the_queue_and_no_error(bed):
    bed.create()
    bed.transport.before = on_write(status_answer(409, "Conflict"), part="/status")
    assert bed.run() == LATER
    assert bed.events == []


@pytest.mark.parametrize(
    ("answer", "events"),
    [(status_answer(500, "InternalError"), 2), (status_answer(409, "Conflict"), 1)],
)
def test_the_objects_own_failure_is_not_lost_when_its_status_is_not_taken(bed, answer, events):
    """Else an lldap that is down would stay unknown while the API server stumbles.

    That somebody else was faster is no failure, and no event.
    """
    bed.create(finalizers=[FINALIZER])
    error = fail("SecretNotFound", "no Secret")
    bed.transport.before = on_write(answer, part="/status")
    result = bed.run(FooHandler(outcome=error))
    assert result.error is error
    assert result.rate_limited  # soon: the object does not say it yet
    assert ("Warning", "SecretNotFound", "no Secret") in bed.events
    assert len(bed.events) == events


def test_a_failure_of_an_object_that_is_gone_is_forgotten(bed):
    resource = bed.create(finalizers=[FINALIZER])
    bed.merge({"metadata": {"finalizers": []}})
    bed.delete()
    assert bed.run(FooHandler(outcome=fail("Refused", "m")), resource) == DONE
    assert bed.events == []


@pytest.mark.parametrize(
    "fault", [status_answer(500, "InternalError"), ConnectionFailed("reset", sent=True)]
)
def test_a_first_fault_of_the_api_server_passes_without_a_word(bed, fault):
    bed.create(finalizers=[FINALIZER])
    bed.transport.before = on_write(fault, part="/status")
    for bed.failures in range(12):
        assert bed.run().rate_limited
    assert len(bed.events) == 3


def test_a_pause_that_the_api_server_asks_for_is_kept(bed):
    bed.create(finalizers=[FINALIZER])
    bed.failures = 0
    busy = raw_answer(429, b"Too many requests", **{"Retry-After": "7"})
    bed.transport.before = on_write(busy, part="/status")
    assert plain(bed.run()) == (7.0, False, False)


def test_a_lost_answer_is_found_out_by_the_next_pass(bed):
    bed.create()

    def lose(_call, _status):
        raise ConnectionFailed("reset", sent=True)

    bed.transport.after = lose
    assert bed.run().rate_limited
    assert bed.get().finalizers == [FINALIZER]
    bed.transport.after = lambda _call, _status: None
    bed.run()
    assert bed.get().finalizers == [FINALIZER]
    assert bed.shown()[:2] == ("True", "Verified")


def test_a_lost_answer_and_a_cache_that_lags_erase_no_field_of_the_status(bed):
    bed.create(finalizers=[FINALIZER])
    cached, resource = bed.get(), bed.get()
    resource.status["managed"] = ["phone"]

    def lose(_call, _status):
        raise ConnectionFailed("reset", sent=True)

    bed.transport.after = lose
    assert bed.run(resource=resource).rate_limited
    bed.transport.after = lambda _call, _status: None
    assert bed.get().recorded["managed"] == ["phone"]
    bed.run(FooHandler(outcome=progressing("Progressing", "later")), cached)
    assert bed.shown() == ("False", "Progressing", "later")
    assert bed.get().recorded["managed"] == ["phone"]


def test_a_status_that_was_not_stored_holds_no_handler_up_and_costs_one_read(bed):
    bed.create(finalizers=[FINALIZER])
    bed.run()
    cached, handler = bed.get().raw, FooHandler(outcome=progressing("Progressing", "later"))

    def refuse(_call):
        raise ConnectionFailed("refused", sent=False)

    bed.transport.before = refuse
    for _ in range(3):
        bed.run(handler, Resource(cached))
    assert handler.calls == ["converge"] * 3
    methods = []
    bed.transport.before = lambda call: methods.append(call.method)
    for _ in range(3):
        bed.run(resource=Resource(cached))
    assert methods == ["GET"]
