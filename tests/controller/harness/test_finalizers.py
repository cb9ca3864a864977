"""Finalizers: ours is put on and taken off, and nobody else's entry is ever touched."""

import contextlib
import copy
import functools

import orjson
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from controller.kubernetes.resource import Resource
from controller.kubernetes.updates import (
    ObjectGone,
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


# --- putting it on -------------------------------------------------------------------------------


def test_the_patch_tests_the_uid_and_the_version_it_was_computed_from(bed):
    resource = bed.create()
    uid, version = resource.uid, resource.resource_version
    ensure_finalizer(bed.kube, resource, FINALIZER)
    tests = {op["path"]: op["value"] for op in patches(bed)[0] if op["op"] == "test"}
    assert tests == {"/metadata/uid": uid, "/metadata/resourceVersion": version}


def test_two_racing_workers_put_on_one(bed):
    first, second = bed.create(finalizers=[A]), bed.get()
    assert ensure_finalizer(bed.kube, first, FINALIZER)
    assert not ensure_finalizer(bed.kube, second, FINALIZER)
    assert finalizers(bed) == [A, FINALIZER]


def test_an_object_whose_spec_changed_meanwhile_is_stale(bed):
    resource = bed.create()
    bed.merge({"spec": {"displayName": "Al"}})
    with pytest.raises(StaleObject):
        ensure_finalizer(bed.kube, resource, FINALIZER)
    assert finalizers(bed) == []


def test_an_object_that_is_gone_or_another_is_gone(bed):
    resource = bed.create()
    bed.delete()
    with pytest.raises(ObjectGone):
        ensure_finalizer(bed.kube, resource, FINALIZER)
    bed.transport.before = on_write(status_answer(409, "Conflict"), times=1)  # gone after that
    with pytest.raises(ObjectGone):
        ensure_finalizer(bed.kube, resource, FINALIZER)
    bed.create()
    with pytest.raises(ObjectGone):
        ensure_finalizer(bed.kube, resource, FINALIZER)
    assert finalizers(bed) == []


def test_who_always_loses_is_stale_and_not_for_ever_at_it(bed):
    resource = bed.create()
    changes = iter(range(100))

    def before(call):
        if call.method == "PATCH":
            bed.merge({"metadata": {"labels": {"n": str(next(changes))}}})

    bed.transport.before = before
    with pytest.raises(StaleObject):
        ensure_finalizer(bed.kube, resource, FINALIZER)
    assert len(bed.writes()) == 3


# --- taking it off -------------------------------------------------------------------------------


def test_an_object_that_is_gone_is_done(bed):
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
def test_a_refused_patch_is_read_again_and_sent_again(bed, refusal):
    bed.create(finalizers=[FINALIZER])
    deleted = bed.delete()
    bed.transport.before = on_write(refusal, times=1)
    assert remove_finalizer(bed.kube, deleted, FINALIZER)
    assert not bed.exists()
    methods = [answered.call.method for answered in bed.transport.calls]
    assert methods == ["PATCH", "GET", "PATCH"]


def test_a_namesake_keeps_its_finalizer(bed):
    bed.create(finalizers=[FINALIZER])
    deleted = bed.delete()
    bed.merge({"metadata": {"finalizers": []}})
    bed.create(finalizers=[FINALIZER])
    assert not remove_finalizer(bed.kube, deleted, FINALIZER)
    assert finalizers(bed) == [FINALIZER]


# --- refusals for good ---------------------------------------------------------------------------


def test_the_object_that_the_lister_holds_is_never_written_to(bed):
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
    """Controllers and people with finalizers, labels and wishes of their own."""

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
def test_whatever_others_do_meanwhile_only_our_entry_changes(data):
    """What others put on and took off is there, ours is as the call says."""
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
