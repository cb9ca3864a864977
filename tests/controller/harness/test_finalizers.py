"""Tests for adding and removing the operator's finalizer without changing other finalizers."""

import contextlib
import copy
import functools

import orjson
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from controller.harness import (
    ObjectGone,
    Resource,
    StaleObject,
    ensure_finalizer,
    remove_finalizer,
)
from tests.support.kubebed import FINALIZER, ApiServerBed, on_write, status_answer

A, B = "example.org/a", "example.org/b"
PATCH_REFUSED = "the server rejected our request due to an error in our request"


@pytest.fixture
def bed():
    return ApiServerBed()


def finalizers(bed, name="alice"):
    return bed.get(name).finalizers


def patches(bed):
    return [orjson.loads(call.body) for call in bed.writes()]


# --- adding the finalizer ------------------------------------------------------------------------


def test_finalizer_patch_has_uid_and_resource_version_preconditions(bed):
    resource = bed.create()
    uid, version = resource.uid, resource.resource_version
    ensure_finalizer(bed.kube, resource, FINALIZER)
    tests = {op["path"]: op["value"] for op in patches(bed)[0] if op["op"] == "test"}
    assert tests == {"/metadata/uid": uid, "/metadata/resourceVersion": version}


def test_ensure_finalizer_adds_no_duplicate_when_two_workers_race(bed):
    first, second = bed.create(finalizers=[A]), bed.get()
    assert ensure_finalizer(bed.kube, first, FINALIZER)
    assert not ensure_finalizer(bed.kube, second, FINALIZER)
    assert finalizers(bed) == [A, FINALIZER]


def test_ensure_finalizer_raises_stale_object_after_concurrent_spec_change(bed):
    resource = bed.create()
    bed.merge({"spec": {"displayName": "Al"}})
    with pytest.raises(StaleObject):
        ensure_finalizer(bed.kube, resource, FINALIZER)
    assert finalizers(bed) == []


def test_ensure_finalizer_raises_object_gone_when_object_was_deleted_or_recreated(bed):
    resource = bed.create()
    bed.delete()
    with pytest.raises(ObjectGone):
        ensure_finalizer(bed.kube, resource, FINALIZER)
    # The patch gets a conflict, and the read that follows finds that the object is gone.
    bed.transport.before = on_write(status_answer(409, "Conflict"), times=1)
    with pytest.raises(ObjectGone):
        ensure_finalizer(bed.kube, resource, FINALIZER)
    bed.create()
    with pytest.raises(ObjectGone):
        ensure_finalizer(bed.kube, resource, FINALIZER)
    assert finalizers(bed) == []


def test_ensure_finalizer_raises_stale_object_after_three_conflicts(bed):
    resource = bed.create()
    changes = iter(range(100))

    def before(call):
        if call.method == "PATCH":
            bed.merge({"metadata": {"labels": {"n": str(next(changes))}}})

    bed.transport.before = before
    with pytest.raises(StaleObject):
        ensure_finalizer(bed.kube, resource, FINALIZER)
    assert len(bed.writes()) == 3


# --- removing the finalizer ----------------------------------------------------------------------


def test_remove_finalizer_returns_false_when_object_is_not_found(bed):
    resource = bed.create(finalizers=[FINALIZER])
    bed.transport.before = on_write(status_answer(404, "NotFound"))
    assert not remove_finalizer(bed.kube, resource, FINALIZER)


@pytest.mark.parametrize(
    "refusal",
    [
        pytest.param(status_answer(409, "Conflict"), id="409"),
        pytest.param(status_answer(422, "Invalid", PATCH_REFUSED), id="422"),
    ],
)
def test_remove_finalizer_rereads_object_and_retries_after_409_or_422(bed, refusal):
    bed.create(finalizers=[FINALIZER])
    deleted = bed.delete()
    bed.transport.before = on_write(refusal, times=1)
    assert remove_finalizer(bed.kube, deleted, FINALIZER)
    assert not bed.exists()
    methods = [answered.call.method for answered in bed.transport.calls]
    assert methods == ["PATCH", "GET", "PATCH"]


def test_remove_finalizer_does_not_touch_recreated_object_with_same_name(bed):
    bed.create(finalizers=[FINALIZER])
    deleted = bed.delete()
    bed.merge({"metadata": {"finalizers": []}})
    bed.create(finalizers=[FINALIZER])
    assert not remove_finalizer(bed.kube, deleted, FINALIZER)
    assert finalizers(bed) == [FINALIZER]


# --- the informer cache --------------------------------------------------------------------------


def test_finalizer_updates_do_not_mutate_cached_object(bed):
    listed = bed.create(finalizers=[A]).raw
    before = copy.deepcopy(listed)
    resource = Resource(listed)
    ensure_finalizer(bed.kube, resource, FINALIZER)
    remove_finalizer(bed.kube, resource, FINALIZER)
    assert listed == before


# --- against concurrent writers ------------------------------------------------------------------

STEPS = st.lists(
    st.sampled_from(["add-a", "add-b", "drop-a", "drop-b", "label", "spec"]), max_size=4
)


@functools.cache
def _shared_bed():
    return ApiServerBed()


class Others:
    """Simulates other clients that edit the object's finalizers, labels and spec."""

    def __init__(self, bed, finalizers):
        self.bed = bed
        self.finalizers = finalizers

    def act(self, step):
        now = str(self.bed.clock.monotonic())
        self.bed.clock.advance(1)
        if step == "label":
            self.bed.merge({"metadata": {"labels": {"n": now}}})
        elif step == "spec":
            self.bed.merge({"spec": {"displayName": now}})
        else:
            self.change(A if step.endswith("a") else B, puts_on=step.startswith("add"))

    def change(self, name, *, puts_on):
        self.finalizers = [f for f in self.finalizers if f != name] + [name] * puts_on
        self.bed.merge({"metadata": {"finalizers": self.finalizers}})


@settings(max_examples=60)
@given(st.data())
def test_finalizer_updates_preserve_other_finalizers_under_concurrent_edits(data):
    """The operator's own finalizer changes only if the call returns True."""
    bed = _shared_bed()
    others = Others(bed, data.draw(st.lists(st.sampled_from([A, B, FINALIZER]), unique=True)))
    puts_on = data.draw(st.booleans())
    resource = bed.create(finalizers=others.finalizers)

    def before(call):
        for step in data.draw(STEPS) if call.method == "PATCH" else ():
            others.act(step)

    bed.transport.before = before
    change = ensure_finalizer if puts_on else remove_finalizer
    wrote = False
    try:
        with contextlib.suppress(StaleObject):
            wrote = change(bed.kube, resource, FINALIZER)
        expected = [f for f in others.finalizers if f != FINALIZER or not wrote]
        assert sorted(finalizers(bed)) == sorted(expected + [FINALIZER] * (wrote and puts_on))
    finally:
        bed.merge({"metadata": {"finalizers": []}})
        bed.delete()
