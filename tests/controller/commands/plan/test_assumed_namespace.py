"""A namespace that no manifest names is assumed aloud, and no advice rests on it."""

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
# The objects of two folders. Each pair is a mistake only if the unnamed namespace is `default`.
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
def test_what_depends_on_the_namespace_is_checked_only_if_that_is_given(check, case):
    code, text = check(*DEPENDING[case])
    assert code == 0
    assert "metadata.namespace: default is assumed. Give --namespace" in text
    assert "it depends on a namespace that no manifest names" in text
    code, text = check(*DEPENDING[case], namespace="default")
    assert (code, "not checked" in text) == (1, False)


@pytest.mark.parametrize("case", ["one name", "one generated Secret"])
def test_the_manifests_of_one_folder_share_their_namespace(check, case):
    first, second = DEPENDING[case]
    assert check([*first, *second])[0] == 1


def test_one_username_is_a_mistake_in_any_two_namespaces(check):
    assert "declares the same" in check([user("alice")], [user("alice")])[1]


def test_the_secret_of_another_folder_need_not_be_the_users(check):
    alice = user("alice", passwordPolicy="Manage", passwordSecretRef={"name": "pw"})
    assert check([alice], [secret("pw", stringData={"other": "x"})])[1].endswith("0 warnings")


def test_the_namespace_of_the_built_in_groups_is_not_guessed():
    alice = [user("alice", "people", groups=["lldap_admin"])]
    code, (line, _) = validate(alice)
    assert (code, "not checked" in line) == (0, True)
    assert validate(alice, "--lldap-virtual-group-namespace=people")[1][:-1] == []
    assert validate(alice, "--lldap-virtual-group-namespace=auth")[0] == 1


ASSUMED = "is assumed. Give --namespace, or pipe in what your tool builds"


def test_plan_takes_the_namespace_of_the_context_and_says_so(bed):
    apply(bed, [user("alice")])
    assert lines(bed, [user("alice", disabled=True)], context="team-a") == [
        "~ alice disable",
        f"unknown: the namespace of LldapUser alice: team-a {ASSUMED}",
        "0 to create, 1 to change, 0 to delete",
    ]


def test_the_command_reads_that_namespace_from_the_kubeconfig(bed, tmp_path):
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


def test_the_context_does_not_let_an_empty_input_prune_its_namespace(bed):
    apply(bed, [user("alice")])
    assert plan(bed, "", "--prune", context="team-a")[0] == 2


def test_an_object_that_the_cluster_has_elsewhere_is_unknown_and_no_conflict(bed):
    alice = user("alice", None, {"labels": {"app": "people"}})
    apply(bed, [alice])
    _, unknown, summary = lines(bed, [alice], context="team-b")
    assert "it names no namespace, and the cluster has it in team-a" in unknown
    assert summary == "no known changes, 2 unknown"
    first = lines(bed, [alice], "--prune", "--selector=app=people", context="team-b")[0]
    assert first.startswith("may be deleted: LldapUser team-a/alice")


def test_two_manifests_of_one_name_do_not_replace_each_other(bed, check, tmp_path):
    check(*DEPENDING["one name"])
    *_, unknown, summary = lines(bed, None, tmp_path, context="team-a")
    assert "another manifest has the same name" in unknown
    assert summary == "no known changes, 2 unknown"


def test_plan_advises_to_allow_a_namespace_only_if_the_cluster_confirms_it(bed):
    apply(bed, [group("family"), user("bob", "team-b")])
    carol = user("carol", groups=["family"])
    doubted, confirmed = (
        plan(bed, files, context="team-b")[1] for files in ([carol], [carol, user("bob")])
    )
    assert f"this may be so only because namespace team-b {ASSUMED}" in doubted
    assert ("allowedNamespaces" in doubted, "allowedNamespaces" in confirmed) == (False, True)
