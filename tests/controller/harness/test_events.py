"""Tests for how `EventRecorder` logs, deduplicates, sends and retries Kubernetes events."""

import logging
import random
from collections import Counter, deque

import pytest

from controller.harness import Resource, events
from controller.harness.events import EVENTS_A_SECOND, MAX_UNSENT
from controller.telemetry.events import EventRecorder
from informers import ApiClientTransport, DeadlineExceeded, RestClient, StatusError
from tests.support.clock import FakeClock


def user(name="alice"):
    metadata = {"name": name, "namespace": "team-a", "uid": f"uid-{name}", "resourceVersion": "7"}
    return Resource({"kind": "LldapUser", "metadata": metadata, "spec": {}})


def refused(code, reason):
    return StatusError(code, reason, "no", body_is_status=True)


class Setting:
    """An EventRecorder and a fake API server that stores its events.

    Each request consumes one entry of `faults` and raises it, unless the entry is None.
    """

    def __init__(self):
        self.clock = FakeClock()
        self.stored = {}
        self.calls = 0
        self.may_patch = True
        self.faults = deque()
        self.counts = Counter()
        self.recorder = EventRecorder(
            self,
            clock=self.clock,
            rng=random.Random(1),
            instance="operator-0",
            count=lambda outcome: self.counts.update([outcome]),
        )

    def post(self, path, body):
        self.calls += 1
        assert path == "/apis/events.k8s.io/v1/namespaces/team-a/events"
        fault = self.faults.popleft() if self.faults else None
        if isinstance(fault, StatusError):
            raise fault
        if body["metadata"]["name"] in self.stored:
            raise refused(409, "AlreadyExists")
        self.stored[body["metadata"]["name"]] = body
        # Simulate a response that is lost after the event has been stored.
        if fault is not None:
            raise fault
        return {}

    def patch(self, path, body, *, content_type):
        self.calls += 1
        name = path.rpartition("/")[2]
        if self.faults:
            raise self.faults.popleft()
        if not self.may_patch:
            raise refused(403, "Forbidden")
        if name not in self.stored:
            raise refused(404, "NotFound")
        self.stored[name] = self.stored[name] | body

    def series(self):
        return [each.get("series", {}).get("count", 1) for each in self.stored.values()]

    def run(self, seconds):
        end = self.clock.monotonic() + seconds
        while self.clock.monotonic() < end:
            self.clock.advance(self.recorder.step())


@pytest.fixture
def s():
    return Setting()


def test_recorder_posts_event_with_all_required_fields_and_logs_it(s, caplog):
    caplog.set_level(logging.INFO)
    s.recorder.normal(user(), "Created", "user alice")
    assert s.calls == 0, "nothing is sent by the caller"
    s.run(1)

    (event,) = s.stored.values()
    assert event == {
        "apiVersion": "events.k8s.io/v1",
        "kind": "Event",
        "metadata": {"name": "uid-alice.6ba1694472000.2265b1f5", "namespace": "team-a"},
        "eventTime": "2030-01-01T00:00:00.000000Z",
        "reportingController": "lldap-operator",
        "reportingInstance": "operator-0",
        "action": "Created",
        "reason": "Created",
        "type": "Normal",
        "note": "user alice",
        "regarding": {
            "apiVersion": "lldap-operator.lukidoescode.com/v1alpha1",
            "kind": "LldapUser",
            "namespace": "team-a",
            "name": "alice",
            "uid": "uid-alice",
            "resourceVersion": "7",
        },
    }
    assert s.counts == {"created": 1}
    (line,) = caplog.records
    assert line.getMessage() == "LldapUser team-a/alice: user alice"
    about = {"kind": "LldapUser", "namespace": "team-a", "name": "alice", "reason": "Created"}
    assert line.fields == about


def test_repeated_warning_is_logged_once_every_ten_minutes(s, caplog):
    for _ in range(59):
        for name in ("alice", "bob"):
            s.recorder.warning(user(name), "Conflict", "held by another")
            s.recorder.warning(user(name), "Forbidden", "not allowed")
        s.run(10)
    assert len(s.stored) == len(caplog.records) == 4
    s.run(20)
    s.recorder.warning(user(), "Conflict", "held by another")
    assert len(caplog.records) == 5


def test_alternating_warning_and_normal_events_are_all_posted_without_patch_permission(s):
    s.may_patch = False
    for _ in range(2):
        s.recorder.warning(user(), "Conflict", "held by another")
        s.recorder.normal(user(), "Updated", "user alice: email")
    s.run(11)
    assert [event["type"] for event in s.stored.values()] == ["Warning", "Normal"] * 2


def test_warning_deduplication_forgets_oldest_object_beyond_max_warned(s, caplog, monkeypatch):
    monkeypatch.setattr(events, "MAX_WARNED", 2)
    for name in ("a", "b", "c", "b", "a"):
        s.recorder.warning(user(name), "Conflict", "held")
    said = [record.getMessage() for record in caplog.records]
    assert said == [f"LldapUser team-a/{name}: held" for name in ("a", "b", "c", "a")]


