"""Tests of `validate` and `plan` on manifests without `metadata.namespace`.

Both commands say which namespace they assume, and give no advice that depends on the assumption.
"""

import subprocess
import sys

import pytest
import yaml

from sandbox.apiserver.http import ApiServerHttp
from sandbox.lldap.http import LldapServer
from tests.support.bed import ADMIN_PASSWORD, CLUSTER
from tests.support.docpages import ROOT
from tests.support.manifestfiles import group, membership, secret, user, validate
from tests.support.planning import apply, lines, plan

GENERATED = {"passwordPolicy": "Generate", "passwordSecretRef": {"name": "pw"}}
READERS = {"displayName": "lldap_strict_readonly", "allowedNamespaces": ["auth"]}
# Each case lists the objects of two folders. Whether the objects are valid together depends on the
# namespace of the manifests that name none. With `--namespace default`, each case is a mistake.
DEPENDING = {
    "one name": ([user("bind")], [user("bind", username="chat", email="chat@example.org")]),
    "one generated Secret": ([user("wiki", **GENERATED)], [user("chat", **GENERATED)]),
    "user joins": ([user("alice", groups=["family"])], [group("family", "people")]),
    "group is joined": ([user("alice", "people", groups=["family"])], [group("family")]),
    "inclusion": ([group("all", "people", includeGroups=["family"])], [group("family")]),
    "membership": ([group("g"), membership("alice", "g")], [user("alice", "people")]),
    "built-in group": (
        [user("portal", groups=["lldap_strict_readonly"])],
        [group("default--lldap-strict-readonly", "lldap-operator", **READERS)],
    ),
}


@pytest.fixture
def check(tmp_path):
    def write_and_validate(*folders, namespace=None):
        for number, objects in enumerate(folders):
            (tmp_path / str(number)).mkdir(exist_ok=True)
            (tmp_path / f"{number}/all.yaml").write_text(yaml.safe_dump_all(objects))
        code, said = validate(paths=["-f", tmp_path], namespace=namespace)
        return code, "\n".join(said)

    return write_and_validate


@pytest.mark.parametrize("case", DEPENDING)
def test_validate_skips_namespace_dependent_checks_unless_namespace_is_given(check, case):
    code, text = check(*DEPENDING[case])
    assert code == 0
    assert "metadata.namespace: default is assumed. Give --namespace" in text
    assert "it depends on a namespace that no manifest names" in text
    code, text = check(*DEPENDING[case], namespace="default")
    assert (code, "not checked" in text) == (1, False)


@pytest.mark.parametrize("case", ["one name", "one generated Secret"])
def test_validate_assumes_manifests_in_one_folder_share_a_namespace(check, case):
    first, second = DEPENDING[case]
    assert check([*first, *second])[0] == 1


def test_validate_reports_duplicate_username_even_if_namespaces_are_unknown(check):
    assert "declares the same" in check([user("alice")], [user("alice")])[1]


def test_validate_does_not_check_user_against_secret_from_another_folder(check):
    alice = user("alice", passwordPolicy="Manage", passwordSecretRef={"name": "pw"})
    assert check([alice], [secret("pw", stringData={"other": "x"})])[1].endswith("0 warnings")


def test_validate_checks_builtin_group_access_only_if_virtual_group_namespace_is_given():
    alice = [user("alice", "people", groups=["lldap_admin"])]
    code, (line, _) = validate(alice)
    assert (code, "not checked" in line) == (0, True)
    assert validate(alice, "--lldap-virtual-group-namespace=people")[1][:-1] == []
    assert validate(alice, "--lldap-virtual-group-namespace=auth")[0] == 1


ASSUMED = "is assumed. Give --namespace, or pipe in what your tool builds"


def test_plan_assumes_context_namespace_and_reports_the_assumption(bed):
    apply(bed, [user("alice")])
    assert lines(bed, [user("alice", disabled=True)], context="team-a") == [
        "~ alice disable",
        f"unknown: the namespace of LldapUser alice: team-a {ASSUMED}",
        "0 to create, 1 to change, 0 to delete",
    ]


def test_plan_command_reads_default_namespace_from_kubeconfig(bed, tmp_path):
    apply(bed, [user("alice")])
    file = tmp_path / "kubeconfig"
    with ApiServerHttp(bed.api) as api, LldapServer(bed.lldap) as lldap:
        api.kubeconfig(file)
        config = yaml.safe_load(file.read_text())
        config["contexts"][0]["context"]["namespace"] = "team-a"
        file.write_text(yaml.safe_dump(config))
        settings = {
            "KUBECONFIG": str(file),
            "LLDAP_URL": lldap.url,
            "LLDAP_ADMIN_PASSWORD": ADMIN_PASSWORD,
            "LLDAP_CLUSTER_ID": CLUSTER,
            "LLDAP_VIRTUAL_GROUP_NAMESPACE": "lldap-system",
        }
        ran = subprocess.run(
            [sys.executable, "-m", "controller", "plan", "-f", "-"],
            input=yaml.safe_dump(user("alice", disabled=True)),
            env=settings,
            cwd=ROOT,
            capture_output=True,
            text=True,
            check=False,
        )
    assert (ran.returncode, ran.stdout.split()[:3]) == (1, ["~", "alice", "disable"])


def test_plan_prune_rejects_empty_input_even_with_context_namespace(bed):
    apply(bed, [user("alice")])
    assert plan(bed, "", "--prune", context="team-a")[0] == 2


def test_plan_reports_unknown_instead_of_conflict_if_object_exists_outside_assumed_namespace(bed):
    alice = user("alice", None, {"labels": {"app": "people"}})
    apply(bed, [alice])
    _, unknown, summary = lines(bed, [alice], context="team-b")
    assert "it names no namespace, and the cluster has it in team-a" in unknown
    assert summary == "no known changes, 2 unknown"
    first = lines(bed, [alice], "--prune", "--selector=app=people", context="team-b")[0]
    assert first.startswith("may be deleted: LldapUser team-a/alice")


def test_plan_reports_unknown_for_two_manifests_with_same_name_and_no_namespace(
    bed, check, tmp_path
):
    check(*DEPENDING["one name"])
    *_, unknown, summary = lines(bed, None, tmp_path, context="team-a")
    assert "another manifest has the same name" in unknown
    assert summary == "no known changes, 2 unknown"


def test_plan_suggests_allowed_namespaces_only_if_cluster_confirms_assumed_namespace(bed):
    apply(bed, [group("family"), user("bob", "team-b")])
    carol = user("carol", groups=["family"])
    doubted, confirmed = (
        plan(bed, files, context="team-b")[1] for files in ([carol], [carol, user("bob")])
    )
    assert f"this may be so only because namespace team-b {ASSUMED}" in doubted
    assert ("allowedNamespaces" in doubted, "allowedNamespaces" in confirmed) == (False, True)
