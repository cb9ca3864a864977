"""Tests that the sandbox finishes deleting a namespace or CRD despite concurrent client writes."""

import pytest

from controller.api import LLDAP_USER
from sandbox.apiserver.deletion import Deletion
from tests.support.kubebed import ApiServerBed


@pytest.mark.parametrize(
    ("collection", "name"),
    [
        ("/api/v1/namespaces", "team-a"),
        ("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", LLDAP_USER.crd_name),
    ],
)
def test_namespace_or_crd_deletion_completes_when_client_deletes_its_objects_first(
    collection, name, monkeypatch
):
    bed, delete = ApiServerBed(), Deletion.delete
    bed.create("alice")
    bed.admin.delete(f"{collection}/{name}")

    def delete_after_client(deletion, *arguments):
        monkeypatch.setattr(Deletion, "delete", delete)
        bed.delete("alice")
        return deletion.delete(*arguments)

    monkeypatch.setattr(Deletion, "delete", delete_after_client)
    bed.api.step()
    bed.api.step()
    assert name not in {each["metadata"]["name"] for each in bed.admin.get(collection)["items"]}
