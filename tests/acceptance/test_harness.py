"""Tests the settings, optional handler methods and helpers of the reconcile harness."""

import random
from types import SimpleNamespace

import pytest

from controller import harness as h
from informers import ListWatch, SharedInformer
from tests.support.clock import FakeClock
from tests.support.kubebed import FINALIZER, ApiServerBed, on_write, status_answer

TERMINAL, FIXED = h.Rule(h.Disposition.TERMINAL), h.Rule(h.Disposition.FIXED_REQUEUE)
TAXONOMY = h.Taxonomy({"Invalid": TERMINAL, "NotYet": FIXED})
DONE, WORKING = h.converged("Verified", "there"), h.progressing("Applying", "soon")
INVALID, NOT_YET = h.fail("Invalid", "no"), h.fail("NotYet", "wait")
DRY, PAUSED = "example.org/dry-run", "example.org/paused"
SWITCHES = {"dry_run_annotation": DRY, "paused_annotation": PAUSED}


class SettingsBed(ApiServerBed):
    def __init__(self, *annotations, deleted=False):
        super().__init__()
        self.calls, self.events = [], []
        self.create(
            annotations=dict.fromkeys(annotations, "true"),
            finalizers=[FINALIZER] if deleted else [],
        )
        if deleted:
            self.delete()

    def method(self, name, answer):
        """Return a stub that appends `name` to `self.calls`, then returns or raises `answer`."""

        def call(*_arguments):
            self.calls.append(name)
            if isinstance(answer, Exception):
                raise answer
            return answer

        return call

    def handler(self, policy=None, **answers):
        answers = {"converge": DONE, "delete": None, **answers}
        methods = {name: self.method(name, answer) for name, answer in answers.items()}
        if policy is not None:
            methods["deletion_policy"] = lambda _: policy
        return SimpleNamespace(finalizer=FINALIZER, **methods)

    def run(self, handler=None, resource=None, **settings):
        usual = {
            "resolve": lambda _: "client",
            "taxonomy": TAXONOMY,
            "recorder": lambda _, *event: self.events.append(event),
        }
        config = h.HarnessConfig(kube=self.kube, clock=self.clock, **usual | settings)
        return h.Harness(config).run(resource or self.get(), handler or self.handler())

    def shown(self):
        return self.ready().get("status"), self.ready().get("reason")

    def types(self):
        return {each["type"] for each in self.get().recorded["conditions"]}


@pytest.fixture
def bed():
    return SettingsBed()


def wrapped(cause):
    error = RuntimeError("hunter2")
    error.__cause__ = cause
    return error


def test_handler_runs_after_finalizer_is_added_and_cannot_set_ready_condition(bed):
    def converge(resource, client):
        assert (client, bed.get().finalizers) == ("client", [FINALIZER])
        h.ready_true(resource, "Premature", "", now=bed.clock.now)
        return WORKING

    bed.run(SimpleNamespace(finalizer=FINALIZER, converge=converge))
    assert bed.shown() == ("False", "Applying")


def test_handler_conditions_are_stored_after_failure(bed):
    def converge(resource, _client):
        for kind in ("GroupsReady", "Pending"):
            h.set_condition(resource, kind, "True", "UserNotFound", "x", now=bed.clock.now)
        raise NOT_YET

    bed.run(SimpleNamespace(finalizer=FINALIZER, converge=converge))
    assert bed.types() == {"Ready", "GroupsReady", "Pending"}


@pytest.mark.parametrize(
    ("error", "settings", "reason"),
    [
        (NOT_YET, {}, "NotYet"),
        (h.fail("Unlisted", "x"), {}, "ResolveFailed"),
        (OSError("hunter2"), {"resolve_failure_reason": "NoClient"}, "NoClient"),
        (OSError("hunter2"), {"resolve_failure_reason": None}, "ReconcileFailed"),
    ],
)
def test_resolve_error_keeps_reason_listed_in_taxonomy_or_gets_fallback_reason(
    bed, error, settings, reason
):
    bed.run(resolve=bed.method("resolve", error), **settings)
    assert (bed.shown(), bed.calls) == (("False", reason), ["resolve"])
    assert "hunter2" not in str([bed.ready(), bed.events])


