"""Tests of `validate` on folders with kustomizations, Helm charts and template variables."""

import gzip
import shlex
import subprocess
from pathlib import Path

import pytest
import yaml

from tests.support.kustomize import KUBECTL, NO_KUBECTL
from tests.support.manifestfiles import FLUX, group, manifest, schema, secret, user, validate

IDA = user("ida", passwordPolicy="Manage", passwordSecretRef={"name": "pw"}, groups=["crew"])
FILES = {
    "app/people.yaml": [group("crew"), IDA],
    "app/kustomization.yaml": {"resources": ["people.yaml"]},
}
PATCH = manifest("LldapUser", "ida", {"disabled": True})


def overlay(**fields):
    return {"prod/kustomization.yaml": {"resources": ["../app"], **fields}}


def targeting(**target):
    return overlay(patches=[{"target": target, "patch": "[]"}])


CHANGING = {
    "namespace": overlay(namespace="people"),
    "prefix": overlay(namePrefix="x-"),
    "annotations": overlay(commonAnnotations={"a": "b"}),
    "patch file": overlay(patches=[{"path": "p.yaml"}]) | {"prod/p.yaml": PATCH},
    "inline patch": overlay(patchesStrategicMerge=[yaml.safe_dump(PATCH)]),
    "pattern": targeting(kind="Lldap.*"),
    "any kind": targeting(labelSelector="a=b"),
    "replacement": overlay(replacements=[{"targets": [{"select": {"kind": "LldapGroup"}}]}]),
    "transformer": overlay(transformers=["t.yaml"]),
    "password": overlay(secretGenerator=[{"name": "pw"}]),
    "component": overlay(components=["../c"]) | {"c/Kustomization": {"nameSuffix": "-x"}},
    "left out": {"app/kustomization.yaml": {"resources": []}},
    "broken": {"app/kustomization.yaml": "resources: [", "app/patch.yaml": PATCH},
    "broken Flux": {"ks.yaml": yaml.safe_dump(FLUX) + "spec:\n\tpath: ./app\n"},
    "remote base": targeting(kind="LldapUser")
    | {"app/kustomization.yaml": {"resources": ["git@x"]}},
    "two overlays": {f"b/{name[4:]}": content for name, content in FILES.items()},
    "Flux": {"ks.yaml": FLUX | {"spec": {"path": "./app", "targetNamespace": "people"}}},
}
HARMLESS = {
    "the same namespace": overlay(namespace="default"),
    "other kinds": targeting(kind="(Deployment|Job)"),
    "another name": targeting(name="web"),
    "another Secret": overlay(secretGenerator=[{"name": "web"}], images=[{"name": "x"}]),
    "other objects": {"web/kustomization.yaml": {"namePrefix": "x-", "resources": ["."]}},
    "Flux": {"ks.yaml": FLUX | {"spec": {"path": "./app", "targetNamespace": "default"}}},
}


@pytest.mark.parametrize("case", CHANGING)
def test_validate_suggests_k_flag_when_kustomization_may_change_lldap_objects(check, case):
    code, (line, _summary) = check(FILES | CHANGING[case])
    assert code == 0
    assert " -k " in line


@pytest.mark.parametrize("case", HARMLESS)
def test_validate_does_not_warn_when_kustomization_cannot_change_lldap_objects(check, case):
    assert check(FILES | HARMLESS[case]) == (0, ["2 objects, 0 mistakes, 0 warnings"])


def test_validate_warns_when_kustomize_base_is_outside_the_folder(check):
    line, summary = check(FILES | overlay(), path="prod")[1]
    assert ("-k prod" in line, summary) == (True, "0 objects, 0 mistakes, 1 warning")


def test_validate_still_checks_fields_that_kustomization_cannot_change(check):
    typos = {"app/people.yaml": [group("crew"), user("ida", groups=["crow"], firstname="Ida")]}
    moved = "\n".join(check(FILES | typos | overlay(namespace="people"))[1])
    patched = "\n".join(check(targeting(kind="LldapUser"))[1])
    assert ('write "crew"' in moved, 'write "crew"' in patched) == (True, False)
    assert "write firstName" in patched


