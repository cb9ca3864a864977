"""What was released of the API keeps its names, and what is generated from it is up to date."""

import pytest

from controller import api
from controller.api import GROUP, KINDS
from controller.api.schema import custom_resource_definition
from controller.commands import generate
from controller.telemetry.events import EventReason
from tests.support.envtest import ROOT


def test_a_kind_has_the_names_that_users_know():
    assert [(kind.kind, kind.plural, kind.short, kind.finalizer) for kind in KINDS] == [
        ("LldapUser", "lldapusers", "llu", f"{GROUP}/user-cleanup"),
        ("LldapGroup", "lldapgroups", "llg", f"{GROUP}/group-cleanup"),
        ("LldapMembership", "lldapmemberships", "llm", f"{GROUP}/membership-cleanup"),
        (
            "LldapAttributeSchema",
            "lldapattributeschemas",
            "llas",
            f"{GROUP}/attribute-schema-cleanup",
        ),
    ]


def test_labels_annotations_and_the_attribute_in_lldap_have_the_names_that_users_know():
    assert f"{GROUP}/lldap-instance" == api.INSTANCE_LABEL
    assert api.BUILT_IN_ANNOTATION == "lldap-resources-operator.lukidoescode.com/built-in"
    assert f"{GROUP}/dry-run" == api.DRY_RUN_ANNOTATION
    assert f"{GROUP}/paused" == api.PAUSED_ANNOTATION
    assert f"{GROUP}/reconcile-at" == api.RECONCILE_AT_ANNOTATION
    assert api.API_VERSION == "lldap-operator.lukidoescode.com/v1alpha1"
    assert api.MARK_ATTRIBUTE == "kubernetes-owner"


@pytest.mark.parametrize("kind", KINDS, ids=lambda kind: kind.short)
def test_tools_that_uninstall_or_prune_leave_the_crd(kind):
    annotations = custom_resource_definition(kind)["metadata"]["annotations"]
    assert annotations["helm.sh/resource-policy"] == "keep"
    assert "Prune=false" in annotations["argocd.argoproj.io/sync-options"]
    assert annotations["kustomize.toolkit.fluxcd.io/prune"] == "disabled"


# --- what is generated -------------------------------------------------------------------------


def test_the_generated_files_are_what_the_code_says(capsys):
    assert generate.main(["--check"]) == 0, capsys.readouterr().err


def test_no_other_file_is_among_the_crds():
    found = {f"deploy/crds/{file.name}" for file in (ROOT / "deploy" / "crds").iterdir()}
    found.remove("deploy/crds/Kustomization")  # its name keeps it from `kubectl apply -f`
    assert found == {path for path in generate.generated() if path.startswith("deploy/crds/")}


def test_the_check_names_files_that_differ_and_writes_nothing(tmp_path, capsys):
    assert generate.main([], tmp_path) == 0
    assert generate.main(["--check"], tmp_path) == 0
    stale = tmp_path / "deploy/crds/lldapusers.yaml"
    missing = tmp_path / "docs/reference/metadata.md"
    stale.write_text("other\n")
    missing.unlink()
    assert generate.main(["--check"], tmp_path) == 1
    lines = capsys.readouterr().err.splitlines()
    assert [line.split()[0] for line in lines] == [
        "deploy/crds/lldapusers.yaml",
        "docs/reference/metadata.md",
    ]
    assert stale.read_text() == "other\n"
    assert not missing.exists()


def test_the_page_of_reasons_says_when_each_is_looked_at_again():
    lines = (ROOT / "docs/reference/reasons.md").read_text().splitlines()
    rows = [line.strip("| ").split(" | ") for line in lines if line.startswith("| `")]
    found = {row[0].strip("`"): row[2].partition("<br>")[2] for row in rows}
    expected = {
        "Conflict": "*Retried after 10 min.*",
        "DependencyNotReady": "*Retried after 10 s.*",
        "Progressing": "*Retried after 5 s.*",
        "Verified": "",
        "Refused": "*Retried with a back-off of at most 5 min.*",
    }
    assert {reason: found[reason] for reason in expected} == expected


def test_every_event_of_the_page_is_told_by_somebody():
    sources = [path.read_text() for path in (ROOT / "controller").rglob("*.py")]
    told = "".join(source for source in sources if "class EventReason" not in source)
    assert [reason for reason in EventReason if f"EventReason.{reason.name}" not in told] == []