def test_unexpected_resolve_error_shows_type_and_logs_traceback(bed, caplog):
    bed.run(resolve=lambda resource: resource.spec["mistyped"])
    assert bed.shown() == ("False", "ResolveFailed")
    assert bed.ready()["message"] == "team-a/alice: unexpected KeyError; see the log"
    assert caplog.text.count("KeyError: 'mistyped'") == 1


def test_explain_callback_does_not_override_reason_that_error_already_has(bed):
    bed.run(bed.handler(converge=INVALID), explain=lambda _: None)
    assert bed.shown() == ("False", "Invalid")
    bed.run(resolve=bed.method("resolve", NOT_YET), explain=lambda _: None)
    assert bed.shown() == ("False", "NotYet")


@pytest.mark.parametrize(
    ("answer", "reason", "by_default", "as_set", "at_zero"),
    [
        (DONE, "Verified", 600, 1, None),
        (WORKING, "Applying", 5, 2, 5),
        (WORKING.after(7), "Applying", 7, 7, 7),
        (NOT_YET, "NotYet", 30, 3, 30),
        (INVALID, "Invalid", 600, 4, None),
        (h.fail_requeue("Invalid", "x"), "Invalid", 30, 3, 30),
        (wrapped(NOT_YET), "NotYet", 30, 3, 30),
    ],
)
def test_taxonomy_and_cadences_set_requeue_interval(answer, reason, by_default, as_set, at_zero):
    bed, cadences = SettingsBed(), [h.Cadences(), h.Cadences(1, 2, 3, 4), h.Cadences(0, 0, 0, 0)]
    results = [bed.run(bed.handler(converge=answer), cadences=each) for each in cadences]
    assert [each.requeue_after for each in results] == [by_default, as_set, at_zero]
    assert (bed.ready()["reason"], results[0].terminal) == (reason, answer is INVALID)


def test_taxonomy_default_applies_to_unlisted_reason(bed):
    handler = bed.handler(converge=h.fail("Unlisted", "x"))
    assert bed.run(handler).rate_limited
    assert bed.run(handler, taxonomy=h.Taxonomy({}, default=TERMINAL)).terminal


@pytest.mark.parametrize(("deleted", "seconds"), [(False, 600), (True, 30)])
def test_delete_taxonomy_applies_only_to_deletion(deleted, seconds):
    bed = SettingsBed(deleted=deleted)
    handler = bed.handler(converge=INVALID, delete=INVALID)
    assert bed.run(handler, delete_taxonomy=h.Taxonomy({"Invalid": FIXED})).requeue_after == seconds


@pytest.mark.parametrize(("answer", "kind"), [(WORKING, "Reconciling"), (INVALID, "Stalled")])
def test_condition_style_adds_progressing_and_degraded_conditions(bed, answer, kind):
    style = h.ConditionStyle("Reconciling", "Stalled")
    bed.run(bed.handler(converge=answer))
    assert bed.types() == {"Ready"}
    bed.run(bed.handler(converge=answer), conditions=style)
    assert bed.types() == {"Ready", kind}
    bed.run(conditions=style)
    assert bed.types() == {"Ready"}


def test_failed_delete_keeps_finalizer_unless_best_effort_release_is_set():
    bed = SettingsBed(deleted=True)
    handler = bed.handler(delete=NOT_YET, cleanup=None)
    bed.run(handler)
    assert bed.shown() == ("False", "NotYet")
    bed.run(handler, deletion=h.DeleteSemantics.BEST_EFFORT_RELEASE)
    assert (bed.exists(), bed.calls) == (False, ["delete", "delete", "cleanup"])
    assert bed.events == [("Warning", "NotYet", "wait")] * 2


def test_requeue_on_finalizer_add_postpones_handler_to_next_reconcile(bed):
    assert (bed.run(requeue_on_finalizer_add=True), bed.calls) == (h.AT_ONCE, [])
    bed.run(requeue_on_finalizer_add=True)
    assert bed.calls == ["converge"]


def test_unwanted_finalizers_are_removed_and_not_added_again(bed):
    bed.run()
    bed.run(unwanted_finalizers=lambda _: [FINALIZER])
    assert (bed.get().finalizers, bed.calls) == ([], ["converge"] * 2)


