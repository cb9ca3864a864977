"""Tests for how each reason of the Ready condition appears in the status, kubectl and kstatus."""

import re

import orjson
import pytest

from controller.api.reasons import Reason
from controller.harness import MAX_CONDITION_MESSAGE_BYTES, find
from controller.reconcilers.unapplied.note import without_note
from sandbox.apiserver.messages import Request
from tests.controller.situations import GROUP, SITUATIONS, stage
from tests.support.directory import Directory

PAIRS = sorted(SITUATIONS, key=lambda pair: (pair[1], pair[0].kind))
WHAT_TO_DO = re.compile(
    r"\b(add|change|check|choose|correct|create|delete|let|look|make|must|put|remove|removed|see|"
    r"set|stop|use|wait)\b|kubectl lldap release|comes back|tried again|once more",
    re.IGNORECASE,
)


def test_situations_table_covers_exactly_every_kind_and_reason_pair():
    assert set(SITUATIONS) == {(kind, reason) for reason in Reason for kind in reason.kinds}


def kstatus(obj):
    """Return the status that the kstatus library would compute for a custom resource."""
    metadata, status = obj["metadata"], obj["status"]
    if metadata.get("deletionTimestamp"):
        return "Terminating"
    conditions = {each["type"]: each["status"] for each in status["conditions"]}
    seen = status.get("observedGeneration", metadata["generation"])
    if seen != metadata["generation"] or conditions.get("Reconciling") == "True":
        return "InProgress"
    if conditions.get("Stalled") == "True":
        return "Failed"
    return "Current" if conditions["Ready"] == "True" else "InProgress"


def expected_kstatus(reason, obj):
    if obj["metadata"].get("deletionTimestamp"):
        return "Terminating"
    if reason.rule.ready == "True":
        return "Current"
    return "Failed" if reason.rule.terminal else "InProgress"


def columns(bed, on):
    """Return the columns that `kubectl get -o wide` prints for the object, keyed by name."""
    headers = {"accept": "application/json;as=Table;v=v1;g=meta.k8s.io"}
    path = bed.path(on.kind.kind, on.namespace, on.name)
    table = orjson.loads(bed.api.request(Request("GET", path, {}, headers, b"")).body)
    names = [each["name"] for each in table["columnDefinitions"]]
    return dict(zip(names, table["rows"][0]["cells"], strict=True))


@pytest.mark.parametrize(
    ("kind", "reason"), PAIRS, ids=[f"{kind.kind}-{reason}" for kind, reason in PAIRS]
)
@pytest.mark.sampled(every=4)
def test_each_reason_shows_in_ready_condition_kstatus_and_printer_columns(kind, reason):
    on = SITUATIONS[kind, reason](kind)
    obj, expected = on.obj, reason.rule.ready
    ready = find(obj["status"], "Ready")
    message = ready["message"]
    assert (ready["status"], ready["reason"]) == (expected, reason)
    assert 0 < len(message.encode()) <= MAX_CONDITION_MESSAGE_BYTES
    assert expected == "True" or WHAT_TO_DO.search(message), message
    assert kstatus(obj) == expected_kstatus(reason, obj)
    printed = columns(on.bed, on)
    assert (printed["Ready"], printed["Reason"]) == (expected, reason)
    assert printed["Message"] == message


def on_reason(on):
    return on.bed.ready(on.kind.kind, on.name, on.namespace)[1]


def test_condition_message_keeps_advice_within_size_limit_when_names_are_long():
    on = stage(GROUP)
    long = "\N{GRINNING FACE}" * 128
    Directory(on.bed).make_user("member")
    Directory(on.bed).make_group(long, "member")
    on.bed.start()
    on.make(displayName=long, name="n" * 170)
    on.bed.settle()
    assert on_reason(on) == Reason.NOT_ADOPTED
    message = without_note(on.bed.message("LldapGroup", on.name))
    assert len(message.encode()) <= MAX_CONDITION_MESSAGE_BYTES
    assert message.startswith("group \N{GRINNING FACE}")
    assert message.endswith(
        f'set its attribute kubernetes-owner to "invite default team-a/{on.name}"'
    )
    assert "\ufffd" not in message


def test_not_adopted_message_outside_a_pod_keeps_the_invitation_that_needs_no_plugin(bed):
    web_ui = Directory(bed)
    web_ui.make_user("christopher.alexander", "lldap_strict_readonly")
    bed.start()
    bed.user("christopher.alexander")
    bed.settle()
    message = bed.message("LldapUser", "christopher.alexander")
    assert len(message.encode()) <= MAX_CONDITION_MESSAGE_BYTES
    assert "choose another username" in message
    assert message.endswith(
        "open the user under Users in lldap's web UI, set the field Kubernetes-owner to "
        '"invite default team-a/christopher.alexander", and click "Save changes"'
    )
