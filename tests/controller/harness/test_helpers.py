"""The parts of the harness that work on their own."""

import random
from types import SimpleNamespace

import pytest

from controller import harness as h
from informers import ListWatch, SharedInformer
from tests.support.clock import FakeClock
from tests.support.kubebed import FINALIZER, KubeBed, on_write, status_answer


def test_reason_and_requeue_are_found_through_causes_only():
    outer, middle = RuntimeError(), OSError()
    outer.__cause__, middle.__context__ = middle, h.fail_requeue("Locked", "wait")
    assert (h.reason_of(outer), h.requeue_transient_of(outer)) == (None, False)
    middle.__cause__ = middle.__context__
    assert (h.reason_of(outer), h.requeue_transient_of(outer)) == ("Locked", True)
    middle.__cause__ = outer
    assert h.reason_of(outer) is None


def test_conditions_are_built_on_anything_with_a_status_and_a_generation():
    obj, now = SimpleNamespace(status={}, generation=3), FakeClock().now
    h.ready_true(obj, "Verified", "yes", now=now)
    assert h.ready_of(obj.status)["status"] == "True"
    h.ready_false(obj, "Broken", "no", now=now)
    h.mark_degraded(obj, h.DEGRADED, "Broken", "no", now=now)
    found = [(c["type"], c["status"], c["observedGeneration"]) for c in obj.status["conditions"]]
    assert found == [("Ready", "False", 3), ("Degraded", "True", 3)]


def test_a_best_effort_status_update_returns_its_error():
    bed = KubeBed()
    alice = bed.create()
    alice.status["userId"] = "alice"
    bed.transport.before = on_write(status_answer(403, "Forbidden"), times=1)
    assert h.status_update_best_effort(bed.status, alice).code == 403
    assert h.status_update_best_effort(bed.status, alice) is None
    assert bed.get().recorded["userId"] == "alice"


def test_a_deletion_is_processed_by_those_whose_finalizer_holds_it():
    bed = KubeBed()
    assert not h.should_process_deletion(bed.create(finalizers=[FINALIZER]), FINALIZER)
    assert h.should_process_deletion(bed.delete(), FINALIZER)
    assert not h.should_process_deletion(bed.get(), "example.org/other")


def test_every_way_to_an_event_bounds_its_note():
    seen = []

    def recorder(_resource, kind, _reason, note):
        seen.append((kind, len(note.encode())))

    h.SanitizingRecorder(recorder)(None, "Warning", "Why", "x" * 600)
    for emit in (h.emit_normal, h.emit_warning):
        emit(recorder, None, "Why", "x" * 600)
        emit(None, None, "Why", "x")
    assert seen == [("Warning", 512), ("Normal", 512), ("Warning", 512)]


class ControllerBed(KubeBed):
    """A controller of users, each of which names the Secret of its own name."""

    def __init__(self, answer=lambda: h.DONE, tuning=None):
        super().__init__()
        self.seen = []
        self.informers = users, secrets = [
            SharedInformer(
                ListWatch(self.admin, path), clock=self.clock, random=random.Random(1), name="x"
            )
            for path in (self.path("").rstrip("/"), "/api/v1/secrets")
        ]

        def reconcile(resource):
            self.seen.append(resource.name)
            return answer()

        options = h.controller_options(tuning)
        self.controller = h.Controller(users, reconcile, clock=self.clock, options=options)
        self.controller.watch(secrets, h.map_secret_to_requests(users.lister, lambda u: [u.name]))

    def reconciled(self):
        self.seen = []
        for informer in self.informers * 5:
            for each in (*informer.reflectors, *informer.registrations):
                each.step()
        while len(self.controller.queue):
            self.controller.step(0)
        return self.seen


def test_edits_and_named_secrets_cause_a_pass_and_statuses_do_not():
    bed = ControllerBed()
    alice, _ = bed.create(), bed.create("bob")
    assert bed.reconciled() == ["alice", "bob"]
    alice.status["userId"] = "alice"
    bed.status.persist(alice)
    for namespace, name in (("default", "alice"), ("team-a", "bob")):
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}}
        bed.admin.post(f"/api/v1/namespaces/{namespace}/secrets", secret)
    assert bed.reconciled() == ["bob"]
    bed.merge({"spec": {"displayName": "Alice"}})
    bed.delete("bob")
    assert bed.reconciled() == ["alice"]


def test_nothing_is_reconciled_before_a_watched_informer_has_listed():
    bed = ControllerBed()
    bed.create()
    users, _ = bed.informers
    for each in (*users.reflectors, *users.registrations):
        each.step()
    assert bed.controller.step(0) > 0
    assert (len(bed.controller.queue), bed.seen) == (1, [])
    assert bed.reconciled() == ["alice"]


def test_the_secret_mapper_refuses_an_informer_and_matches_a_single_name_whole():
    bed = ControllerBed()
    bed.create()
    bed.reconciled()
    users, _ = bed.informers
    with pytest.raises(TypeError, match=r"takes `informer\.lister`, not a SharedInformer"):
        h.map_secret_to_requests(users, lambda _: [])
    requests = h.map_secret_to_requests(users.lister, lambda _: "my-token")
    for name, keys in (("token", []), ("my-token", ["team-a/alice"])):
        assert requests({"metadata": {"namespace": "team-a", "name": name}}) == keys


def test_the_tuning_sets_back_off_and_workers():
    bed = ControllerBed(lambda: 1 / 0, h.ControllerTuning(3, base_delay=1, max_delay=3))
    bed.create()
    for delay in (1, 2, 3, 3):
        assert (bed.reconciled(), bed.controller.queue.next_due()) == (["alice"], delay)
        bed.clock.advance(delay)
    loops = h.Loops(bed.clock)
    bed.controller.start(loops)
    workers = len(loops.running)
    loops.stop()
    assert (workers, loops.join(10)) == (3, True)
    with pytest.raises(ValueError, match="at least 1"):
        h.controller_options(h.ControllerTuning(0))
