"""Each setting and optional interface of the harness, against its default."""

from types import SimpleNamespace

import pytest

from controller import harness as h
from tests.support.kubebed import FINALIZER, KubeBed, on_write, status_answer

TERMINAL, FIXED = h.Rule(h.Disposition.TERMINAL), h.Rule(h.Disposition.FIXED_REQUEUE)
TAXONOMY = h.Taxonomy({"Invalid": TERMINAL, "NotYet": FIXED})
DONE, WORKING = h.converged("Verified", "there"), h.progressing("Applying", "soon")
INVALID, NOT_YET = h.fail("Invalid", "no"), h.fail("NotYet", "wait")
DRY, PAUSED = "example.org/dry-run", "example.org/paused"
SWITCHES = {"dry_run_annotation": DRY, "paused_annotation": PAUSED}


class SettingsBed(KubeBed):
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
        """Notes its call, and returns or raises `answer`."""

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


def test_converge_gets_the_client_after_the_finalizer_and_cannot_set_ready(bed):
    def converge(resource, client):
        assert (client, bed.get().finalizers) == ("client", [FINALIZER])
        h.ready_true(resource, "Premature", "", now=bed.clock.now)
        return WORKING

    bed.run(SimpleNamespace(finalizer=FINALIZER, converge=converge))
    assert bed.shown() == ("False", "Applying")


def test_the_handlers_own_conditions_are_stored_after_a_failure(bed):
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
def test_a_failure_of_resolve_goes_through_the_taxonomy(bed, error, settings, reason):
    bed.run(resolve=bed.method("resolve", error), **settings)
    assert (bed.shown(), bed.calls) == (("False", reason), ["resolve"])
    assert "hunter2" not in str([bed.ready(), bed.events])


def test_an_unexpected_error_of_resolve_shows_its_type_and_logs_its_traceback(bed, caplog):
    bed.run(resolve=lambda resource: resource.spec["mistyped"])
    assert bed.shown() == ("False", "ResolveFailed")
    assert bed.ready()["message"] == "team-a/alice: unexpected KeyError; see the log"
    assert caplog.text.count("KeyError: 'mistyped'") == 1


def test_fail_keeps_its_reason_beside_an_explain_that_knows_only_the_clients_errors(bed):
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
def test_taxonomy_and_cadences_say_when_the_next_pass_is(
    answer, reason, by_default, as_set, at_zero
):
    bed, cadences = SettingsBed(), [h.Cadences(), h.Cadences(1, 2, 3, 4), h.Cadences(0, 0, 0, 0)]
    results = [bed.run(bed.handler(converge=answer), cadences=each) for each in cadences]
    assert [each.requeue_after for each in results] == [by_default, as_set, at_zero]
    assert (bed.ready()["reason"], results[0].terminal) == (reason, answer is INVALID)


def test_an_unlisted_reason_takes_the_default_of_the_taxonomy(bed):
    handler = bed.handler(converge=h.fail("Unlisted", "x"))
    assert bed.run(handler).rate_limited
    assert bed.run(handler, taxonomy=h.Taxonomy({}, default=TERMINAL)).terminal


@pytest.mark.parametrize(("deleted", "seconds"), [(False, 600), (True, 30)])
def test_the_delete_taxonomy_counts_only_in_a_deletion(deleted, seconds):
    bed = SettingsBed(deleted=deleted)
    handler = bed.handler(converge=INVALID, delete=INVALID)
    assert bed.run(handler, delete_taxonomy=h.Taxonomy({"Invalid": FIXED})).requeue_after == seconds


@pytest.mark.parametrize(("answer", "kind"), [(WORKING, "Reconciling"), (INVALID, "Stalled")])
def test_conditions_beside_ready_are_there_while_they_are_true(bed, answer, kind):
    style = h.ConditionStyle("Reconciling", "Stalled")
    bed.run(bed.handler(converge=answer))
    assert bed.types() == {"Ready"}
    bed.run(bed.handler(converge=answer), conditions=style)
    assert bed.types() == {"Ready", kind}
    bed.run(conditions=style)
    assert bed.types() == {"Ready"}


def test_a_failed_delete_holds_the_object_unless_it_is_best_effort():
    bed = SettingsBed(deleted=True)
    handler = bed.handler(delete=NOT_YET, cleanup=None)
    bed.run(handler)
    assert bed.shown() == ("False", "NotYet")
    bed.run(handler, deletion=h.DeleteSemantics.BEST_EFFORT_RELEASE)
    assert (bed.exists(), bed.calls) == (False, ["delete", "delete", "cleanup"])
    assert bed.events == [("Warning", "NotYet", "wait")] * 2


def test_adding_the_finalizer_can_end_the_pass(bed):
    assert (bed.run(requeue_on_finalizer_add=True), bed.calls) == (h.AT_ONCE, [])
    bed.run(requeue_on_finalizer_add=True)
    assert bed.calls == ["converge"]


def test_an_unwanted_finalizer_is_removed_and_not_added_again(bed):
    bed.run()
    bed.run(unwanted_finalizers=lambda _: [FINALIZER])
    assert (bed.get().finalizers, bed.calls) == ([], ["converge"] * 2)


@pytest.mark.parametrize(
    ("annotation", "shown"), [(DRY, ("True", "DryRun")), (PAUSED, ("Unknown", "Paused"))]
)
def test_an_annotation_counts_only_if_the_settings_name_it(annotation, shown):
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
def test_when_the_generation_counts_as_observed(bed, settings, expected):
    for answer, generation in zip((INVALID, WORKING, DONE), expected, strict=True):
        bed.run(bed.handler(converge=answer), **settings)
        assert bed.get().recorded.get("observedGeneration") == generation


