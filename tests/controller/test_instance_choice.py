"""Tests which operator instance serves an object, and which fields the informer cache keeps."""

import copy

import pytest

from controller.api import DRY_RUN_ANNOTATION, INSTANCE_LABEL, PAUSED_ANNOTATION
from controller.harness import Resource, Service
from controller.kubernetes.cache import metadata_only, stub_foreign
from controller.kubernetes.resource import can_inherit, in_dry_run, is_paused, service


def an_object(label, recorded=None):
    labels = {} if label is None else {INSTANCE_LABEL: label, "team": "blue"}
    return {
        "apiVersion": "v1",
        "kind": "LldapUser",
        "metadata": {
            "name": "alice",
            "namespace": "a",
            "uid": "u",
            "resourceVersion": "1",
            "generation": 3,
            "labels": labels,
            "finalizers": ["f"],
            "managedFields": [{"manager": "kubectl"}],
            "annotations": {
                DRY_RUN_ANNOTATION: "true",
                "kubectl.kubernetes.io/last-applied-configuration": "{...}",
            },
        },
        "spec": {"username": "alice"},
        "status": {} if recorded is None else {"instance": recorded},
    }


@pytest.mark.parametrize(
    ("label", "recorded", "expected"),
    [
        ("mine", None, Service.SERVED),
        ("mine", "", Service.SERVED),
        ("mine", "mine", Service.SERVED),
        ("mine", "other", Service.HELD),
        ("other", "mine", Service.TO_RELEASE),
        (None, "mine", Service.TO_RELEASE),
        ("other", None, Service.FOREIGN),
        ("other", "other", Service.FOREIGN),
        (None, None, Service.FOREIGN),
        (None, "other", Service.FOREIGN),
    ],
)
def test_instance_label_and_status_instance_decide_which_operator_serves_object(
    label, recorded, expected
):
    assert service(Resource(an_object(label, recorded)), "mine") is expected


@pytest.mark.parametrize("label", [None, "", "default"])
def test_object_without_instance_label_belongs_to_default_instance(label):
    assert service(Resource(an_object(label)), "default") is Service.SERVED
    assert service(Resource(an_object(label, "default")), "other") is Service.FOREIGN


@pytest.mark.parametrize(("label", "recorded"), [("mine", None), ("mine", "other"), (None, "mine")])
def test_cache_drops_only_managed_fields_and_last_applied_from_own_objects(label, recorded):
    whole = an_object(label, recorded)
    kept = stub_foreign("mine")(an_object(label, recorded))
    assert kept["spec"] == whole["spec"]
    assert kept["status"] == whole["status"]
    assert kept["metadata"]["annotations"] == {DRY_RUN_ANNOTATION: "true"}
    assert kept["metadata"].keys() == whole["metadata"].keys() - {"managedFields"}


def test_cache_keeps_only_identity_and_instance_label_of_other_instances_objects():
    kept = stub_foreign("mine")(an_object("other", "other"))
    assert kept == {
        "kind": "LldapUser",
        "metadata": {
            "name": "alice",
            "namespace": "a",
            "uid": "u",
            "resourceVersion": "1",
            "labels": {INSTANCE_LABEL: "other"},
        },
    }
    assert service(Resource(kept), "mine") is Service.FOREIGN


def test_stub_foreign_keeps_minimal_object_without_labels_unchanged():
    bare = {"kind": "LldapUser", "metadata": {"name": "alice", "namespace": "a", "uid": "u"}}
    assert stub_foreign("mine")(copy.deepcopy(bare)) == bare


def test_stub_foreign_does_not_mutate_object_of_another_instance():
    whole = an_object("other")
    stub_foreign("mine")(whole)
    assert whole == an_object("other")


def test_cache_keeps_only_name_namespace_uid_and_resource_version_of_secret():
    secret = {
        "kind": "Secret",
        "metadata": {
            "name": "s",
            "namespace": "a",
            "uid": "u",
            "resourceVersion": "7",
            "labels": {"x": "y"},
            "annotations": {"kubectl.kubernetes.io/last-applied-configuration": "hunter2"},
            "managedFields": [{"fieldsV1": "hunter2"}],
        },
        "data": {"password": "aHVudGVyMg=="},
    }
    assert metadata_only(secret) == {
        "metadata": {"name": "s", "namespace": "a", "uid": "u", "resourceVersion": "7"}
    }


@pytest.mark.parametrize(
    ("annotations", "deleting", "dry_run", "paused", "inherits"),
    [
        ({}, False, False, False, True),
        ({}, True, False, False, False),
        ({DRY_RUN_ANNOTATION: "true"}, False, True, False, False),
        ({PAUSED_ANNOTATION: "true"}, False, False, True, False),
        ({PAUSED_ANNOTATION: "false", DRY_RUN_ANNOTATION: ""}, False, False, False, True),
        ({PAUSED_ANNOTATION: "False", DRY_RUN_ANNOTATION: "off"}, False, False, False, True),
        ({PAUSED_ANNOTATION: "True"}, False, False, True, False),
        ({PAUSED_ANNOTATION: "0", DRY_RUN_ANNOTATION: "yes"}, False, True, False, False),
        ({PAUSED_ANNOTATION: "bald", DRY_RUN_ANNOTATION: " NO "}, False, False, True, False),
    ],
)
def test_annotations_and_deletion_decide_dry_run_paused_and_can_inherit(
    annotations, deleting, dry_run, paused, inherits
):
    obj = an_object("mine")
    obj["metadata"]["annotations"] = annotations
    if deleting:
        obj["metadata"]["deletionTimestamp"] = "2030-01-01T00:00:00Z"
    resource = Resource(obj)
    assert in_dry_run(resource) is dry_run
    assert is_paused(resource) is paused
    assert can_inherit(resource) is inherits