@pytest.mark.parametrize(
    ("annotation", "shown"), [(DRY, ("True", "DryRun")), (PAUSED, ("Unknown", "Paused"))]
)
def test_dry_run_and_paused_annotations_skip_handler_only_if_configured(annotation, shown):
    bed = SettingsBed(annotation)
    bed.run(resolve=bed.method("resolve", None), **SWITCHES)
    assert (bed.shown(), bed.calls) == (shown, [])
    bed.run()
    assert bed.shown() == ("True", "Verified")


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        ({}, [None, 1, 1]),
        ({"observed_generation": h.ObservedGenPolicy.ON_CONVERGED_ONLY}, [None, None, 1]),
        ({"observed_generation": h.ObservedGenPolicy.ON_EVERY_PASS}, [1, 1, 1]),
    ],
)
def test_observed_generation_policy_decides_when_generation_is_written(bed, settings, expected):
    for answer, generation in zip((INVALID, WORKING, DONE), expected, strict=True):
        bed.run(bed.handler(converge=answer), **settings)
        assert bed.get().recorded.get("observedGeneration") == generation


def test_warning_event_message_is_escaped_and_truncated_to_512_bytes(bed):
    handler = bed.handler(converge=h.fail("Invalid", "red\x1b[31m\ncrew\x9b\u202e" + "王" * 500))
    bed.run(handler, recorder=None)
    message = bed.ready()["message"]
    assert message.startswith(r"red\x1b[31m\ncrew\x9b\u202e王")
    assert 500 < len(message.encode()) <= 512
    bed.run(handler)
    assert bed.events == [("Warning", "Invalid", message)]


@pytest.mark.parametrize(("answer", "stamp"), [(DONE, "now"), (WORKING, None), (INVALID, None)])
def test_stamp_success_hook_runs_only_on_success_and_mirror_status_hook_always(bed, answer, stamp):
    bed.run(
        bed.handler(converge=answer),
        stamp_success=lambda each: each.status.update(reconcileAt="now"),
        mirror_status=lambda each: each.status.update(userId=h.ready_of(each.status)["reason"]),
    )
    status = bed.get().recorded
    assert (status.get("reconcileAt"), status["userId"]) == (stamp, answer.reason)


def test_on_status_write_hook_receives_error_or_none_for_each_write(bed):
    errors = []
    bed.transport.before = on_write(status_answer(403, "Forbidden"), part="/status", times=1)
    for _ in range(3):
        bed.run(on_status_write=lambda _, error: errors.append(error and error.code))
    assert errors == [403, None]


@pytest.mark.parametrize(
    ("policy", "call"),
    [(None, "delete"), ("Delete", "delete"), ("Retain", "retain"), ("", "retain")],
)
def test_cleanup_handler_runs_for_delete_and_retain_policies(policy, call):
    bed = SettingsBed(deleted=True)
    bed.run(bed.handler(policy, retain=None, cleanup=None))
    assert (bed.calls, bed.exists()) == ([call, "cleanup"], False)


def test_delete_handler_is_skipped_when_object_returns_retain_policy():
    class Kept(h.Resource):
        def deletion_policy(self):
            return h.DeletionPolicy.RETAIN

    bed = SettingsBed(deleted=True)
    bed.run(resource=Kept(bed.get().raw))
    assert (bed.calls, bed.exists()) == ([], False)


@pytest.mark.parametrize("method", ["retain", "cleanup", "migrate"])
def test_error_during_retain_or_cleanup_keeps_finalizer(method):
    bed = SettingsBed(deleted=True)
    assert bed.run(bed.handler("Retain", **{method: NOT_YET})).requeue_after == 30
    assert (bed.shown(), bed.get().finalizers) == (("False", "NotYet"), [FINALIZER])


def instances(service):
    return SimpleNamespace(
        service=lambda _: h.Service[service],
        held_error=lambda _: h.fail("Held", "wait"),
        on_released=lambda _: None,
        on_deleted_while_held=lambda _: None,
    )


@pytest.mark.parametrize(
    ("service", "annotations", "live", "deleted", "goes"),
    [
        ("SERVED", [], "migrate converge", "migrate delete", True),
        ("SERVED", [DRY], "migrate plan", "migrate", False),
        ("SERVED", [PAUSED, DRY], "migrate", "migrate", False),
        ("TO_RELEASE", [], "retain", "retain", True),
        ("TO_RELEASE", [DRY], "", "", False),
        ("TO_RELEASE", [PAUSED], "", "", False),
        ("HELD", [], "", "", True),
        ("HELD", [PAUSED], "", "", False),
        ("FOREIGN", [], "", "", False),
    ],
)
def test_instances_setting_decides_which_handler_methods_run(
    service, annotations, live, deleted, goes
):
    for bed, calls in (
        (SettingsBed(*annotations), live),
        (SettingsBed(*annotations, deleted=True), deleted),
    ):
        handler = bed.handler(migrate=None, plan=[], retain=None)
        bed.run(handler, instances=instances(service), **SWITCHES)
        assert bed.calls == calls.split()
    assert bed.exists() is not goes