def test_the_recorder_is_optional_and_gets_what_the_condition_says(bed):
    handler = bed.handler(converge=h.fail("Invalid", "red\x1b[31m\ncrew\x9b\u202e" + "王" * 500))
    bed.run(handler, recorder=None)
    message = bed.ready()["message"]
    assert message.startswith(r"red\x1b[31m\ncrew\x9b\u202e王")
    assert 500 < len(message.encode()) <= 512
    bed.run(handler)
    assert bed.events == [("Warning", "Invalid", message)]


@pytest.mark.parametrize(("answer", "stamp"), [(DONE, "now"), (WORKING, None), (INVALID, None)])
def test_success_is_stamped_and_every_status_is_mirrored(bed, answer, stamp):
    bed.run(
        bed.handler(converge=answer),
        stamp_success=lambda each: each.status.update(reconcileAt="now"),
        mirror_status=lambda each: each.status.update(userId=h.ready_of(each.status)["reason"]),
    )
    status = bed.get().recorded
    assert (status.get("reconcileAt"), status["userId"]) == (stamp, answer.reason)


def test_each_status_write_is_observed_with_its_result(bed):
    errors = []
    bed.transport.before = on_write(status_answer(403, "Forbidden"), part="/status", times=1)
    for _ in range(3):
        bed.run(on_status_write=lambda _, error: errors.append(error and error.code))
    assert errors == [403, None]


@pytest.mark.parametrize(
    ("policy", "call"),
    [(None, "delete"), ("Delete", "delete"), ("Retain", "retain"), ("", "retain")],
)
def test_cleanup_follows_either_policy_and_only_delete_deletes(policy, call):
    bed = SettingsBed(deleted=True)
    bed.run(bed.handler(policy, retain=None, let_go=None, cleanup=None))
    assert (bed.calls, bed.exists()) == ([call, "cleanup"], False)


def test_the_deletion_policy_can_be_on_the_object():
    class Kept(h.Resource):
        def deletion_policy(self):
            return h.DeletionPolicy.RETAIN

    bed = SettingsBed(deleted=True)
    bed.run(resource=Kept(bed.get().raw))
    assert (bed.calls, bed.exists()) == ([], False)


@pytest.mark.parametrize("method", ["retain", "let_go", "cleanup", "migrate"])
def test_an_error_on_the_way_out_keeps_the_finalizer_and_is_shown(method):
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
def test_what_is_called_for_a_live_and_a_deleted_object(service, annotations, live, deleted, goes):
    for bed, calls in (
        (SettingsBed(*annotations), live),
        (SettingsBed(*annotations, deleted=True), deleted),
    ):
        handler = bed.handler(migrate=None, plan=[], retain=None)
        bed.run(handler, instances=instances(service), **SWITCHES)
        assert bed.calls == calls.split()
    assert bed.exists() is not goes


def test_a_ready_object_is_only_migrated_until_the_external_system_was_read(bed):
    bed.run()
    bed.run(bed.handler(migrate=None), breaker=SimpleNamespace(defer_until_synced=lambda _: True))
    assert (bed.calls, bed.shown()) == (["converge", "migrate"], ("True", "Verified"))


def test_a_failed_migration_leaves_a_paused_object_ready_and_is_retried():
    bed = SettingsBed(PAUSED)
    bed.run()
    assert bed.run(bed.handler(migrate=NOT_YET), **SWITCHES).requeue_after == 30
    assert (bed.shown(), bed.events) == (("True", "Paused"), [("Warning", "NotYet", "wait")])


def test_a_failed_release_is_shown_until_the_new_instance_writes_the_status(bed):
    bed.run()
    for service, reason in (("TO_RELEASE", "NotYet"), ("HELD", "Held"), ("TO_RELEASE", "Held")):
        result = bed.run(bed.handler(retain=NOT_YET), instances=instances(service))
        assert (bed.shown(), bed.get().finalizers) == (("False", reason), [FINALIZER])
    assert (result.requeue_after, bed.events[-1]) == (30, ("Warning", "NotYet", "wait"))


def test_a_disposition_is_a_rule_and_anything_else_is_refused_at_once():
    bed, terminal = SettingsBed(), h.Disposition.TERMINAL
    for taxonomy in (h.Taxonomy({"Invalid": terminal}), h.Taxonomy({}, default=terminal)):
        assert bed.run(bed.handler(converge=INVALID), taxonomy=taxonomy).terminal
    with pytest.raises(TypeError, match="takes a Rule or a Disposition, not 'Terminal'"):
        h.Taxonomy({"Invalid": "Terminal"})


@pytest.mark.parametrize("default", [None, h.Disposition.BACKOFF])
def test_a_default_of_the_delete_taxonomy_counts_for_all_that_it_does_not_list(default):
    bed = SettingsBed(deleted=True)
    taxonomy = h.Taxonomy({}, default) if default else h.Taxonomy({})
    result = bed.run(bed.handler(delete=INVALID), delete_taxonomy=taxonomy)
    assert (result.terminal, result.rate_limited) == (not default, bool(default))


def test_true_stands_for_the_usual_type_of_a_condition():
    assert h.ConditionStyle(emit_progressing=True, emit_degraded=True) == h.ConditionStyle(
        h.PROGRESSING, h.DEGRADED
    )
    assert h.ConditionStyle(emit_progressing=False) == h.ConditionStyle()


def test_a_hook_sees_whether_the_status_that_is_about_to_be_written_is_ready():
    bed, seen = SettingsBed(), []
    for outcome in (DONE, WORKING):
        bed.run(bed.handler(converge=outcome), mirror_status=lambda r: seen.append(h.is_ready(r)))
    assert seen == [True, False]
