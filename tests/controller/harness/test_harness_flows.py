"""Tests for when a complete operator writes an object's status and finalizer."""

import orjson

from controller.api import LLDAP_USER
from sandbox.lldap.exchange import Response
from tests.support.edits import condition

FINALIZER = LLDAP_USER.finalizer


def label(bed, value, name="alice"):
    bed.merge("LldapUser", name, {"metadata": {"labels": {"touched": str(value)}}})


def status_writes(bed, name="alice"):
    return sum(path.endswith(f"/{name}/status") for _, path in bed.api_writes())


# --- statuses ------------------------------------------------------------------------------------


def odd(counter):
    """Return a hook that fails createUser with an unknown error and a new request id each time."""

    def hook(call, forward):
        if call.operation != "createUser":
            return forward(call)
        number = next(counter)
        message = f"Odd state, request req-{number} at 2030-01-01T00:00:{number:02}Z (0x7f{number})"
        return Response.of_json(200, {"data": None, "errors": [{"message": message}]})

    return hook


def test_status_is_written_once_when_lldap_errors_differ_only_in_request_id(bed):
    bed.settle()
    asked = iter(range(10**6))
    bed.lldap.hooks.append(odd(asked))
    bed.clear_logs()
    bed.user("alice")
    for number in range(60):
        bed.run(1)
        label(bed, number)
    assert bed.ready("LldapUser", "alice") == ("False", "Refused")
    assert "request req-0 at" in bed.message("LldapUser", "alice")
    assert status_writes(bed) == 1
    # The watch events from the 60 label changes do not bypass the back-off.
    assert next(asked) < 20


def test_spec_edited_during_reconcile_is_applied_by_next_reconcile(bed, directory):
    bed.user("alice")
    bed.settle()
    seen = []
    edits = iter(["second"])

    def slow(call, forward):
        if call.operation == "updateUser":
            for edit in edits:
                bed.merge("LldapUser", "alice", {"spec": {"displayName": edit}})
        return forward(call)

    def after(call, status):
        if call.path.endswith("/status") and status == 200:
            obj = orjson.loads(call.body)
            conditions = obj["status"]["conditions"]
            shown = next(c for c in conditions if c["type"] == "Ready")
            seen.append((shown["observedGeneration"], shown["status"]))

    bed.lldap.hooks.append(slow)
    bed.api_transport.after = after
    bed.merge("LldapUser", "alice", {"spec": {"displayName": "first"}})
    bed.run(5)
    # The spec reached generation 3 before the status of generation 2 could be written.
    assert (2, "True") not in seen
    assert seen[-1] == (3, "True")
    assert condition(bed)["observedGeneration"] == 3
    assert directory.user("alice").columns["display_name"] == "second"


def test_object_deleted_before_status_write_causes_no_error_or_retry(bed):
    bed.settle()

    def deleted_meanwhile(call):
        if call.path.endswith("/alice/status"):
            bed.merge("LldapUser", "alice", {"metadata": {"finalizers": []}})
            bed.delete("LldapUser", "alice")
            bed.api_transport.before = lambda _call: None

    bed.api_transport.before = deleted_meanwhile
    bed.user("alice")
    bed.settle()
    assert not bed.exists("LldapUser", "alice")
    assert bed.operator.queues["LldapUser"].idle()
    assert errors(bed) == 0
    assert [kind for _, kind, _, _ in bed.events.seen if kind == "Warning"] == []


def errors(bed):
    for family in bed.metrics.registry.collect():
        for sample in family.samples:
            name, kind = sample.name, sample.labels.get("controller")
            if (name, kind) == ("controller_runtime_reconcile_errors_total", "LldapUser"):
                return float(sample.value)
    raise AssertionError("no such metric")


# --- finalizers ----------------------------------------------------------------------------------


def test_manually_removed_finalizer_is_added_again(bed):
    bed.user("alice")
    bed.settle()
    bed.merge("LldapUser", "alice", {"metadata": {"finalizers": []}})
    bed.settle()
    assert bed.get("LldapUser", "alice")["metadata"]["finalizers"] == [FINALIZER]


# --- beside GitOps -------------------------------------------------------------------------------


def test_reapplying_unchanged_manifest_causes_no_api_writes(bed):
    bed.user("alice", displayName="Al")
    bed.settle()
    before = bed.get("LldapUser", "alice")
    bed.clear_logs()
    for _ in range(12):
        bed.run(5)
        bed.user("alice", displayName="Al")
    bed.settle()
    after = bed.get("LldapUser", "alice")
    assert after["metadata"]["resourceVersion"] == before["metadata"]["resourceVersion"]
    assert after["metadata"]["finalizers"] == [FINALIZER]
    assert bed.api_writes() == []
    ours = [e for e in after["metadata"]["managedFields"] if e["manager"] == "lldap-operator"]
    fields = {entry.get("subresource", ""): set(entry["fieldsV1"]) for entry in ours}
    assert fields == {"": {"f:metadata"}, "status": {"f:status"}}
    metadata = next(e for e in ours if not e.get("subresource"))["fieldsV1"]["f:metadata"]
    assert set(metadata) == {"f:finalizers"}