def test_circuit_breaker_defers_reconcile_of_ready_object_until_first_sync(bed):
    bed.run()
    bed.run(bed.handler(migrate=None), breaker=SimpleNamespace(defer_until_synced=lambda _: True))
    assert (bed.calls, bed.shown()) == (["converge", "migrate"], ("True", "Verified"))


def test_failed_migration_of_paused_object_is_retried_and_object_stays_ready():
    bed = SettingsBed(PAUSED)
    bed.run()
    assert bed.run(bed.handler(migrate=NOT_YET), **SWITCHES).requeue_after == 30
    assert (bed.shown(), bed.events) == (("True", "Paused"), [("Warning", "NotYet", "wait")])


def test_failed_release_to_other_instance_shows_in_status_until_that_instance_writes(bed):
    bed.run()
    for service, reason in (("TO_RELEASE", "NotYet"), ("HELD", "Held"), ("TO_RELEASE", "Held")):
        result = bed.run(bed.handler(retain=NOT_YET), instances=instances(service))
        assert (bed.shown(), bed.get().finalizers) == (("False", reason), [FINALIZER])
    assert (result.requeue_after, bed.events[-1]) == (30, ("Warning", "NotYet", "wait"))


def test_taxonomy_accepts_only_rules_and_dispositions():
    bed, terminal = SettingsBed(), h.Disposition.TERMINAL
    for taxonomy in (h.Taxonomy({"Invalid": terminal}), h.Taxonomy({}, default=terminal)):
        assert bed.run(bed.handler(converge=INVALID), taxonomy=taxonomy).terminal
    with pytest.raises(TypeError, match="takes a Rule or a Disposition, not 'Terminal'"):
        h.Taxonomy({"Invalid": "Terminal"})


@pytest.mark.parametrize("default", [None, h.Disposition.BACKOFF])
def test_delete_taxonomy_default_applies_to_unlisted_reasons(default):
    bed = SettingsBed(deleted=True)
    taxonomy = h.Taxonomy({}, default) if default else h.Taxonomy({})
    result = bed.run(bed.handler(delete=INVALID), delete_taxonomy=taxonomy)
    assert (result.terminal, result.rate_limited) == (not default, bool(default))


def test_condition_style_true_selects_standard_condition_type():
    assert h.ConditionStyle(emit_progressing=True, emit_degraded=True) == h.ConditionStyle(
        h.PROGRESSING, h.DEGRADED
    )
    assert h.ConditionStyle(emit_progressing=False) == h.ConditionStyle()


def test_mirror_status_hook_sees_updated_ready_condition():
    bed, seen = SettingsBed(), []
    for outcome in (DONE, WORKING):
        bed.run(bed.handler(converge=outcome), mirror_status=lambda r: seen.append(h.is_ready(r)))
    assert seen == [True, False]


def test_failure_reason_setting_becomes_ready_reason_after_unexpected_error(bed):
    bed.run(bed.handler(converge=OSError()), failure_reason="Bug")
    assert bed.shown() == ("False", "Bug")


def test_patience_setting_delays_warning_event_for_listed_reason(bed):
    handler = bed.handler(converge=NOT_YET)
    bed.run(handler, patience={"NotYet": 60})
    assert (bed.shown(), bed.events) == (("False", "NotYet"), [])
    bed.clock.advance(61)
    bed.run(handler, patience={"NotYet": 60})
    assert bed.events == [("Warning", "NotYet", "wait")]


def test_transient_error_is_retried_without_changing_ready_condition(bed):
    bed.run()
    result = bed.run(bed.handler(converge=h.fail("Busy", "x")), passing=lambda *_: True)
    assert (result.rate_limited, bed.shown(), bed.events) == (True, ("True", "Verified"), [])


def test_finalizer_of_deleted_dry_run_object_is_removed_when_uninstalling():
    bed = SettingsBed(DRY, deleted=True)
    bed.run(**SWITCHES)
    assert bed.exists()
    bed.run(uninstalling=lambda _: True, **SWITCHES)
    assert (bed.exists(), bed.calls) == (False, [])