def test_event_names_sort_in_chronological_order(s):
    for number in range(20):
        s.recorder.normal(user(), "Updated", f"{number:02}")
        s.clock.advance(0.001)
    s.run(2)
    assert [s.stored[name]["note"] for name in sorted(s.stored)] == [f"{n:02}" for n in range(20)]


def test_event_burst_is_rate_limited_and_full_queue_drops_oldest_event(s):
    for number in range(MAX_UNSENT + 1):
        s.recorder.normal(user(f"user-{number}"), "Created", "made")
    assert s.counts == {"dropped": 1}
    s.run(10)
    assert len(s.stored) == pytest.approx(10 * EVENTS_A_SECOND, abs=1)
    assert not any(name.startswith("uid-user-0.") for name in s.stored), "the oldest was lost"


def test_event_is_not_duplicated_after_lost_response(s):
    s.faults.append(DeadlineExceeded("no answer", sent=True))
    s.recorder.normal(user(), "Created", "made")
    s.run(10)
    assert s.calls == 2
    assert len(s.stored) == 1
    assert s.counts == {"created": 1}


def test_events_are_retried_until_api_server_stops_returning_429(s):
    s.faults.extend([refused(429, "TooManyRequests")] * 100)
    for name in ("alice", "bob"):
        s.recorder.normal(user(name), "Created", "made")
    s.run(490)
    assert (s.calls, s.counts) == (98, {})
    s.run(20)
    assert s.counts == {"created": 2}


def test_event_is_abandoned_after_one_hour_of_retries(s):
    s.faults.extend([refused(429, "TooManyRequests")] * 1000)
    s.recorder.normal(user(), "Created", "made")
    s.run(2 * 3600)
    assert s.calls == pytest.approx(3600 / 5, abs=1)
    assert s.counts == {"failed": 1}


def test_forbidden_event_counts_as_failed_and_does_not_block_next_event(s):
    s.faults.append(refused(403, "Forbidden"))
    for name in ("alice", "bob"):
        s.recorder.normal(user(name), "Created", "made")
    s.run(1)
    assert s.counts == {"failed": 1, "created": 1}


def test_flush_sends_queued_events_and_stops_at_first_failure(s):
    for name in ("a", "b", "c", "d"):
        s.recorder.normal(user(name), "Created", "made")
    s.faults.extend([None, None, refused(429, "TooManyRequests")])
    s.recorder.flush(1.0)
    assert (s.calls, len(s.stored)) == (3, 2)


def test_event_note_is_truncated_to_512_bytes(s):
    s.recorder.warning(user(), "Conflict", "é王😀" * 1000 + "\ud800")
    s.run(1)
    (event,) = s.stored.values()
    assert len(event["note"].encode()) <= 512


@pytest.mark.parametrize(("may_patch", "expected"), [(True, [350]), (False, [1] * 6)])
def test_warning_repeated_for_one_hour_takes_fewer_than_15_requests(s, may_patch, expected):
    s.may_patch = may_patch
    for _ in range(350):
        s.recorder.warning(user(), "Conflict", "held")
        s.run(9.9)
    s.run(601)
    assert s.series() == expected
    assert s.calls < 15
    assert (s.counts["updated"] > 0, s.counts["failed"]) == (may_patch, 0)


@pytest.mark.parametrize("trouble", ["expired", "no answer"])
def test_series_count_is_stored_after_event_expires_or_patch_times_out(s, trouble):
    s.recorder.normal(user(), "DriftRepaired", "email")
    s.run(1)
    if trouble == "expired":
        s.stored.clear()
    else:
        s.faults.append(DeadlineExceeded("no answer", sent=True))
    s.recorder.normal(user(), "DriftRepaired", "email")
    s.run(60)
    assert s.series() == [2]


def test_event_series_ends_after_30_minutes_without_repetition(s):
    for seconds in (1700, 1900, 1):
        s.recorder.warning(user(), "Conflict", "held")
        s.run(seconds)
    assert s.series() == [2, 1]


def test_api_server_stores_event_with_series_count_and_escaped_note(crds, namespace):
    alice, counts = user(), []
    alice.metadata["namespace"] = namespace
    with crds.client(crds.admin) as client:
        transport = ApiClientTransport(client, user_agent="test")
        rest = RestClient(transport, call_seconds=30.0)
        recorder = EventRecorder(
            rest, clock=FakeClock(), rng=random.Random(1), instance="pod", count=counts.append
        )
        for _ in range(3):
            recorder.warning(alice, "Conflict", "red\x1b[31m\ncrew")
            recorder.flush(1.0)
        (event,) = rest.get(f"/apis/events.k8s.io/v1/namespaces/{namespace}/events")["items"]
        transport.close()
    assert counts == ["created", "updated", "updated"]
    assert (event["series"]["count"], event["note"]) == (3, r"red\x1b[31m\ncrew")
