"""Tests that the manifests in docs/examples can be applied and deleted in any order."""

import base64
import random

import pytest
import yaml

from controller.api import KINDS
from controller.api.names import OPERATOR_ATTRIBUTES
from informers import StatusError
from tests.support.bed import Bed
from tests.support.examples import FOLDER, OPERATOR_NAMESPACE, documents, path_of

SAMPLES = 15
# This is long enough for two periodic resyncs.
SECONDS = 1300


def bed_of_examples(seed=1, **settings):
    bed = Bed(seed=seed, virtual_group_namespace=OPERATOR_NAMESPACE, **settings)
    body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": OPERATOR_NAMESPACE}}
    bed.admin.post("/api/v1/namespaces", body)
    bed.start(own_namespace=OPERATOR_NAMESPACE)
    with bed.lldap.database() as store:
        store.create_user("mallory", "mallory@example.org", "Mallory")
        store.create_group("others")
        store.add_member("mallory", 4)
    bed.settle()
    return bed


def apply(bed, document):
    bed.admin.patch(
        path_of(document),
        document,
        content_type="application/apply-patch+yaml",
        field_manager="person",
        force=True,
    )


def not_ready(bed, wanted):
    found = []
    for document in (each for each in wanted if each["kind"] != "Secret"):
        metadata = document["metadata"]
        status, reason = bed.ready(document["kind"], metadata["name"], metadata["namespace"])
        if status != "True":
            found.append(f"{document['kind']} {metadata['name']}: {reason}")
    return found


def gone(bed, document):
    try:
        bed.admin.get(path_of(document))
    except StatusError as error:
        return error.code == 404
    return False


def everything(bed):
    """Return all accounts, groups and attributes in lldap, for a comparison.

    Modification dates and the schemas of the operator's own attributes are left out.
    """
    state = bed.lldap.snapshot()
    return [
        (
            {
                key: ({k: v for k, v in row.columns.items() if "modified" not in k}, row.links)
                for key, row in table.rows.items()
            },
            [row.attributes for row in table.rows.values()],
            [
                attribute
                for name, attribute in table.stored.items()
                if name not in OPERATOR_ATTRIBUTES
            ],
        )
        for table in (state.users, state.groups)
    ]


def test_example_manifests_cover_every_kind():
    assert {d["kind"] for d in documents()} == {"Secret", *(kind.kind for kind in KINDS)}
    assert {path.name for path in FOLDER.glob("*.yaml")} == {
        "attribute-schema.yaml",
        "built-in-group.yaml",
        "first-password.yaml",
        "group.yaml",
        "help-desk.yaml",
        "membership.yaml",
        "program.yaml",
        "user.yaml",
    }


@pytest.mark.parametrize("seed", range(SAMPLES))
@pytest.mark.sampled(every=4, ci=4)
def test_examples_applied_and_deleted_in_any_order_leave_lldap_unchanged(seed):
    chance = random.Random(seed)
    bed = bed_of_examples(seed, recycle_bin_seconds=0)
    before = everything(bed)
    wanted = documents()
    chance.shuffle(wanted)
    for document in wanted:
        apply(bed, document)
        bed.run(chance.choice([0, 0, 1, 30]))
    bed.run(60)
    assert not_ready(bed, wanted) == []
    for name in ("alice", "bob"):
        secret = bed.get("Secret", f"{name}-password", "default")
        assert bed.login(name, base64.b64decode(secret["data"]["password"]).decode()) == 200
    chance.shuffle(wanted)
    for document in wanted:
        bed.admin.delete(path_of(document))
        bed.run(chance.choice([0, 0, 1, 30]))
    bed.run(120)
    left = [document["metadata"]["name"] for document in wanted if not gone(bed, document)]
    # The operator recreates the LldapGroup of this built-in lldap group.
    assert left == ["default--lldap-password-manager"]
    assert everything(bed) == before
    virtual = bed.admin.get("/apis/lldap-operator.lukidoescode.com/v1alpha1/lldapgroups")["items"]
    assert len(virtual) == 3


def test_reapplying_ready_examples_causes_no_operator_writes():
    bed = bed_of_examples()
    for document in documents():
        apply(bed, document)
    bed.run(40)
    assert not_ready(bed, documents()) == []
    bed.clear_logs()
    # Applying stringData again gives the Secret a new resourceVersion, which the status records.
    for document in (each for each in documents() if each["kind"] != "Secret"):
        apply(bed, document)
    bed.run(SECONDS, step=100)
    assert bed.mutations() == []
    assert bed.api_writes() == []


@pytest.mark.parametrize("without", ["attribute-schema.yaml", "user.yaml", "group.yaml"])
def test_examples_become_ready_after_missing_dependency_is_applied(without):
    bed = bed_of_examples()
    missing = list(yaml.safe_load_all((FOLDER / without).read_text()))
    paths = {path_of(document) for document in missing}
    for document in documents():
        if path_of(document) not in paths:
            apply(bed, document)
    bed.run(30)
    assert not_ready(bed, [d for d in documents() if path_of(d) not in paths])
    for document in missing:
        apply(bed, document)
    bed.run(30)
    assert not_ready(bed, documents()) == []