def test_ready_condition_shows_configured_dry_run_reason_paused_reason_and_note():
    previewed, paused = SettingsBed(DRY), SettingsBed(PAUSED)
    previewed.run(dry_run_reason="Preview", **SWITCHES)
    assert previewed.shown() == ("True", "Preview")
    paused.run(paused_reason="OnHold", paused_note=lambda _: "Access stays", **SWITCHES)
    assert paused.shown() == ("Unknown", "OnHold")
    assert "Access stays" in paused.ready()["message"]


# --- helpers that work without the harness ---


def test_error_reason_is_found_through_exception_cause_but_not_context():
    outer, middle = RuntimeError(), OSError()
    outer.__cause__, middle.__context__ = middle, h.fail_requeue("Locked", "wait")
    assert (h.reason_of(outer), h.requeue_transient_of(outer)) == (None, False)
    middle.__cause__ = middle.__context__
    assert (h.reason_of(outer), h.requeue_transient_of(outer)) == ("Locked", True)
    middle.__cause__ = outer
    assert h.reason_of(outer) is None


def test_condition_helpers_accept_any_object_with_status_and_generation():
    obj, now = SimpleNamespace(status={}, generation=3), FakeClock().now
    h.ready_true(obj, "Verified", "yes", now=now)
    assert h.ready_of(obj.status)["status"] == "True"
    h.ready_false(obj, "Broken", "no", now=now)
    h.mark_degraded(obj, h.DEGRADED, "Broken", "no", now=now)
    found = [(c["type"], c["status"], c["observedGeneration"]) for c in obj.status["conditions"]]
    assert found == [("Ready", "False", 3), ("Degraded", "True", 3)]


def test_best_effort_status_update_returns_error_instead_of_raising():
    bed = ApiServerBed()
    alice = bed.create()
    alice.status["userId"] = "alice"
    bed.transport.before = on_write(status_answer(403, "Forbidden"), times=1)
    assert h.status_update_best_effort(bed.status, alice).code == 403
    assert h.status_update_best_effort(bed.status, alice) is None
    assert bed.get().recorded["userId"] == "alice"


def test_should_process_deletion_requires_deletion_and_own_finalizer():
    bed = ApiServerBed()
    assert not h.should_process_deletion(bed.create(finalizers=[FINALIZER]), FINALIZER)
    assert h.should_process_deletion(bed.delete(), FINALIZER)
    assert not h.should_process_deletion(bed.get(), "example.org/other")


def test_event_helpers_truncate_messages_to_512_bytes():
    seen = []

    def recorder(_resource, kind, _reason, note):
        seen.append((kind, len(note.encode())))

    h.SanitizingRecorder(recorder)(None, "Warning", "Why", "x" * 600)
    for emit in (h.emit_normal, h.emit_warning):
        emit(recorder, None, "Why", "x" * 600)
        emit(None, None, "Why", "x")
    assert seen == [("Warning", 512), ("Normal", 512), ("Warning", 512)]


class ControllerBed(ApiServerBed):
    """A controller for LldapUsers, in which each user depends on the Secret with the same name."""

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


def test_controller_reconciles_on_edit_and_secret_change_but_not_on_status_write():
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


def test_controller_does_not_reconcile_until_watched_informer_has_synced():
    bed = ControllerBed()
    bed.create()
    users, _ = bed.informers
    for each in (*users.reflectors, *users.registrations):
        each.step()
    assert bed.controller.step(0) > 0
    assert (len(bed.controller.queue), bed.seen) == (1, [])
    assert bed.reconciled() == ["alice"]


def test_secret_mapper_requires_lister_and_matches_whole_secret_name():
    bed = ControllerBed()
    bed.create()
    bed.reconciled()
    users, _ = bed.informers
    with pytest.raises(TypeError, match=r"takes `informer\.lister`, not a SharedInformer"):
        h.map_secret_to_requests(users, lambda _: [])
    requests = h.map_secret_to_requests(users.lister, lambda _: "my-token")
    for name, keys in (("token", []), ("my-token", ["team-a/alice"])):
        assert requests({"metadata": {"namespace": "team-a", "name": name}}) == keys


def test_controller_tuning_sets_back_off_and_workers():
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