def test_validate_k_fails_when_folder_or_kustomize_binary_is_missing(check, monkeypatch):
    assert "-k needs a readable folder" in check({}, path="-kgone")[1][0]
    monkeypatch.setenv("PATH", "/nonexistent")
    code, lines = check(FILES, path="-kapp")
    assert (code, "needs kubectl or kustomize" in lines[0]) == (1, True)


@pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)
def test_validate_suggests_working_pipe_command_when_kustomize_build_needs_flags(
    check, monkeypatch
):
    monkeypatch.setenv("PATH", str(Path(KUBECTL).parent))
    outside = {
        "crew.yaml": [group("crew")],
        "my app/Kustomization": {"resources": ["../crew.yaml"]},
    }
    code, (line, _) = check(outside, path="-kmy app")
    build, _, command = line.rpartition(": ")[2].partition(" | ")
    assert (code, command) == (1, "kubectl lldap validate - --namespace default")
    built = subprocess.check_output([*shlex.split(build), "--load-restrictor=LoadRestrictionsNone"])
    assert validate(built) == (0, ["1 object, 0 mistakes, 0 warnings"])


TEMPLATE = yaml.safe_dump(group("crew")) + "# {{ .Values.name }}"
CHART = {"chart/Chart.yaml": {"name": "people"}}
UNCHECKED = {
    "template": CHART | {"chart/templates/group.yaml": TEMPLATE},
    "named template": CHART | {"chart/templates/_group.tpl": TEMPLATE},
    "values": CHART | {"chart/values.yaml": {"extraObjects": [group("crew")]}},
    "values as text": CHART | {"chart/values.yaml": {"extraObjects": [TEMPLATE]}},
    "hidden file": {"chart/.crew.yaml": group("crew")},
    "hidden folder": {"chart/.more/crew.yaml": group("crew")},
}


@pytest.mark.parametrize("case", UNCHECKED)
def test_validate_lists_helm_templates_and_hidden_files_as_not_checked_and_exits_0(check, case):
    code, lines = check(UNCHECKED[case])
    assert code == 0
    assert any(line.startswith("chart") and "not checked" in line for line in lines)
    code, lines = check({}, "--exclude=chart")
    assert (code, "not checked" in "".join(lines)) == (0, False)


def test_validate_warns_about_packed_chart_only_if_it_contains_lldap_kinds(check, tmp_path):
    check(FILES | CHART | {"chart/charts/.keep": "", "chart/templates/NOTES.txt": TEMPLATE})
    for content, warnings in (("kind: Pod", "0 warnings"), (TEMPLATE, "1 warning")):
        (tmp_path / "chart/charts/more.tgz").write_bytes(gzip.compress(content.encode()))
        assert check({})[1][-1] == f"2 objects, 0 mistakes, {warnings}"


def test_validate_skips_excluded_files_and_folders(check):
    files = {"a/people.yaml": [user("a")], "a/old/x.yaml": [user("a")], "b.tpl.yaml": [user("a")]}
    assert check(files, "--exclude=a/old/", "--exclude=*.tpl.yaml")[0] == 0
    assert check(files, "--exclude=ld", "--exclude=*.tpl.yaml")[0] == 1


def test_validate_names_unparsable_file_that_may_hold_referenced_secret(check):
    broken = yaml.safe_dump(secret("pw")) + "data: [\n"
    line, summary = check(FILES | {"pw.yaml": broken, "other.json": "{,"})[1]
    assert line.endswith(
        "spec.passwordSecretRef: pw.yaml may hold the Secret, and is not valid YAML"
    )
    assert summary == "2 objects, 0 mistakes, 0 warnings"


def test_validate_skips_only_mistakes_that_a_template_variable_could_fix():
    objects = [
        group("g", displayName="${APP}-users", allowedNamespaces=["${NAMESPACE}"]),
        schema("badge", "Integer"),
        user("a", "b", groups=["${APP}-users", "wiki-users", "famliy"], disabled="${OFF:=false}"),
        user("c", attributes=[{"name": "badge", "value": ["${BADGE}"]}], expiresAt="${END}"),
    ]
    mistakes = [line for line in validate(objects)[1][:-1] if ": not checked: " not in line]
    assert len(mistakes) == 1
    assert 'no LldapGroup has the displayName "famliy"' in mistakes[0]
